/**
 * Tests behavior that is specific to Redis Cluster. Pub/sub messages can arrive through another node, and related keys
 * must share a hash slot.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Cluster, Redis } from 'ioredis';
import { acquireFencedLock } from '../../../src/patterns/redis-fenced-lock.ts';
import { QueueLocks } from '../../../src/patterns/redis-queue-lock.ts';
import { TransactionBroker } from '../../../src/patterns/reliable-message.ts';
import { itOnMutant, mutantOf } from '../../support/patterns/mutants.ts';
import { RedisCluster } from '../support/redis-cluster.ts';
import { plainRedis } from './connect.ts';

type QueueLock = typeof import('../../../src/patterns/redis-queue-lock.ts');

const queueLock = join(import.meta.dirname, '../../../src/patterns/redis-queue-lock.ts');
const key = 'lock:a';

describe('patterns on Redis Cluster', function () {
  this.timeout(30_000);

  const cluster = new RedisCluster();
  let redis: Cluster;
  let subscribers: Redis[] = [];

  before(async () => {
    await cluster.start();
    redis = await cluster.client();
    subscribers = await Promise.all(cluster.ports.map((port) => plainRedis({ host: '127.0.0.1', port })));
  });
  after(async () => {
    for (const connection of [redis, ...subscribers]) connection.disconnect();
    await cluster.close();
  });
  afterEach(() => cluster.clear());

  /**
   * Runs three clients that each acquire the lock five times. Each client's subscriber connects to a different cluster
   * node.
   */
  async function takeTurns(pattern: QueueLock): Promise<void> {
    let holders = 0;
    const fences: number[] = [];
    const over = new AbortController();
    const clients = subscribers.map((connection) => new pattern.QueueLocks(redis, connection));
    const work = clients.map(async (locks) => {
      for (let i = 0; i < 5; i += 1) {
        const lock = await locks.acquire(key, { ttl: 2000, signal: over.signal });
        holders += 1;
        fences.push(lock.fence);
        assert.equal(holders, 1, 'two clients hold the lock at the same time');
        await pause(5);
        holders -= 1;
        await locks.release(lock);
      }
    });
    try {
      await Promise.all(work);
    } finally {
      over.abort();
      await Promise.allSettled(work);
    }
    assert.deepEqual(
      fences,
      fences.map((_, i) => i + 1),
    );
  }

  const handoverTitle = 'hands the lock to one waiter at a time, even if waiters subscribe on different nodes';
  it(handoverTitle, async () => takeTurns(await import('../../../src/patterns/redis-queue-lock.ts')));
  itOnMutant(`${handoverTitle} (detects a mutant that counts only local subscribers)`, async () => {
    const granted = "notify(waiter, known and 'granted ' .. number .. ' ' .. till or 'first 0')";
    const goesOn = "notify(waiter, 'granted ' .. number .. ' ' .. till)\n      if known then return end";
    const mutant = await mutantOf<QueueLock>(queueLock, [[`return ${granted}`, goesOn]]);
    await assert.rejects(takeTurns(mutant), assert.AssertionError);
  });

  for (const name of ['a', '{user}:7', 'order:{7}:paid']) {
    it(`keeps all keys derived from '${name}' on one node`, async () => {
      const fenced = await acquireFencedLock(redis, `fenced:${name}`, { ttl: 5000 });
      assert.equal(await fenced.release(), true);
      const locks = new QueueLocks(redis, subscribers[0] ?? assert.fail());
      assert.equal(await locks.release(await locks.acquire(`queued:${name}`, { ttl: 5000 })), true);
      const broker = new TransactionBroker(redis, `topic:${name}`);
      assert.equal(await broker.commit(await broker.prepare('t', 'a message')), true);
    });
  }
});
