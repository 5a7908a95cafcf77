/** Tests the state changes and causes that each server's observer reports. */
import assert from 'node:assert/strict';
import type { ServerKind } from '../../src/common/servers/server-kinds.ts';
import { orderSchema, orderStore } from '../../src/course/workloads/locks/protected-store.ts';
import type { Observation } from '../../src/servers/core/admin.ts';
import { readKeys } from '../../src/servers/redis/read-keys.ts';
import { adminOf } from '../../src/servers/registry.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { Observations } from './support/observations.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { postgres, redis, zooKeeper } from './support/server-operations.ts';

const testRuntime = processesRuntime();
let node: ServerNode;
let observation: Observation | undefined;
let seen: Observations;

async function observe(kind: ServerKind, ...prefixes: string[]): Promise<void> {
  seen = new Observations();
  observation = await adminOf(kind).observe(node.endpoint, prefixes, seen.saw);
}

function serve(kind: ServerKind): void {
  before(async () => {
    node = await testRuntime.runtime.start(uniqueId(kind), kind, startOptions());
  });
  afterEach(async () => {
    await observation?.close();
    observation = undefined;
    await adminOf(kind).reset(node.endpoint);
  });
  after(() => node.stop());
}

describe('the Redis observer', () => {
  serve('redis');

  it('reports when a lock is acquired, overwritten, extended and deleted', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, async (client) => {
      await client.set('lock:a', 'A', 'PX', 30_000, 'NX');
      const taken = await seen.next(({ value }) => value === 'A');
      assert.equal(taken.key, 'lock:a');
      assert.equal(taken.cause, 'set');
      assert.ok(taken.left !== null && taken.left > 29e9 && taken.left <= 30e9, `${taken.left}`);
      await client.set('lock:a', 'B', 'PX', 20_000);
      const overwritten = await seen.next(({ value }) => value === 'B');
      assert.equal(overwritten.cause, 'set');
      await client.pexpire('lock:a', 60_000);
      const extended = await seen.next(({ cause }) => cause === 'expire');
      assert.ok(extended.left !== null && extended.left > 50e9);
      assert.equal(extended.value, 'B');
      await client.persist('lock:a');
      assert.equal((await seen.next(({ cause }) => cause === 'persist')).left, null);
      await client.del('lock:a');
      const deleted = await seen.next(({ cause }) => cause === 'del');
      assert.deepEqual(deleted, { key: 'lock:a', value: null, left: null, cause: 'del' });
    });
  });

  it('reports a key that was deleted before its value could be read', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, async (client) => {
      await client.multi().set('lock:a', 'A', 'PX', 30_000).del('lock:a').exec();
      assert.deepEqual(await seen.next(() => true), { key: 'lock:a', value: '', left: null, cause: 'set' });
      assert.deepEqual(await seen.next(() => true), { key: 'lock:a', value: null, left: null, cause: 'del' });
    });
  });

  it('reads a hash that is deleted between TYPE and HGETALL as missing', async () => {
    await redis(node.endpoint, async (client) => {
      await client.hset('lock:a', 'A', 1);
      const type = client.type.bind(client);
      client.type = (key) => type(key).finally(() => client.del(key));
      assert.deepEqual(await readKeys(client, ['lock:a']), [{ value: null, left: null }]);
    });
  });

  it('reports a single change when a key is set with a lease', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, async (client) => {
      for (let i = 0; i < 50; i += 1) await client.set(`lock:${i}`, 'A', 'PX', 30_000);
      await client.set('lock:last', 'A');
    });
    const before = [...seen.all];
    await seen.next(({ key }) => key === 'lock:last');
    assert.ok(before.length <= 51);
    assert.deepEqual(
      before.filter(({ cause }) => cause !== 'set'),
      [],
    );
  });

  it('reports when a lease expires', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, (client) => client.set('lock:a', 'A', 'PX', 200));
    const taken = await seen.next(({ value }) => value === 'A');
    const at = performance.now();
    const expired = await seen.next(({ value }) => value === null);
    const took = performance.now() - at;
    assert.equal(expired.cause, 'expired');
    const left = (taken.left ?? 0) / 1e6;
    assert.ok(took >= left - 20 && took < left + 1000, `${took} ms for a lease of ${left} ms`);
  });

  it('reports a hash and ignores keys that do not match the prefix', async () => {
    await observe('redis', 'lock:[a]');
    await redis(node.endpoint, async (client) => {
      await client.set('lock:a', 'not this');
      await client.set('other', 'nor this');
      await client.hset('lock:[a]', 'A:1', '2');
    });
    const hash = await seen.next(({ cause }) => cause === 'hset');
    assert.deepEqual(hash, { key: 'lock:[a]', value: '{"A:1":"2"}', left: null, cause: 'hset' });
  });

  it('reports a lock under its requested name when a library adds a key prefix', async () => {
    await observe('redis', 'lock:a');
    await redis(node.endpoint, async (client) => {
      await client.set('fence:lock:a', '1');
      await client.set('mutex:lock:a', 'A', 'PX', 30_000, 'NX');
      const taken = await seen.next(() => true);
      assert.deepEqual({ ...taken, left: 0 }, { key: 'lock:a', value: 'A', left: 0, cause: 'set' });
      await observation?.refresh();
      assert.deepEqual(
        seen.all.map(({ key, value }) => [key, value]),
        [['lock:a', 'A']],
      );
      await client.set('fence:lock:a', '2');
      await client.del('mutex:lock:a');
      const gone = { key: 'lock:a', value: null, left: null, cause: 'del' };
      assert.deepEqual(await seen.next(({ cause }) => cause !== 'seen'), gone);
    });
  });

  it('reports existing keys at startup and again on each refresh()', async () => {
    await redis(node.endpoint, (client) => client.mset('lock:a', 'A', 'lock:b', 'B'));
    await observe('redis', 'lock:');
    const existing = { key: 'lock:a', value: 'A', left: null, cause: 'seen' };
    assert.deepEqual(seen.all, [existing, { ...existing, key: 'lock:b', value: 'B' }]);
    await observation?.refresh();
    assert.equal(seen.all.length, 4);
  });

  it('reports a write that was sent to a frozen server once the server resumes', async () => {
    await observe('redis', 'lock:');
    await node.pause();
    const written = redis(node.endpoint, (client) => client.set('lock:a', 'A'));
    written.catch(() => {});
    // Wait longer than the usual timeout for admin commands.
    await new Promise((resolve) => setTimeout(resolve, 2500));
    assert.deepEqual(seen.all, []);
    await node.resume();
    await written;
    assert.equal((await seen.next(({ value }) => value === 'A')).cause, 'set');
  });

  it('polls every 25 ms when the server rejects CONFIG', async () => {
    await redis(node.endpoint, async (client) => {
      await client.config('SET', 'notify-keyspace-events', '');
      await client.call('ACL', 'SETUSER', 'managed', 'on', '>secret', 'allkeys', 'allchannels', '+@all', '-config');
    });
    const managed = { ...node.endpoint, user: 'managed', password: 'secret' };
    seen = new Observations();
    observation = await adminOf('redis').observe(managed, ['lock:'], seen.saw);
    await redis(node.endpoint, async (client) => {
      await client.set('lock:a', 'A', 'PX', 5000);
      assert.equal((await seen.next(({ value }) => value === 'A')).cause, 'seen');
      await client.set('lock:a', 'B', 'PX', 5000);
      await seen.next(({ value }) => value === 'B');
      await client.pexpire('lock:a', 50_000);
      await seen.next(({ left }) => left !== null && left > 40e9);
      await client.del('lock:a');
      await seen.next(({ value }) => value === null);
    });
    assert.deepEqual(seen.all, []);
  });

  it('closes cleanly after the server is killed', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, (client) => client.set('lock:a', 'A', 'PX', 100));
    await seen.next(({ value }) => value === 'A');
    await node.kill();
    await assert.rejects(async () => observation?.refresh());
    await observation?.close();
    await node.restart();
  });
});

describe('the ZooKeeper observer', () => {
  serve('zookeeper');

  it('reports created, changed and deleted nodes at any depth', async () => {
    await observe('zookeeper', '/locks');
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/other', 'x', 'persistent');
      await session.create('/locks', '', 'persistent');
      assert.equal((await seen.next(({ key }) => key === '/locks')).cause, 'create');
      await session.create('/locks/a', 'A', 'persistent');
      assert.deepEqual(await seen.next(() => true), {
        key: '/locks/a',
        value: 'A',
        left: null,
        session: null,
        cause: 'create',
      });
      await session.create('/locks/a/deep', 'D', 'persistent');
      assert.equal((await seen.next(() => true)).key, '/locks/a/deep');
      await session.set('/locks/a', 'B');
      assert.deepEqual(await seen.next(() => true), {
        key: '/locks/a',
        value: 'B',
        left: null,
        session: null,
        cause: 'setData',
      });
      await session.remove('/locks/a/deep');
      await session.remove('/locks/a');
      await seen.next(({ key, cause }) => key === '/locks/a' && cause === 'delete');
      await session.create('/locks/a', 'C', 'persistent');
      assert.equal((await seen.next(({ value }) => value !== null)).value, 'C');
    });
  });

  it('distinguishes an ephemeral node removed with its session from an explicit deletion', async () => {
    await zooKeeper(node.endpoint, (session) => session.create('/locks', '', 'persistent'));
    await observe('zookeeper', '/locks/');
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/locks/a', 'A', 'ephemeral');
      const existing = await seen.next(() => true);
      assert.equal(existing.value, 'A');
      assert.match(existing.session ?? '', /^0x[0-9a-f]+$/);
      await session.remove('/locks/a');
      assert.deepEqual(await seen.next(() => true), { ...existing, value: null, cause: 'delete' });
      await session.create('/locks/a', 'A', 'ephemeral');
      assert.deepEqual(await seen.next(() => true), existing);
    });
    const gone = await seen.next(() => true);
    assert.deepEqual([gone.key, gone.value, gone.cause], ['/locks/a', null, 'closeSession']);
  });

  it('reports the head of a queue, based on node creation order', async () => {
    await observe('zookeeper', '/order');
    await zooKeeper(node.endpoint, async (a) => {
      await a.create('/order', 'a queue', 'persistent');
      assert.equal((await seen.next(({ key }) => key === '/order')).value, 'a queue');
      const leader = await a.create('/order/z', 'A', 'ephemeral');
      await seen.next(({ key, value, queue }) => key === leader && value === 'A' && queue === '/order');
      const first = await seen.next(({ key }) => key === '/order');
      assert.deepEqual([first.value, first.cause], ['/order/z', 'create']);
      await zooKeeper(node.endpoint, async (b) => {
        await b.create('/order/a', 'B', 'ephemeral');
        const second = await seen.next(({ key }) => key === '/order/a');
        assert.notEqual(second.session, first.session);
        await b.create('/order/m', 'B', 'ephemeral');
        await seen.next(({ key }) => key === '/order/m');
        // Removing a node from the middle of the queue does not change the head.
        await b.remove('/order/a');
        await seen.next(({ key, value }) => key === '/order/a' && value === null);
        assert.ok(!seen.all.some(({ key }) => key === '/order'));
        await observation?.refresh();
        assert.equal((await seen.next(({ key }) => key === '/order')).value, '/order/z');
        await a.remove('/order/z');
        const next = await seen.next(({ key, cause }) => key === '/order' && cause === 'delete');
        assert.deepEqual([next.value, next.session], ['/order/m', second.session]);
      });
      const free = await seen.next(({ key, value }) => key === '/order' && value === null);
      assert.equal(free.cause, 'closeSession');
      assert.equal(free.session, null);
    });
  });

  it('reports each successive queue head even when nodes are deleted faster than it can read them', async () => {
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/order', '', 'persistent');
      const line = [...'zaymbxc'].map((name) => `/order/${name}`);
      for (const path of line) await session.create(path, 'A', 'ephemeral');
      await observe('zookeeper', '/order');
      await Promise.all(line.map((path) => session.remove(path)));
      await observation?.refresh();
      const turns = seen.all.filter(({ key, cause }) => key === '/order' && cause === 'delete');
      assert.deepEqual(
        turns.map(({ value }) => value),
        [...line.slice(1), null],
      );
    });
  });

  it('reports existing nodes at startup and again on each refresh(), without duplicating watches', async () => {
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/locks', '', 'persistent');
      await session.create('/locks/a', 'A', 'persistent');
      await observe('zookeeper', '/locks/');
      assert.deepEqual(seen.all, [{ key: '/locks/a', value: 'A', left: null, session: null, cause: 'seen' }]);
      await observation?.refresh();
      await observation?.refresh();
      assert.equal(seen.all.length, 3);
      await session.set('/locks/a', 'B');
      await seen.next(({ value }) => value === 'B');
      await session.remove('/locks/a');
      assert.equal((await seen.next(() => true)).cause, 'delete');
    });
  });
});

describe('the Postgres observer', () => {
  serve('postgres');

  it('reports the rows of the observed tables on each refresh()', async () => {
    await postgres(node.endpoint, async (client) => {
      await client.query(
        'CREATE TABLE account (id int PRIMARY KEY, balance int); CREATE TABLE other (id int PRIMARY KEY)',
      );
      await client.query('INSERT INTO account VALUES (1, 100), (2, 50); INSERT INTO other VALUES (1)');
      await observe('postgres', 'account');
      const row = { key: 'account/1', value: '{"id": 1, "balance": 100}', left: null, cause: 'seen' };
      assert.deepEqual(seen.all, [row, { ...row, key: 'account/2', value: '{"id": 2, "balance": 50}' }]);
      await client.query('UPDATE account SET balance = 70 WHERE id = 1; DELETE FROM account WHERE id = 2');
      seen.all.length = 0;
      await observation?.refresh();
      assert.deepEqual(seen.all, [
        { ...row, value: '{"id": 1, "balance": 70}' },
        { key: 'account/2', value: null, left: null, cause: 'seen' },
      ]);
    });
  });

  it('receives each change from a lab’s trigger in commit order, before refresh() returns', async () => {
    const service = adminOf('postgres');
    await service.fill?.(node.endpoint, orderSchema);
    await observe('postgres', 'orders');
    await postgres(node.endpoint, async (first) => {
      await postgres(node.endpoint, async (second) => {
        await first.query(`BEGIN; UPDATE orders SET status = 'by A', fence = 1`);
        const waiting = second.query(`UPDATE orders SET status = 'by B', fence = 2`);
        await first.query('COMMIT');
        await waiting;
      });
      // The fencing check rejects this write, so there is no change to report.
      await first.query(`UPDATE orders SET status = 'late', fence = 1 WHERE fence <= 1`);
      await first.query(
        `SELECT pg_notify('distributed_lab', 'no JSON'), pg_notify('distributed_lab', '{"key":"other/1"}')`,
      );
    });
    await observation?.refresh();
    assert.deepEqual(
      seen.all.map(({ key, value, cause }) => ({ key, ...(value ? orderStore.read(value) : {}), cause })),
      [
        { key: 'orders/order-42', value: 'new', fence: undefined, cause: 'seen' },
        { key: 'orders/order-42', value: 'by A', fence: 1n, cause: 'update' },
        { key: 'orders/order-42', value: 'by B', fence: 2n, cause: 'update' },
        { key: 'orders/order-42', value: 'by B', fence: 2n, cause: 'seen' },
      ],
    );
  });

  it('rolls back prepared transactions and terminates idle ones on reset', async () => {
    const endpoint = node.endpoint;
    const empty = await adminOf('postgres').fingerprint(endpoint);
    await postgres(endpoint, async (client) => {
      await client.query('CREATE TABLE account (id int PRIMARY KEY, balance int)');
      await client.query('BEGIN; INSERT INTO account VALUES (1, 100)');
      await client.query(`PREPARE TRANSACTION 'transfer-1'`);
    });
    const idle = postgres(endpoint, async (client) => {
      await client.query('BEGIN; SELECT * FROM account');
      await adminOf('postgres').reset(endpoint);
      await client.query('SELECT 1');
    });
    await assert.rejects(idle);
    assert.equal(await adminOf('postgres').fingerprint(endpoint), empty);
  });

  it('drops a lab’s databases and roles on reset, even with unfinished transactions', async () => {
    const { endpoint } = node;
    const empty = await adminOf('postgres').fingerprint(endpoint);
    await postgres(endpoint, async (client) => {
      await client.query('CREATE ROLE orders LOGIN');
      await client.query('CREATE DATABASE orders OWNER orders');
      await client.query('CREATE TABLE mine (id int); ALTER TABLE mine OWNER TO orders');
    });
    const created = await adminOf('postgres').fingerprint(endpoint);
    await postgres({ ...endpoint, database: 'orders' }, async (client) => {
      await client.query('CREATE TABLE item (id int)');
      await client.query(`BEGIN; INSERT INTO item VALUES (1); PREPARE TRANSACTION 'stock-1'`);
    });
    const prints = new Set([empty, created, await adminOf('postgres').fingerprint(endpoint)]);
    assert.equal(prints.size, 3);
    await adminOf('postgres').reset(endpoint);
    assert.equal(await adminOf('postgres').fingerprint(endpoint), empty);
  });
});
