import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { Redis } from 'ioredis';
import { Semaphore } from 'redis-semaphore';
import { attach } from '../../../src/inspector/attach.ts';
import { RedisIdempotencyKeys } from '../../../src/patterns/idempotency-key-redis.ts';
import { acquireFencedLock } from '../../../src/patterns/redis-fenced-lock.ts';
import { acquireRedisLock, releaseRedisLock } from '../../../src/patterns/redis-lock.ts';
import { QueueLocks } from '../../../src/patterns/redis-queue-lock.ts';
import { acquireRedlock } from '../../../src/patterns/redlock.ts';
import { untilLock, untilParties, versionsOf, warningsAbout } from '../../support/inspector/lock-assertions.ts';
import { type TestSandbox, testSandbox, untilSnapshot } from '../../support/inspector/sandbox.ts';

describe('Redis locks in the sandbox', () => {
  let sandbox: TestSandbox;
  const connections: Redis[] = [];
  before(async () => {
    sandbox = await testSandbox(['redis']);
  });
  afterEach(() => {
    for (const connection of connections.splice(0)) connection.disconnect();
  });
  after(() => sandbox?.close());

  function connect(): Redis {
    const redis = new Redis(sandbox.url('redis'));
    connections.push(redis);
    return redis;
  }
  const cli = (command: string) =>
    promisify(execFile)('redis-cli', ['-u', sandbox.url('redis'), ...command.split(' ')]);
  const ttl = 120_000;

  it('shows a holder and a retrying waiter from redis-cli', async () => {
    const holder = cli(`SET lock:cli a NX PX ${ttl}`);
    await holder;
    const waiter = cli(`-r 1000 -i 0.05 SET lock:cli b NX PX ${ttl}`);
    await untilParties(sandbox, 'lock:cli', [holder.child], [waiter.child]).finally(() => waiter.child.kill());
    await assert.rejects(waiter);
    await untilLock(sandbox, 'lock:cli', ({ waiters }) => waiters.length === 0);
    await cli('DEL lock:cli');
    await untilParties(sandbox, 'lock:cli', []);
    assert.deepEqual(await warningsAbout(sandbox, 'lock:cli'), []);
  });

  it('warns about SETNX without an expiry, but not with MULTI and WATCH', async () => {
    const redis = connect();
    await redis.multi().get('other').setnx('job:safe', 'worker-1').expire('job:safe', 120).exec();
    await redis.setnx('job:cleanup', 1);
    await untilSnapshot(sandbox, ({ warnings }) => warnings.some(({ subject }) => subject === 'job:cleanup'));
    await untilParties(sandbox, 'job:safe', [process]);
    await redis.watch('job:safe');
    await redis.get('job:safe');
    await redis.multi().del('job:safe').exec();
    await untilParties(sandbox, 'job:safe', []);
    assert.deepEqual(await warningsAbout(sandbox, 'job:'), ['lock-without-expiry']);
  });

  for (const checksToken of [true, false]) {
    it(`reports a late ${checksToken ? 'compare-and-delete as an expiry only' : 'DEL as a release by a non-owner'}`, async () => {
      const [redis, key] = [connect(), `lock:late:${checksToken}`];
      await redis.set(key, 'first', 'PX', 50, 'NX');
      await sandbox.refresh();
      await untilParties(sandbox, key, []);
      await cli(`SET ${key} second NX PX ${ttl}`);
      await (checksToken ? releaseRedisLock(redis, { key, token: 'first', validUntil: 0 }) : redis.del(key));
      assert.deepEqual(await warningsAbout(sandbox, key), [
        'expired-while-held',
        ...(checksToken ? [] : ['released-by-non-owner']),
      ]);
    });
  }

  it('publishes a lock that is acquired by a script and released in the same pipeline', async () => {
    const script = "return redis.call('set', KEYS[1], ARGV[1], 'nx', 'ex', 30) and 1 or 0";
    await connect().pipeline().eval(script, 1, 'seat:7', randomUUID()).del('seat:7').exec();
    assert.deepEqual(await warningsAbout(sandbox, 'seat:7'), []);
    assert.equal(versionsOf(sandbox, 'seat:7').at(-1)?.holders.length, 1);
  });

  it('reports a lost job lock whose key and token are known only inside a script', async () => {
    const claim =
      "redis.call('set', 'mail:' .. redis.call('lpop', KEYS[1]) .. ':lock', cjson.decode(ARGV[1]).token, 'px', 2000)";
    const [redis, options] = [connect(), JSON.stringify({ token: randomUUID() })];
    await redis.rpush('mail:wait', 1);
    await redis.eval(claim, 1, 'mail:wait', options);
    await untilParties(sandbox, 'mail:1:lock', [process]);
    await untilParties(sandbox, 'mail:1:lock', []);
    await redis.eval('return 0', 1, 'mail:1', options);
    await untilSnapshot(sandbox, ({ warnings }) =>
      warnings.some(({ subject, cause }) => subject === 'mail:1:lock' && cause === 'job-lock'),
    );
  });

  it('reports a release with the wrong token', async () => {
    const [redis, key] = [connect(), 'lock:mismatch'];
    await redis.set(key, randomUUID(), 'PX', ttl, 'NX');
    await releaseRedisLock(redis, { key, token: randomUUID(), validUntil: 0 });
    redis.disconnect();
    await untilSnapshot(sandbox, ({ warnings }) => warnings.some(({ subject }) => subject === key));
    assert.deepEqual(await warningsAbout(sandbox, key), ['unlock-failed']);
  });

  it('ignores caches, rate limiters and idempotency keys', async () => {
    const redis = connect();
    await redis.set('product:plain', '{"price":3}', 'EX', 30, 'NX');
    await redis.eval("if redis.call('incr', KEYS[1]) == 1 then redis.call('expire', KEYS[1], 9) end", 1, 'api:plain');
    await new RedisIdempotencyKeys(redis, async () => ({ status: 200, body: '' })).answer(
      'plain',
      {},
      { account: null },
    );
    await sandbox.refresh();
    assert.deepEqual(versionsOf(sandbox, 'plain'), []);
  });

  it('shows each holder of a semaphore', async () => {
    const redis = connect();
    const permits = [1, 2, 3].map(() => new Semaphore(redis, 'pool', 2, { lockTimeout: ttl, acquireTimeout: ttl }));
    const acquired = permits.map((permit) => permit.acquire());
    await untilParties(sandbox, 'semaphore:pool', [process, process], [process]);
    await Promise.all(permits.map((permit, at) => acquired[at]?.then(() => permit.release())));
    await untilParties(sandbox, 'semaphore:pool', []);
    assert.deepEqual(await warningsAbout(sandbox, 'pool'), []);
  });

  it('recognizes the common lock formats in attach mode', async () => {
    const redis = connect();
    await redis.flushall();
    await redis.set('lock:leased', 'a', 'PX', ttl);
    await redis.set('lock:forever', 'b');
    await redis.multi().hset('stock', `${randomUUID()}:41`, 2).pexpire('stock', ttl).exec();
    await redis.set('session:1', randomUUID(), 'EX', 50);
    await redis.incr('{lock:leased}:fence');
    const patterns = { lockKeys: [], ignoreKeys: [] };
    const attached = await attach({ urls: [sandbox.url('redis')], patterns, signal: new AbortController().signal });
    try {
      const { locks } = await untilSnapshot(
        attached,
        ({ locks, warnings }) => locks.length >= 3 && warnings.length > 0,
      );
      assert.deepEqual(
        locks.map(({ name, expiry, holders: [holder] }) => [name, expiry, holder?.task ?? holder?.token]).sort(),
        [
          ['lock:forever', 'never', 'b'],
          ['lock:leased', 'lease', 'a'],
          ['stock', 'lease', 'thread:41'],
        ],
      );
      assert.deepEqual(await warningsAbout(attached, ''), ['lock-without-expiry']);
    } finally {
      await attached.close();
    }
  });

  type Acquire = (key: string) => Promise<{ readonly token: string; release(): Promise<unknown> }>;
  const patterns: Record<string, (redis: Redis) => Acquire> = {
    basic: (redis) => async (key) => {
      const lease = await acquireRedisLock(redis, key, { ttl, retry: 20 });
      return { ...lease, release: () => releaseRedisLock(redis, lease) };
    },
    fenced: (redis) => (key) => acquireFencedLock(redis, key, { ttl, retry: 20 }),
    quorum: (redis) => (key) => acquireRedlock([redis], key, { ttl, nodeLimit: 30_000, retry: 50 }),
    queue: (redis) => {
      const locks = new QueueLocks(redis, connect());
      return async (key) => {
        const lock = await locks.acquire(key, { ttl });
        return { ...lock, release: () => locks.release(lock) };
      };
    },
  };
  for (const [name, create] of Object.entries(patterns)) {
    it(`tracks the ${name} lock pattern under contention`, async () => {
      const key = `invoice:${name}`;
      const first = await create(connect())(key);
      const waiting = create(connect())(key);
      await untilParties(sandbox, key, [process], [process]);
      await first.release();
      const second = await waiting;
      await untilLock(sandbox, key, ({ holders }) => holders[0]?.token === second.token);
      await untilParties(sandbox, key, [process]);
      await second.release();
      const workers = Array.from({ length: 6 }, async () => {
        const acquire = create(connect());
        for (let round = 0; round < 10; round++) {
          const lock = await acquire(key);
          await sleep(1);
          await lock.release();
        }
      });
      await Promise.all(workers);
      await untilParties(sandbox, key, []);
      assert.deepEqual(await warningsAbout(sandbox, key), []);
      assert.deepEqual(versionsOf(sandbox, `{${key}}`), []);
    });
  }
});
