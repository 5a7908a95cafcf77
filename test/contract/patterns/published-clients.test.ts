/**
 * Tests each pattern with common client libraries at their default settings: `new Redis()`, a three-node Redis Cluster,
 * `pg.Pool`, `pg.Client` and both ZooKeeper libraries. Each combination runs in three ways:
 * - Without faults.
 * - With the response to one command lost.
 * - With a server that stops responding at one command, until the caller aborts.
 *
 * A second caller then runs without faults. It must not be blocked, and every effect must have been applied exactly
 * once.
 *
 * The results are printed as a table. By default, faults are injected only at the first command. To cover every
 * command:
 * `DISTRIBUTED_LAB_PROVE=1 npx mocha test/contract/patterns/published-clients.test.ts`
 */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
import { databaseOfClient, databaseOfPool } from '../../../src/patterns/postgres.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { isFullSuite } from '../../support/full-suite.ts';
import { RedisCluster } from '../support/redis-cluster.ts';
import { processesRuntime, startOptions, type TestRuntime, uniqueId } from '../support/runtimes.ts';
import { libraries } from '../support/zookeeper.ts';
import { Table } from './client-results-table.ts';
import { plainRedis } from './connect.ts';
import { type AnyRedis, Beside } from './control-connections.ts';
import { type Fault, Way } from './faulty-clients.ts';
import { onPostgres, tables } from './postgres-use-cases.ts';
import { onMasters, onRedis } from './redis-use-cases.ts';
import type { Use } from './use-cases.ts';
import { onZooKeeper } from './zookeeper-use-cases.ts';

const faults: Readonly<Record<Fault, string>> = {
  none: 'works without faults',
  lost: 'recovers from a lost response',
  silent: 'recovers after the server stops responding',
};

/** The maximum number of commands to inject faults into for each use case. The full test suite covers every command. */
const maxCommands = isFullSuite ? Number.POSITIVE_INFINITY : 1;

/** Timeout in milliseconds. The timeout detects when leftover state from one caller blocks the next caller. */
const timeoutMs = 10_000;

/** Fails the test if `work` does not finish in time. */
function ended<T>(work: Promise<T>, what: string): Promise<T> {
  return Promise.race([
    work,
    pause(timeoutMs, undefined, { ref: false }).then(() => assert.fail(`${what} did not finish`)),
  ]);
}

/**
 * Runs a use case repeatedly, injecting the fault at its first command, then at its second, and so on.
 * @returns the text for the results table
 */
async function runUseCase<Client>(
  { use, check, clear }: Use<Client>,
  open: (way: Way) => Promise<Client>,
  fault: Fault,
): Promise<string> {
  for (let nth = 1; ; nth += 1) {
    await clear();
    const way = new Way(fault, nth);
    const healthy = new Way('none', 0);
    try {
      const caller = new AbortController();
      void way.silent.then(() => caller.abort(new Error('the caller aborted')));
      const using = use(await open(way), caller.signal);
      const outcome = await ended(
        using.then(
          () => 'done',
          (error: unknown) => error,
        ),
        `the caller with fault '${fault}' at command ${nth}`,
      );
      if (fault === 'none') assert.equal(outcome, 'done');
      way.flow();
      await ended(
        use(await open(healthy), new AbortController().signal),
        `the next caller after a fault at command ${nth}`,
      );
      await check();
    } finally {
      await way.close();
      await healthy.close();
    }
    if (fault === 'none') return '✓';
    if (way.sent < nth) return `✓ all ${nth - 1}`;
    if (nth === maxCommands) return `✓ first ${nth}`;
  }
}

const table = new Table();

function defineTests<Client>(uses: readonly Use<Client>[], client: string, open: (way: Way) => Promise<Client>): void {
  for (const use of uses) {
    const row = table.row(use.patterns, client);
    for (const [fault, how] of Object.entries(faults) as [Fault, string][]) {
      it(`${use.patterns.join(', ')} · ${client} · ${how}`, async () => {
        row[fault] = await runUseCase(use, open, fault);
      });
    }
  }
}

describe('patterns with common client libraries', function () {
  this.timeout(120_000);

  const place: TestRuntime = processesRuntime();
  const cluster = new RedisCluster();
  let redis: ServerNode[] = [];
  let postgres: ServerNode;
  let zookeeper: ServerNode;

  before(async () => {
    const start = (kind: 'redis' | 'postgres' | 'zookeeper'): Promise<ServerNode> =>
      place.runtime.start(uniqueId(kind), kind, startOptions());
    [redis, [postgres, zookeeper]] = await Promise.all([
      Promise.all([start('redis'), start('redis'), start('redis')]),
      Promise.all([start('postgres'), start('zookeeper')]),
      cluster.start(),
    ]);
    await adminOf('postgres').fill?.(postgres.endpoint, tables);
  });
  after(async () => {
    await Promise.all([one, several].map((beside) => beside.close()));
    await cluster.close();
    await place.close();
    process.stdout.write(`\n${table}\n`);
  });

  const first = (): ServerNode => redis[0] ?? assert.fail('no Redis server is running');
  const one = new Beside(
    () => plainRedis(first().endpoint),
    () => postgres.endpoint,
  );
  const several = new Beside(
    () => cluster.client(),
    () => postgres.endpoint,
  );
  defineTests<AnyRedis>(onRedis(one), 'new Redis()', (way) => way.redis(first().endpoint));
  defineTests<AnyRedis>(onRedis(several), 'Redis Cluster', (way) => way.cluster(cluster));
  defineTests(
    onMasters(() => redis.map(({ endpoint }) => endpoint)),
    'new Redis()',
    (way) => Promise.all(redis.map(({ endpoint }) => way.redis(endpoint))),
  );
  const inPostgres = onPostgres(one);
  defineTests(inPostgres, 'pg.Pool', async (way) => {
    const pool = await way.pool(postgres.endpoint);
    return (signal) => databaseOfPool(pool, signal);
  });
  defineTests(inPostgres, 'pg.Client', async (way) => {
    const client = await way.client(postgres.endpoint);
    return (signal) => databaseOfClient(client, signal);
  });
  for (const [name, load] of Object.entries(libraries)) {
    defineTests<ZooKeeper>(onZooKeeper, name, async (way) => way.zookeeper(zookeeper.endpoint, await load()));
  }

  it('covers every pattern and client, apart from documented exceptions', () => assert.deepEqual(table.gaps, []));
});
