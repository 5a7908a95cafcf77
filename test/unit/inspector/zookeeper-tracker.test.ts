import assert from 'node:assert/strict';
import { ZooKeeperTracker } from '../../../src/inspector/zookeeper/tracker.ts';
import { TrackerHarness } from '../../support/inspector/tracker-harness.ts';

describe('ZooKeeperTracker', () => {
  let zk: TrackerHarness;
  beforeEach(() => {
    zk = new TrackerHarness('zookeeper', ZooKeeperTracker);
  });
  const create = (from: string, path: string, reply: unknown = path): void =>
    zk.send(from, ['create', path, '', 'ephemeral'])(reply);
  const enqueue = (from: string, prefix: string, number: number): void =>
    zk.send(from, ['create', prefix, '', 'ephemeral-sequential'])(`${prefix}000000000${number}`);
  const sample = (sessions: Record<string, string | undefined>, from?: number): void => {
    const nodes = Object.entries(sessions).map(([path, session]) => ({
      path,
      session,
      czxid: 1n,
      age: 5e9,
      data: 'x',
    }));
    zk.sample({ kind: 'zookeeper', complete: true, nodes }, from);
  };

  it('orders a queue by sequence number and lets readers share', () => {
    enqueue('c', '/q/x-__WRIT__', 3);
    enqueue('a', '/q/z-__READ__', 1);
    enqueue('b', '/q/y-__READ__', 2);
    enqueue('d', '/q/w-__READ__', 4);
    assert.equal(zk.state, '/q a b < c d');
    zk.send('a/reconnected', 'delete /q/z-__READ__0000000001')(null);
    zk.send('b', 'close')(null);
    assert.deepEqual([zk.state, zk.causes.slice(-2), zk.warnings], ['/q c < d', ['released', 'session-ended'], []]);
  });

  it("shows a semaphore's newest lease as a waiter until its owner releases the internal mutex", () => {
    const leases = (): string | undefined => /leases [^;]*/.exec(zk.state)?.[0];
    enqueue('a', '/mutex/locks/x-lock-', 1);
    enqueue('a', '/mutex/leases/x-lease-', 1);
    zk.send('a', 'delete /mutex/locks/x-lock-0000000001')(null);
    enqueue('b', '/mutex/locks/y-lock-', 2);
    enqueue('b', '/mutex/leases/y-lease-', 2);
    enqueue('b', '/mutex/locks/z-lock-', 3);
    assert.equal(leases(), 'leases a < b');
    zk.send('b', 'delete /mutex/locks/y-lock-0000000002')(null);
    assert.equal(leases(), 'leases a b');
  });

  it('infers waiters from watches and retries', () => {
    create('a', '/order-42');
    for (const client of ['once', 'b', 'c', 'c']) create(client, '/order-42', new Error('NodeExists'));
    zk.send('b', 'exists /order-42 watch')({});
    assert.equal(zk.state, '/order-42 a < b c');
    zk.advance(10_000);
    assert.equal(zk.state, '/order-42 a < b');
    zk.send('b', 'close')(null);
    zk.advance(100);
    assert.equal(zk.state, '/order-42 a');
  });

  it('ignores service registrations unless a pattern declares them', () => {
    create('a', '/services/lock-service/one');
    enqueue('a', '/workers/w-', 1);
    enqueue('b', '/workers/w-', 2);
    zk.send('b', 'get /workers/w-0000000001 watch')('');
    assert.equal(zk.state, '');
    zk.patterns = { lockKeys: ['/workers'], ignoreKeys: [] };
    zk.advance(0);
    assert.equal(zk.state, '/workers a < b');
  });

  it('tolerates out-of-order replies and stale samples', () => {
    create('a', '/lock');
    const deleted = zk.send('a', 'delete /lock');
    zk.send('b', ['multi', { operation: 'zookeeper.create', args: ['/lock', '', 'ephemeral'] }])(['/lock']);
    deleted(null);
    sample({ '/lock': '0xa' }, 2);
    sample({}, 2);
    assert.deepEqual([zk.state, zk.warnings], ['/lock b', []]);
  });

  it('reports an expired session only once the holder is known to be alive', () => {
    create('a', '/lock');
    zk.tracker.closed?.(zk.connection('a'));
    sample({});
    assert.deepEqual(zk.warnings, []);
    zk.send('a/2', 'delete /lock')(new Error('NoNode'));
    assert.deepEqual(zk.warnings, ['expired-while-held']);
  });

  it('reports no warning after a gap', () => {
    create('a', '/lock');
    zk.tracker.gap?.(zk.connection('a'), 'overload');
    sample({});
    assert.deepEqual([zk.state, zk.warnings], ['', []]);
  });

  it('warns about a declared persistent node, but not about the parent of a queue', () => {
    zk.patterns = { lockKeys: ['/l/*'], ignoreKeys: [] };
    sample({ '/l/q': undefined, '/l/q/n-0000000001': '0xa', '/l/p': undefined });
    sample({ '/l/q': undefined, '/l/p': undefined });
    assert.deepEqual([zk.state, zk.warnings], ['/l/p ?', ['lock-without-expiry']]);
  });
});
