/** During a rolling upgrade or a rollback, each version waits for a lock that the other version holds. */
import assert from 'node:assert/strict';
import type * as FencedWrite from '../../../../src/patterns/fenced-write.ts';
import type * as ZooKeeperLock from '../../../../src/patterns/zookeeper-lock.ts';
import { releases } from '../../../support/patterns/released-patterns.ts';
import { Ensemble, libraries } from '../../support/zookeeper.ts';
import { until } from '../conditions/support/until.ts';
import { lockNames, lockOf, patternOf, type Version } from '../lock-adapters.ts';
import { ordersTable, sharedPostgres, sharedRedis } from '../shared-servers.ts';

const handovers = releases.flatMap((old): [Version, Version][] => [
  [old, 'current'],
  ['current', old],
]);

describe('upgrading held Redis locks', () => {
  const { connect } = sharedRedis();
  const postgres = sharedPostgres();
  const key = 'order-1';

  for (const name of lockNames) {
    for (const [from, to] of handovers) {
      it(`${name} passes from ${from} to ${to} under the caller's key name`, async () => {
        const sql = postgres.connect();
        await sql.query(ordersTable);
        const first = await (await lockOf(from, name, connect, sql))(key);
        const acquire = await lockOf(to, name, connect, sql);
        await assert.rejects(acquire(key, { signal: AbortSignal.timeout(50) }), /abort/);
        assert.equal(await connect().get(key), first.token);
        assert.equal(await first.release(), true);
        const second = await acquire(key);
        assert.equal(await second.release(), true);
        if (first.fence === undefined || second.fence === undefined) return;
        const write = async (version: Version, fence: number): Promise<boolean> =>
          (await patternOf<typeof FencedWrite>(version, 'fenced-write')).writeFenced(sql, key, version, fence);
        assert.deepEqual([await write(to, second.fence), await write(from, first.fence)], [true, false]);
      });
    }
  }
});

describe('upgrading a held ZooKeeper lock', () => {
  const ensemble = new Ensemble();
  const path = '/locks/order-1';
  before(() => ensemble.start());
  afterEach(() => ensemble.clear());
  after(() => ensemble.close());

  for (const [from, to] of handovers) {
    it(`passes from ${from} to ${to} with the same znode names`, async () => {
      const client = await ensemble.client(await (libraries['node-zookeeper-client'] ?? assert.fail())());
      // Adapters written for release 70e1d91 do not implement `get` or `sync`.
      const adapter: ZooKeeperLock.LockClient = {
        get state() {
          return client.state;
        },
        session: client.session,
        onState: (listener) => client.onState(listener),
        create: (...args) => client.create(...args),
        delete: (node) => client.delete(node),
        exists: (...args) => client.exists(...args),
        children: (node) => client.children(node),
      };
      const acquire = async (version: Version): Promise<ZooKeeperLock.ZooKeeperLock> =>
        (await patternOf<typeof ZooKeeperLock>(version, 'zookeeper-lock')).acquireZooKeeperLock(adapter, path);
      const first = await acquire(from);
      const waiting = acquire(to);
      await until('the waiter watches the holder', () => ensemble.counted('watch_count'));
      const fence = await first.fence();
      assert.equal(await Promise.race([waiting, 'waiting']), 'waiting');
      assert.equal(await first.release(), true);
      const second = await waiting;
      assert.ok((await second.fence()) > fence);
      assert.equal(await second.confirm(), true);
      for (const { node } of [first, second]) assert.match(node, /^\/locks\/order-1\/[0-9a-f]{16}-\d+-lock-\d{10}$/);
    });
  }
});
