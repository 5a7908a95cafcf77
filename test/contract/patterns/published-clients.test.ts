/**
 * Each pattern with the clients that people have, as they make them: `new Redis()`, a Redis Cluster of three, `pg.Pool`,
 * `pg.Client`, both libraries of ZooKeeper. Each is played as it should go; with the reply of each of its commands lost once;
 * and with each of them sent to a server that is silent until the caller's signal ends the wait. Whoever comes after that, with
 * a client that nothing befalls, must not be kept waiting, and finds that all was done once.
 *
 * At the end it prints what came of it as a table; with each command struck:
 * `DISTRIBUTED_LAB_PROVE=1 npx mocha test/contract/patterns/published-clients.test.ts`
 */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { ZooKeeper } from '../../../src/learner-api/api.ts';
import { databaseOfClient, databaseOfPool } from '../../../src/patterns/postgres.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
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
  none: 'as it should go',
  lost: 'with the reply of a command lost',
  silent: 'with a server that is silent from any command on',
};

/** So many commands of each meet with a fault: all of them in the long proof. */
const most = isFullSuite ? Number.POSITIVE_INFINITY : 1;

/** Whoever is kept waiting by what another has left waits for longer, ms. */
const soon = 10_000;

/** Fails the test when it does not end in time. */
function ended<T>(work: Promise<T>, what: string): Promise<T> {
  return Promise.race([work, pause(soon, undefined, { ref: false }).then(() => assert.fail(`${what} does not end`))]);
}

/**
 * Plays a use with a fault at its first command, its second, and so on, until it has no more.
 * @returns what the table says of it
 */
async function play<Client>(
  { use, check, clear }: Use<Client>,
  open: (way: Way) => Promise<Client>,
  fault: Fault,
): Promise<string> {
  for (let nth = 1; ; nth += 1) {
    await clear();
    const way = new Way(fault, nth);
    const calm = new Way('none', 0);
    try {
      const caller = new AbortController();
      void way.silent.then(() => caller.abort(new Error('the caller has gone')));
      const using = use(await open(way), caller.signal);
      const outcome = await ended(
        using.then(
          () => 'done',
          (error: unknown) => error,
        ),
        `its command ${nth} with a fault (${fault})`,
      );
      if (fault === 'none') assert.equal(outcome, 'done');
      way.flow();
      await ended(use(await open(calm), new AbortController().signal), `who comes after a fault at command ${nth}`);
      await check();
    } finally {
      await way.close();
      await calm.close();
    }
    if (fault === 'none') return '✓';
    if (way.sent < nth) return `✓ each of ${nth - 1}`;
    if (nth === most) return `✓ the first ${nth}`;
  }
}

const table = new Table();

function playAll<Client>(uses: readonly Use<Client>[], client: string, open: (way: Way) => Promise<Client>): void {
  for (const use of uses) {
    const row = table.row(use.patterns, client);
    for (const [fault, how] of Object.entries(faults) as [Fault, string][]) {
      it(`${use.patterns.join(', ')} · ${client} · ${how}`, async () => {
        row[fault] = await play(use, open, fault);
      });
    }
  }
}

describe('patterns with the clients that people have', function () {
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

  const first = (): ServerNode => redis[0] ?? assert.fail('there is no Redis');
  const one = new Beside(
    () => plainRedis(first().endpoint),
    () => postgres.endpoint,
  );
  const several = new Beside(
    () => cluster.client(),
    () => postgres.endpoint,
  );
  playAll<AnyRedis>(onRedis(one), 'new Redis()', (way) => way.redis(first().endpoint));
  playAll<AnyRedis>(onRedis(several), 'Redis Cluster', (way) => way.cluster(cluster));
  playAll(
    onMasters(() => redis.map(({ endpoint }) => endpoint)),
    'new Redis()',
    (way) => Promise.all(redis.map(({ endpoint }) => way.redis(endpoint))),
  );
  const inPostgres = onPostgres(one);
  playAll(inPostgres, 'pg.Pool', async (way) => {
    const pool = await way.pool(postgres.endpoint);
    return (signal) => databaseOfPool(pool, signal);
  });
  playAll(inPostgres, 'pg.Client', async (way) => {
    const client = await way.client(postgres.endpoint);
    return (signal) => databaseOfClient(client, signal);
  });
  for (const [name, load] of Object.entries(libraries)) {
    playAll<ZooKeeper>(onZooKeeper, name, async (way) => way.zookeeper(zookeeper.endpoint, await load()));
  }

  it('leaves out no pattern and no client without a reason', () => assert.deepEqual(table.gaps, []));
});
