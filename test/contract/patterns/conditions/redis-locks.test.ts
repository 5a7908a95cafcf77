/**
 * Tests how the Redis locks handle aborted calls, expired leases and lost COMMIT responses. These tests also cover
 * PgBouncer and alternative client libraries.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type pg from 'pg';
import { createClient, createClientPool } from 'redis';
import { writeFenced } from '../../../../src/patterns/fenced-write.ts';
import { RedisIdempotencyKeys } from '../../../../src/patterns/idempotency-key-redis.ts';
import { QueueLocks } from '../../../../src/patterns/redis-queue-lock.ts';
import { acquireRedlock } from '../../../../src/patterns/redlock.ts';
import type { AnyRedis } from '../control-connections.ts';
import { lockNames, lockOf } from '../lock-adapters.ts';
import { ordersTable, sharedPostgres, sharedRedis } from '../shared-servers.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { commitOutcomes, LostCommit } from './support/lost-commit.ts';
import { startPgBouncer } from './support/pgbouncer.ts';
import { until } from './support/until.ts';

const key = 'order-1';

describe('Redis locks under production conditions', () => {
  const server = sharedRedis();
  const { connect } = server;
  const postgres = sharedPostgres();
  let sql: pg.Pool;
  beforeEach(async () => {
    sql = postgres.connect();
    await sql.query(ordersTable);
  });

  for (const name of lockNames) {
    it(`${name} leaves the lock free after an abort at any command`, async () => {
      const redis = connect();
      await atEveryAbortPoint(async (point) => {
        await redis.script('FLUSH');
        const { signal } = point;
        const acquire = await lockOf('current', name, () => point.client(connect()), point.client(sql));
        await acquire(key, { signal })
          .then((lock) => lock.release(signal))
          .catch((error) => assert.equal(error, point.reason));
        await point.settled();
        assert.equal(await redis.exists(key, `{${key}}:queue`), 0);
      });
    });

    it(`${name} rejects with the abort reason while waiting, and leaves the holder alone`, async () => {
      const acquire = await lockOf('current', name, connect, sql);
      const held = await acquire(key);
      const signal = AbortSignal.timeout(100);
      await assert.rejects(acquire(key, { signal, retry: 600_000 }), (error) => error === signal.reason);
      assert.equal(await held.release(), true);
      assert.equal(await (await acquire(key)).release(), true);
    });

    it(`${name} protects the second worker from a holder that outlasts its lease`, async () => {
      const slow = await (await lockOf('current', name, connect, sql))(key, { ttl: 300, maximumAge: 0 });
      const second = await (await lockOf('current', name, connect, sql))(key);
      // Redis rounds to whole milliseconds.
      assert.ok(slow.validUntil <= performance.now() + 1);
      assert.equal(await slow.release(), false);
      assert.equal(await second.release(), true);
      if (slow.fence === undefined || second.fence === undefined) return;
      assert.equal(await writeFenced(sql, key, 'second', second.fence), true);
      assert.equal(await writeFenced(sql, key, 'slow', slow.fence), false);
    });

    it(`${name} has one holder with the ioredis option stringNumbers`, async () => {
      const acquire = await lockOf('current', name, () => connect({ stringNumbers: true }), sql);
      const held = await acquire(key);
      await assert.rejects(acquire(key, { signal: AbortSignal.timeout(100) }), /abort/);
      assert.equal(held.fence, name === 'redis-lock' || name === 'redlock' ? undefined : 1);
      assert.equal(await held.release(), true);
    });

    it(`${name} accepts a lease beyond the range of setTimeout`, async () => {
      const warnings: string[] = [];
      const record = (warning: Error): number => warnings.push(warning.name);
      process.on('warning', record);
      try {
        const lock = await (await lockOf('current', name, connect, sql))(key, { ttl: 2 ** 34 });
        assert.equal(await lock.release(), true);
        await sleep(0);
        assert.ok(!warnings.includes('TimeoutOverflowWarning'));
      } finally {
        process.off('warning', record);
      }
    });
  }

  it('redlock releases every master after an abort at any command of a failed attempt', async () => {
    const masters = [0, 1, 2].map((db) => connect({ db }));
    for (const master of masters.slice(1)) await master.set(key, 'other');
    await atEveryAbortPoint(async (point) => {
      const nodes = masters.map((master) => point.client(master));
      const options = { ttl: 600_000, nodeLimit: 30_000, tries: 2, retry: 1, signal: point.signal };
      await assert.rejects(acquireRedlock(nodes, key, options), (error) =>
        point.signal.aborted ? error === point.reason : /was not granted/.test(String(error)),
      );
      await point.settled();
      assert.deepEqual(await Promise.all(masters.map((master) => master.get(key))), [null, 'other', 'other']);
    });
  });

  it('redis-queue-lock passes the lock on after an abort at any command of a handover', async () => {
    const redis = connect();
    const holder = await lockOf('current', 'redis-queue-lock', connect);
    await atEveryAbortPoint(async (point) => {
      const held = await holder(key);
      const acquire = await lockOf('current', 'redis-queue-lock', () => point.client(connect()));
      const waiting = acquire(key, { signal: point.signal })
        .then((lock) => lock.release())
        .catch((error) => assert.equal(error, point.reason));
      await until('the waiter is queued or aborted', async () => point.signal.aborted || redis.llen(`{${key}}:queue`));
      await point.around('the handover', () => held.release());
      await waiting;
      await point.settled();
      assert.equal(await redis.exists(key, `{${key}}:queue`), 0);
    });
  });

  for (const [kind, create] of Object.entries({ client: createClient, pool: createClientPool })) {
    it(`every pattern rejects a node-redis ${kind} before writing`, async () => {
      const { host, port, password } = server.endpoint;
      const client = (create as typeof createClient)({ socket: { host, port }, password });
      await client.connect();
      try {
        const wrong = client as unknown as AnyRedis;
        const refusal = { name: 'TypeError', message: /does not support node-redis\. Pass an ioredis client/ };
        for (const name of lockNames) {
          await assert.rejects(async () => (await lockOf('current', name, () => wrong, sql))(key), refusal, name);
        }
        await assert.rejects(acquireRedlock([connect(), connect(), wrong], key, { ttl: 1000 }), refusal);
        assert.throws(() => new QueueLocks(connect(), wrong), refusal);
        assert.throws(() => new RedisIdempotencyKeys(wrong, () => assert.fail()), refusal);
        assert.deepEqual(await client.keys('*'), []);
      } finally {
        client.destroy();
      }
    });
  }

  for (const outcome of commitOutcomes) {
    it(`store-issued-fence issues the next token after a lost COMMIT that ends in ${outcome}`, async () => {
      const lost = await LostCommit.arm(postgres.endpoint, 'orders');
      try {
        const acquire = await lockOf('current', 'store-issued-fence', connect, postgres.connect(lost.endpoint));
        const first = assert.rejects(acquire(key), /ECONNRESET|terminated/);
        await lost.sever();
        await first;
        const retry = acquire(key);
        await lost.untilBlockedOr(retry);
        await lost.finish(outcome);
        assert.equal((await retry).fence, outcome === 'commit' ? 2 : 1);
      } finally {
        await lost.close();
      }
    });
  }

  it('store-issued-fence issues increasing tokens through PgBouncer', async () => {
    const bouncer = await startPgBouncer(postgres.endpoint, 2);
    try {
      const acquire = await lockOf('current', 'store-issued-fence', connect, postgres.connect(bouncer.endpoint));
      const fences: unknown[] = [];
      const worker = async (): Promise<void> => {
        const lock = await acquire(key, { retry: 5 });
        fences.push(lock.fence);
        await lock.release();
      };
      await Promise.all(Array.from({ length: 6 }, worker));
      assert.deepEqual(fences, [1, 2, 3, 4, 5, 6]);
    } finally {
      await bouncer.close();
    }
  });
});
