/** Tests that fencing counters and waiter queues are preserved when clients switch between releases. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { migrateRedisKeys } from '../../../../src/patterns/redis-migration.ts';
import { releases } from '../../../support/patterns/released-patterns.ts';
import { until } from '../conditions/support/until.ts';
import type { AnyRedis } from '../control-connections.ts';
import { type LockName, lockOf, type Version } from '../lock-adapters.ts';
import { sharedCluster, sharedRedis } from '../shared-servers.ts';

const countingLocks = ['redis-fenced-lock', 'redis-queue-lock'] as const;
const tagged = '{order}:42';
const notMigrated = /higher fencing counter.*migrateRedisKeys/;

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
    for (const keyPrefix of ['', 'app:']) {
      const client = (): AnyRedis => connect({ keyPrefix });

      for (const old of ['a46d6ca0', '668af96d'] as const) {
        it(`${name} alternates with ${old} without a migration, with keyPrefix '${keyPrefix}'`, async () => {
          for (const key of ['order:42', tagged, 'order:{42}', '{order}', 'order:{}']) {
            assert.deepEqual(await tokens(name, client, key, [old, old, 'current', old, 'current']), [1, 2, 3, 4, 5]);
          }
        });
      }

      it(`${name} refuses a first counter until it is migrated, with keyPrefix '${keyPrefix}'`, async () => {
        const [plain, withTag] = [
          ['order:42', 'order:{}'],
          [tagged, 'order:{42}', '{order}'],
        ];
        for (const key of plain) assert.deepEqual(await tokens(name, client, key, ['70e1d91', 'current']), [1, 2]);
        for (const key of withTag) {
          await tokens(name, client, key, ['70e1d91', '70e1d91']);
          await assert.rejects(tokens(name, client, key, ['current']), notMigrated);
        }
        assert.deepEqual(await migrateRedisKeys(client()), { counters: 3, messages: 0, entries: 0 });
        for (const key of [...plain, ...withTag]) assert.deepEqual(await tokens(name, client, key, ['current']), [3]);
        assert.equal((await migrateRedisKeys(client())).counters, 0);
        assert.deepEqual(await tokens(name, client, tagged, ['current', '668af96d']), [4, 5]);
      });
    }

    it(`${name} continues from the higher counter when both exist`, async () => {
      const [first, second] = releases;
      await tokens(name, connect, '{first}:1', [first, first, second]);
      await tokens(name, connect, '{second}:1', [second, second, first]);
      await assert.rejects(tokens(name, connect, '{first}:1', ['current']), notMigrated);
      await migrateRedisKeys(connect());
      for (const key of ['{first}:1', '{second}:1'])
        assert.deepEqual(await tokens(name, connect, key, ['current']), [3]);
    });

    it(`${name} keeps large tokens exact`, async () => {
      await connect().set('{{order}:42}:fence', 1e15 - 1);
      await migrateRedisKeys(connect());
      assert.deepEqual(await tokens(name, connect, tagged, ['current', 'a46d6ca0']), [1e15, 1e15 + 1]);
    });

    it(`${name} keeps its counter names`, async () => {
      for (const key of ['order:42', tagged])
        await tokens(name, () => connect({ keyPrefix: 'app:' }), key, ['current']);
      assert.deepEqual((await connect().keys('*')).sort(), ['app:{order:42}:fence', 'app:{order}:42:fence']);
    });

    it(`${name} leaves unrelated values under the first names unchanged`, async () => {
      const redis = connect();
      await redis.set('{{text}:1}:fence', 'text');
      await redis.rpush('{{list}:1}:fence', '7');
      assert.equal((await migrateRedisKeys(redis)).counters, 0);
      for (const key of ['{text}:1', '{list}:1']) assert.deepEqual(await tokens(name, connect, key, ['current']), [1]);
      assert.deepEqual([await redis.get('{{text}:1}:fence'), await redis.lpop('{{list}:1}:fence')], ['text', '7']);
    });

    it(`${name} works for a user whose ACL excludes the first names`, async () => {
      const user = { username: name, password: randomUUID() };
      await connect().acl('SETUSER', name, 'on', `>${user.password}`, '~{order}*', '&*', '+@all');
      assert.deepEqual(await tokens(name, () => connect(user), tagged, ['a46d6ca0', 'current']), [1, 2]);
    });
  }

  for (const [version, key, queue] of [
    ['70e1d91', 'order:42', '{order:42}:queue'],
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
      ['{app}:', tagged, ['a46d6ca0']],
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

    it(`${name} refuses first counters until they are migrated on every node`, async () => {
      for (const keyPrefix of ['{a}:', '{b}:', '{c}:']) {
        const connect = (): AnyRedis => cluster.connect({ keyPrefix });
        await tokens(name, connect, tagged, ['70e1d91']);
        await assert.rejects(tokens(name, connect, tagged, ['current']), notMigrated);
        await migrateRedisKeys(connect());
        assert.deepEqual(await tokens(name, connect, tagged, ['current']), [2]);
      }
    });

    it(`${name} continues a first counter that was imported into another slot`, async () => {
      await cluster.connect().set('{{order}:42}:fence', 7);
      await migrateRedisKeys(cluster.connect());
      assert.deepEqual(await tokens(name, () => cluster.connect(), tagged, ['current']), [8]);
    });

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
