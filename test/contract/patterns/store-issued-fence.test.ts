/**
 * Tests the lock with store-issued fencing tokens. Each test case must pass against the real implementation and fail
 * against a mutant (a copy with a deliberate bug).
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import pg from 'pg';
import { order as orderId, orderSchema } from '../../../src/course/workloads/locks/protected-store.ts';
import { writeFenced } from '../../../src/patterns/fenced-write.ts';
import { Link } from '../../../src/servers/network/link.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import type { ServerNode } from '../../../src/servers/runtimes/runtime.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/store-issued-fence.ts');

const file = join(import.meta.dirname, '../../../src/patterns/store-issued-fence.ts');
const place = processesRuntime();
const ttl = 600;

let nodes: { readonly redis: ServerNode; readonly postgres: ServerNode };
let link: Link;
let redis: Redis;
let control: Redis;
let sql: pg.Client;
/** Aborted after each test, to stop a mutant that would otherwise wait forever. */
let over: AbortController;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

/** Wraps the store so that queries starting with `statement` call `onQuery`, and then wait until `gate` resolves. */
function slowAt(statement: string, gate: Promise<void>, onQuery = (): void => {}): Pick<pg.Client, 'query'> {
  const query = async (text: string, values: unknown[]): Promise<unknown> => {
    if (text.startsWith(statement)) {
      onQuery();
      await gate;
    }
    return sql.query(text, values);
  };
  return { query } as Pick<pg.Client, 'query'>;
}

const cases: readonly Case[] = [
  {
    name: 'issues a higher token after Redis has lost the lock',
    bug: [['const fence = read + 1;', 'const fence = 1;']],
    async run({ acquireStoreFencedLock }) {
      const first = await acquireStoreFencedLock(redis, sql, orderId, { ttl, signal: over.signal });
      await control.flushall();
      const second = await acquireStoreFencedLock(redis, sql, orderId, { ttl, signal: over.signal });
      assert.ok(second.fence > first.fence, `token ${second.fence} was issued after token ${first.fence}`);
      assert.equal(await writeFenced(sql, orderId, 'by the second', second.fence), true);
      assert.equal(await writeFenced(sql, orderId, 'by the first', first.fence), false);
    },
  },
  {
    name: 'starts over when another client has incremented the token since it was read',
    bug: [[' AND fence = $3', ' AND $3 >= 0']],
    async run({ acquireStoreFencedLock }) {
      const gate = Promise.withResolvers<void>();
      // The first client gets the Redis lock, but its UPDATE is delayed. Redis then loses the lock, and a second client
      // acquires it.
      const late = acquireStoreFencedLock(redis, slowAt('UPDATE', gate.promise), orderId, { ttl, signal: over.signal });
      while ((await control.get(orderId)) === null) await pause(2);
      await control.flushall();
      const other = await acquireStoreFencedLock(control, sql, orderId, { ttl, signal: over.signal });
      gate.resolve();
      const won = await Promise.race([late.then(({ fence }) => fence), pause(ttl / 3)]);
      assert.equal(won, undefined, 'the delayed client did not wait for the second client');
      assert.equal(await writeFenced(sql, orderId, 'by the other', other.fence), true);
      assert.ok((await late).fence > other.fence);
    },
  },
  {
    name: "does not delete another client's lock on a late release",
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('del', KEYS[1])\nend\nreturn 0",
        "return redis.call('del', KEYS[1])",
      ],
    ],
    async run({ acquireStoreFencedLock, releaseStoreFencedLock }) {
      const lock = await acquireStoreFencedLock(redis, sql, orderId, { ttl, signal: over.signal });
      await control.set(orderId, 'another', 'PX', 10 * ttl);
      assert.equal(await releaseStoreFencedLock(redis, lock), false);
      assert.equal(await control.get(orderId), 'another');
    },
  },
  {
    name: 'recognizes its own lock after a lost response',
    bug: [['holder === null || holder === token', 'holder === null']],
    async run({ acquireStoreFencedLock }) {
      const gate = Promise.withResolvers<void>();
      const reading = Promise.withResolvers<void>();
      const acquiring = acquireStoreFencedLock(redis, slowAt('SELECT', gate.promise, reading.resolve), orderId, {
        ttl: 10 * ttl,
        signal: over.signal,
      });
      // Once the client has found the key free, drop the response to its next Redis command.
      await reading.promise;
      link.hold('replies');
      gate.resolve();
      while ((await control.get(orderId)) === null) await pause(2);
      link.sever();
      link.flow('replies');
      const lock = await Promise.race([acquiring, pause(8 * ttl)]);
      assert.ok(lock, 'the client is waiting for its own lease to expire');
      assert.equal(lock.fence, 1);
    },
  },
];

describe('lock with store-issued fencing tokens', function () {
  this.timeout(30_000);

  before(async () => {
    const [one, two] = await Promise.all([
      place.runtime.start(uniqueId('redis'), 'redis', startOptions()),
      place.runtime.start(uniqueId('postgres'), 'postgres', startOptions()),
    ]);
    nodes = { redis: one, postgres: two };
  });
  after(() => place.close());
  beforeEach(async () => {
    over = new AbortController();
    await adminOf('postgres').fill?.(nodes.postgres.endpoint, orderSchema);
    link = await Link.open('A>redis', () => nodes.redis.endpoint);
    [redis, control] = await Promise.all([
      patternRedis(nodes.redis.endpoint, link.port),
      patternRedis(nodes.redis.endpoint),
    ]);
    sql = new pg.Client({ ...nodes.postgres.endpoint });
    sql.on('error', () => {});
    await sql.connect();
  });
  afterEach(async () => {
    over.abort();
    redis.disconnect();
    control.disconnect();
    await sql.end();
    await link.close();
    await adminOf('redis').reset(nodes.redis.endpoint);
    await adminOf('postgres').reset(nodes.postgres.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/store-issued-fence.ts')));
    itOnMutant(`${name} (detects the mutant)`, async () => {
      const mutant = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(mutant), assert.AssertionError);
    });
  }
});
