/** Typical uses of the Redis patterns. Faults do not affect their Postgres connections. */
import assert from 'node:assert/strict';
import { Cluster, type Redis } from 'ioredis';
import { RedisIdempotencyKeys } from '../../../src/patterns/idempotency-key-redis.ts';
import { KeyedQueueWorker, send } from '../../../src/patterns/keyed-queue.ts';
import { enqueue, relay } from '../../../src/patterns/local-message-table.ts';
import { Inbox } from '../../../src/patterns/message-inbox.ts';
import type { Session } from '../../../src/patterns/postgres.ts';
import { acquireFencedLock } from '../../../src/patterns/redis-fenced-lock.ts';
import { acquireRedisLock, releaseRedisLock } from '../../../src/patterns/redis-lock.ts';
import { QueueLocks } from '../../../src/patterns/redis-queue-lock.ts';
import { acquireRedlock, type RedlockNode } from '../../../src/patterns/redlock.ts';
import { checkTransaction, sendInTransaction, TransactionBroker } from '../../../src/patterns/reliable-message.ts';
import { acquireStoreFencedLock, releaseStoreFencedLock } from '../../../src/patterns/store-issued-fence.ts';
import { StreamConsumer } from '../../../src/patterns/stream-consumer.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { plainRedis } from './connect.ts';
import { type AnyRedis, type Beside, effect, vouchesFor } from './control-connections.ts';
import { type Use, unlessAborted, workUntil } from './use-cases.ts';

const key = 'lock:a';
/** Lease duration in milliseconds. The test times out if a caller has to wait for this lease to expire. */
const ttl = 60_000;

/** @param beside separate connections to the same Redis deployment, used for test setup and assertions */
export function onRedis(beside: Beside): readonly Use<AnyRedis>[] {
  const clear = (): Promise<void> => beside.clear(key);
  const vouched = async (validUntil: number): Promise<void> => vouchesFor(await beside.redis, key, validUntil);
  const nothing = async (): Promise<void> => {};
  let fences: number[] = [];
  const fencesGrow = {
    async check() {
      assert.ok(
        fences.every((fence, i) => i === 0 || fence > (fences[i - 1] ?? 0)),
        String(fences),
      );
    },
    async clear() {
      fences = [];
      await clear();
    },
  };
  const areDone =
    (...all: string[]) =>
    async (): Promise<void> =>
      assert.deepEqual(await beside.effects(), all);
  const until = (count: number) => async (): Promise<boolean> => (await beside.effects()).length >= count;
  // A worker reads all partitions with one command, so in a cluster they need a common hash tag.
  const queue = { stream: '{queue}', partitions: 2 };

  return [
    {
      patterns: ['redis-lock'],
      async use(redis, signal) {
        const lease = await acquireRedisLock(redis, key, { ttl, retry: 5, signal });
        await vouched(lease.validUntil);
        await releaseRedisLock(redis, lease, signal);
      },
      check: nothing,
      clear,
    },
    {
      patterns: ['redis-fenced-lock'],
      async use(redis, signal) {
        const lock = await acquireFencedLock(redis, key, { ttl, retry: 5, signal });
        await vouched(lock.validUntil);
        fences.push(lock.fence);
        await lock.release(signal);
      },
      ...fencesGrow,
    },
    {
      patterns: ['store-issued-fence'],
      async use(redis, signal) {
        const lock = await acquireStoreFencedLock(redis, beside.database, key, { ttl, retry: 5, signal });
        await vouched(lock.validUntil);
        fences.push(lock.fence);
        await releaseStoreFencedLock(redis, lock, signal);
      },
      ...fencesGrow,
    },
    {
      patterns: ['redis-queue-lock'],
      async use(redis, signal) {
        const subscriber = redis instanceof Cluster ? redis.duplicate() : redis.duplicate();
        subscriber.on('error', () => {});
        try {
          const locks = new QueueLocks(redis, subscriber);
          const lock = await locks.acquire(key, { ttl, signal });
          await vouched(lock.validUntil);
          fences.push(lock.fence);
          await locks.release(lock, signal);
        } finally {
          subscriber.disconnect();
        }
      },
      ...fencesGrow,
    },
    {
      patterns: ['idempotency-key-redis'],
      async use(redis, signal) {
        const charge = async (): Promise<{ status: number; body: string }> => {
          await effect(beside.database, 'a charge');
          return { status: 201, body: 'charged' };
        };
        const keys = new RedisIdempotencyKeys<string>(redis, charge);
        let answer = await keys.answer('k', 'a charge', { account: 'ann', signal });
        // The key may still be claimed by an earlier caller whose commands are in flight. Retry until that caller
        // releases the claim or stores a response.
        while (answer.status === 409) answer = await keys.answer('k', 'a charge', { account: 'ann', signal });
        assert.deepEqual(answer, { status: 201, body: 'charged' });
      },
      check: areDone('a charge'),
      clear,
    },
    {
      patterns: ['stream-consumer', 'message-inbox'],
      async use(redis, signal) {
        const { take } = new Inbox(beside.database, (session, { payload }) => effect(session, payload));
        const names = { stream: 'messages', group: 'accounts', name: `${performance.now()}` };
        const one = new StreamConsumer(redis, take, { ...names, retry: 1, idle: 100 });
        await workUntil(signal, (until) => one.run(until), until(2));
      },
      check: areDone('first', 'second'),
      async clear() {
        await clear();
        const redis = await beside.redis;
        for (const [i, payload] of ['first', 'second'].entries()) {
          await redis.xadd('messages', '*', 'key', 'a', 'number', i + 1, 'payload', payload);
        }
      },
    },
    {
      patterns: ['keyed-queue'],
      async use(redis, signal) {
        const sent = ['first', 'second'].map((payload, i) => send(redis, { key: 'a', number: i + 1, payload }, queue));
        await unlessAborted(signal, Promise.all(sent));
        const done = (session: Session, { payload }: { payload: string }): Promise<void> => effect(session, payload);
        const one = new KeyedQueueWorker(redis, beside.database, done, { ...queue, name: 'A', retry: 1 });
        await workUntil(signal, (until) => one.run(until), until(2));
      },
      check: areDone('first', 'second'),
      clear,
    },
    {
      patterns: ['local-message-table'],
      async use(redis, signal) {
        const isSent = async (): Promise<boolean> => {
          const unsent = 'SELECT FROM outbox WHERE sent_at IS NULL';
          return (await beside.database.query(unsent)).rowCount === 0;
        };
        await workUntil(
          signal,
          (until) => relay(beside.database, redis, { stream: 'messages', pollInterval: 10, signal: until }),
          isSent,
        );
      },
      async check() {
        const entries = await (await beside.redis).xrange('messages', '-', '+');
        const payloads = [...new Set(entries.map(([, fields]) => fields[5]))];
        assert.deepEqual(payloads, ['first', 'second']);
      },
      async clear() {
        await clear();
        for (const payload of ['first', 'second']) {
          await beside.database.transaction((session) => enqueue(session, 'a', payload));
        }
      },
    },
    {
      patterns: ['reliable-message'],
      async use(redis, signal) {
        const broker = new TransactionBroker(redis, 'messages');
        const id = `transaction ${performance.now()}`;
        const sending = sendInTransaction(beside.database, broker, id, (session) => effect(session, id), id);
        await unlessAborted(signal, sending);
        const ask = (transaction: string) => checkTransaction(beside.database, transaction);
        const options = { name: 'A', first: 0, interval: 0, pollInterval: 1 };
        const isOver = async (): Promise<boolean> => (await (await beside.redis).xlen('{messages}:half')) === 0;
        await workUntil(signal, (until) => broker.run(ask, { ...options, signal: until }), isOver);
      },
      async check() {
        const entries = await (await beside.redis).xrange('messages', '-', '+');
        const delivered = new Set(entries.map(([, fields]) => fields[5]));
        assert.deepEqual([...delivered].sort(), (await beside.effects()).sort());
      },
      clear,
    },
  ];
}

export function onMasters(masters: () => readonly Endpoint[]): readonly Use<readonly Redis[]>[] {
  return [
    {
      patterns: ['redlock'],
      async use(redis, signal) {
        const nodes: readonly RedlockNode[] = redis;
        const lock = await acquireRedlock(nodes, key, { ttl, retry: 5, nodeLimit: 2000, signal });
        await lock.release();
      },
      check: async () => {},
      async clear() {
        for (const endpoint of masters()) {
          const redis = await plainRedis(endpoint);
          await redis.flushall();
          redis.disconnect();
        }
      },
    },
  ];
}
