/** The cases that a lock with tokens from its store has to handle, each on the pattern and on twins that do not. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Redis } from 'ioredis';
import pg from 'pg';
import { Link } from '../../../src/network/link.ts';
import { writeFenced } from '../../../src/patterns/fenced-write.ts';
import type { ServerNode } from '../../../src/runtimes/runtime.ts';
import { adminOf } from '../../../src/servers/registry.ts';
import { order as orderId, orderSchema } from '../../../src/workloads/locks/protected-store.ts';
import { type Bug, itOnMutant, mutantOf } from '../../support/mutants.ts';
import { processesRuntime, startOptions, uniqueId } from '../support/runtimes.ts';
import { patternRedis } from './connect.ts';

type Pattern = typeof import('../../../src/patterns/store-issued-fence.ts');

const file = join(import.meta.dirname, '../../../src/patterns/store-issued-fence.ts');
const place = processesRuntime();
const ttl = 600;

let nodes: { readonly redis: ServerNode; readonly postgres: ServerNode };
let link: Link;
let redis: Redis;
let beside: Redis;
let sql: pg.Client;
/** Ends what a twin would wait for without end. */
let over: AbortController;

interface Case {
  readonly name: string;
  readonly bug: readonly Bug[];
  run(pattern: Pattern): Promise<void>;
}

/** The store, which is slow to answer one kind of statement: until `gate` resolves. `asked` is called when it comes. */
function slowAt(statement: string, gate: Promise<void>, asked = (): void => {}): Pick<pg.Client, 'query'> {
  const query = async (words: string, values: unknown[]): Promise<unknown> => {
    if (words.startsWith(statement)) {
      asked();
      await gate;
    }
    return sql.query(words, values);
  };
  return { query } as Pick<pg.Client, 'query'>;
}

const cases: readonly Case[] = [
  {
    name: 'gives a higher token when Redis has forgotten the lock',
    bug: [['const fence = read + 1;', 'const fence = 1;']],
    async run({ acquireStoreFencedLock }) {
      const first = await acquireStoreFencedLock(redis, sql, orderId, { ttl, signal: over.signal });
      await beside.flushall();
      const second = await acquireStoreFencedLock(redis, sql, orderId, { ttl, signal: over.signal });
      assert.ok(second.fence > first.fence, `${second.fence} after ${first.fence}`);
      assert.equal(await writeFenced(sql, orderId, 'by the second', second.fence), true);
      assert.equal(await writeFenced(sql, orderId, 'by the first', first.fence), false);
    },
  },
  {
    name: 'does not take a token that somebody has moved on since it was read',
    bug: [[' AND fence = $3', ' AND $3 >= 0']],
    async run({ acquireStoreFencedLock }) {
      const gate = Promise.withResolvers<void>();
      // It has the lock, and is late at the store; Redis forgets it, and another comes.
      const late = acquireStoreFencedLock(redis, slowAt('UPDATE', gate.promise), orderId, { ttl, signal: over.signal });
      while ((await beside.get(orderId)) === null) await pause(2);
      await beside.flushall();
      const other = await acquireStoreFencedLock(beside, sql, orderId, { ttl, signal: over.signal });
      gate.resolve();
      const won = await Promise.race([late.then(({ fence }) => fence), pause(ttl / 3)]);
      assert.equal(won, undefined, 'it waits for the other');
      assert.equal(await writeFenced(sql, orderId, 'by the other', other.fence), true);
      assert.ok((await late).fence > other.fence);
    },
  },
  {
    name: 'does not take over a key that is another’s when it comes late',
    bug: [
      [
        "if redis.call('get', KEYS[1]) == ARGV[1] then\n  return redis.call('del', KEYS[1])\nend\nreturn 0",
        "return redis.call('del', KEYS[1])",
      ],
    ],
    async run({ acquireStoreFencedLock, releaseStoreFencedLock }) {
      const lock = await acquireStoreFencedLock(redis, sql, orderId, { ttl, signal: over.signal });
      await beside.set(orderId, 'another', 'PX', 10 * ttl);
      assert.equal(await releaseStoreFencedLock(redis, lock), false);
      assert.equal(await beside.get(orderId), 'another');
    },
  },
  {
    name: 'finds its own lock when the reply was lost',
    bug: [['holder === null || holder === token', 'holder === null']],
    async run({ acquireStoreFencedLock }) {
      const gate = Promise.withResolvers<void>();
      const reading = Promise.withResolvers<void>();
      const asking = acquireStoreFencedLock(redis, slowAt('SELECT', gate.promise, reading.resolve), orderId, {
        ttl: 10 * ttl,
        signal: over.signal,
      });
      // It has found the key free; the reply to what comes next is lost.
      await reading.promise;
      link.hold('replies');
      gate.resolve();
      while ((await beside.get(orderId)) === null) await pause(2);
      link.sever();
      link.flow('replies');
      const lock = await Promise.race([asking, pause(8 * ttl)]);
      assert.ok(lock, 'it waits for itself');
      assert.equal(lock.fence, 1);
    },
  },
];

describe('a lock with tokens from its store', function () {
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
    [redis, beside] = await Promise.all([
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
    beside.disconnect();
    await sql.end();
    await link.close();
    await adminOf('redis').reset(nodes.redis.endpoint);
    await adminOf('postgres').reset(nodes.postgres.endpoint);
  });

  for (const { name, bug, run } of cases) {
    it(name, async () => run(await import('../../../src/patterns/store-issued-fence.ts')));
    itOnMutant(`${name}: its twin does not`, async () => {
      const twin = await mutantOf<Pattern>(file, bug);
      await assert.rejects(run(twin), assert.AssertionError);
    });
  }
});
