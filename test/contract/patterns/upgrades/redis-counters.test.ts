/** Tests that fencing counters and waiter queues are preserved when clients switch between releases. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { releases } from '../../../support/patterns/released-patterns.ts';
import { until } from '../conditions/support/until.ts';
import type { AnyRedis } from '../control-connections.ts';
import { type LockName, lockOf, type Version } from '../lock-adapters.ts';
import { sharedCluster, sharedRedis } from '../shared-servers.ts';

const countingLocks = ['redis-fenced-lock', 'redis-queue-lock'] as const;
const tagged = '{order}:42';

/** Acquires and releases the lock with each version in turn. */
async function tokens(name: LockName, connect: () => AnyRedis, key: string, versions: Version[]): Promise<unknown[]> {
  const fences: unknown[] = [];
  for (const version of versions) {
    const lock = await (await lockOf(version, name, connect))(key);
    fences.push(lock.fence);
    assert.equal(await lock.release(), true);
  }
  return fences;
}

describe('upgrading fencing counters on standalone Redis', () => {
  const { connect } = sharedRedis();

  for (const name of countingLocks) {
    for (const old of releases) {
      for (const keyPrefix of ['', 'app:']) {
        it(`${name} alternates with ${old}, with keyPrefix '${keyPrefix}'`, async () => {
          const client = (): AnyRedis => connect({ keyPrefix });
          for (const key of ['order:42', tagged, 'order:{42}', '{order}', 'order:{}']) {
            assert.deepEqual(
              await tokens(name, client, key, [old, old, 'current', old, 'current']),
              [1, 2, 3, 4, 5],
              key,
            );
          }
          assert.deepEqual(await tokens(name, client, '{new}:1', ['current', old]), [1, 2]);
        });
      }
    }

    it(`${name} continues from the higher counter when both exist`, async () => {
      for (const [high, low] of [releases, [releases[1], releases[0]]] as const) {
        assert.deepEqual(
          await tokens(name, connect, `{${high}}:1`, [high, high, low, 'current', low]),
          [1, 2, 1, 3, 4],
        );
      }
    });

    it(`${name} keeps large tokens exact`, async () => {
      await connect().set('{{order}:42}:fence', 1e15 - 1);
      assert.deepEqual(await tokens(name, connect, tagged, ['current', 'a46d6ca0']), [1e15, 1e15 + 1]);
    });

    it(`${name} keeps its counter names`, async () => {
      for (const key of ['order:42', tagged])
        await tokens(name, () => connect({ keyPrefix: 'app:' }), key, ['current']);
      assert.deepEqual((await connect().keys('*')).sort(), [
        'app:{order:42}:fence',
        'app:{order}:42:fence',
        'app:{{order}:42}:fence',
      ]);
    });

    it(`${name} leaves unrelated values under the legacy names unchanged`, async () => {
      const redis = connect();
      await redis.mset('{{order}:42}:fence', 'text', '{{order}:42}:queue', 'text');
      assert.deepEqual(await tokens(name, connect, tagged, ['current', 'current']), [1, 2]);
      assert.deepEqual(await redis.mget('{{order}:42}:fence', '{{order}:42}:queue'), ['text', 'text']);
    });

    it(`${name} works for a user whose ACL excludes the legacy names`, async () => {
      const user = { username: name, password: randomUUID() };
      await connect().acl('SETUSER', name, 'on', `>${user.password}`, '~{order}*', '&*', '+@all');
      assert.deepEqual(await tokens(name, () => connect(user), tagged, ['a46d6ca0', 'current']), [1, 2]);
    });
  }

  for (const [version, key, queue] of [
    ['70e1d91', 'order:42', '{order:42}:queue'],
    ['70e1d91', tagged, '{{order}:42}:queue'],
    ['a46d6ca0', tagged, '{order}:42:queue'],
    ['current', 'order:42', '{order:42}:queue'],
    ['current', tagged, '{order}:42:queue'],
    ['current', '{order}', '{order}:waiters'],
  ] as const) {
    it(`hands the queue lock to a ${version} waiter in ${queue}`, async () => {
      const redis = connect();
      const held = await (await lockOf('current', 'redis-queue-lock', connect))(key);
      const waiting = (await lockOf(version, 'redis-queue-lock', connect))(key, {
        signal: AbortSignal.timeout(30_000),
      });
      await until('the waiter is queued', () => redis.llen(queue));
      await held.release();
      assert.equal(await redis.llen(queue), 0);
      const next = await waiting;
      assert.deepEqual([next.fence, next.token], [2, await redis.get(key)]);
    });
  }

  it('acquires the queue lock after a 70e1d91 holder, which does not see the current queue', async () => {
    const redis = connect();
    const held = await (await lockOf('70e1d91', 'redis-queue-lock', connect))(tagged);
    // When the lock has no TTL, a waiting client uses its own requested TTL as the retry interval.
    await redis.persist(tagged);
    const waiting = (await lockOf('current', 'redis-queue-lock', connect))(tagged, { ttl: 500 });
    await until('the waiter is queued', () => redis.llen('{order}:42:queue'));
    assert.equal(await held.release(), true);
    assert.ok(Number((await waiting).fence) > Number(held.fence));
  });

  it("does not hand the lock '{order}' to a waiter for 'order'", async () => {
    const redis = connect();
    const acquire = await lockOf('current', 'redis-queue-lock', connect);
    const [plain, braced] = [await acquire('order'), await acquire('{order}')];
    const waiting = acquire('order');
    await until('the waiter is queued', () => redis.llen('{order}:queue'));
    await braced.release();
    await plain.release();
    assert.equal((await waiting).token, await redis.get('order'));
  });
});

describe('upgrading fencing counters on Redis Cluster', () => {
  const cluster = sharedCluster();

  for (const name of countingLocks) {
    for (const [keyPrefix, key, writers] of [
      ['', 'order:42', releases],
      ['{app}:', tagged, releases],
      // Skip release 70e1d91, which could never store data for these keys. That release's scripts accessed two hash
      // slots, so Redis Cluster rejected them.
      ['', tagged, ['a46d6ca0']],
      ['app:', tagged, ['a46d6ca0']],
    ] as const) {
      for (const old of writers) {
        it(`${name} continues '${key}' from ${old} without CROSSSLOT, with keyPrefix '${keyPrefix}'`, async () => {
          const nodes = cluster.nodes();
          for (const node of nodes) await node.config('RESETSTAT');
          assert.deepEqual(
            await tokens(name, () => cluster.connect({ keyPrefix }), key, [old, 'current', old]),
            [1, 2, 3],
          );
          for (const node of nodes) assert.doesNotMatch(await node.info('errorstats'), /CROSSSLOT/);
        });
      }
    }

    it(`${name} works through a client that does not identify itself as a cluster`, async () => {
      const owner = await Promise.any(cluster.nodes().map((node, index) => node.get(tagged).then(() => index)));
      const connect = (): AnyRedis => cluster.nodes()[owner] ?? assert.fail();
      assert.deepEqual(await tokens(name, connect, tagged, ['a46d6ca0', 'current']), [1, 2]);
    });

    it(`${name} explains that a keyPrefix needs a hash tag in the prefix or the key`, async () => {
      const acquire = await lockOf('current', name, () => cluster.connect({ keyPrefix: 'app:' }));
      await assert.rejects(acquire('order:42'), /Add a hash tag/);
    });
  }
});
