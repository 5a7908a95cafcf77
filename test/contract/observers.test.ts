/** What observers see of each service, with the cause. */
import assert from 'node:assert/strict';
import type { ServerKind } from '../../src/protocol/server-kinds.ts';
import type { ServerNode } from '../../src/runtimes/runtime.ts';
import type { Observation } from '../../src/servers/core/admin.ts';
import { adminOf } from '../../src/servers/registry.ts';
import { orderSchema, orderStore } from '../../src/workloads/locks/protected-store.ts';
import { Observations } from './support/observations.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { postgres, redis, zooKeeper } from './support/server-operations.ts';

const place = processesRuntime();
let node: ServerNode;
let observation: Observation | undefined;
let seen: Observations;

async function observe(kind: ServerKind, ...prefixes: string[]): Promise<void> {
  seen = new Observations();
  observation = await adminOf(kind).observe(node.endpoint, prefixes, seen.saw);
}

function serve(kind: ServerKind): void {
  before(async () => {
    node = await place.runtime.start(uniqueId(kind), kind, startOptions());
  });
  afterEach(async () => {
    await observation?.close();
    observation = undefined;
    await adminOf(kind).reset(node.endpoint);
  });
  after(() => node.stop());
}

describe('an observer of Redis', () => {
  serve('redis');

  it('sees a lock taken, overwritten, extended and deleted', async () => {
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

  it('tells that a key was there, though it was gone before it could be read', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, async (client) => {
      await client.multi().set('lock:a', 'A', 'PX', 30_000).del('lock:a').exec();
      assert.deepEqual(await seen.next(() => true), { key: 'lock:a', value: '', left: null, cause: 'set' });
      assert.deepEqual(await seen.next(() => true), { key: 'lock:a', value: null, left: null, cause: 'del' });
    });
  });

  it('sees one change, not two, when a key is set with a lease', async () => {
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

  it('sees a lease run out', async () => {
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

  it('sees a hash, and nothing of other keys', async () => {
    await observe('redis', 'lock:[a]');
    await redis(node.endpoint, async (client) => {
      await client.set('lock:a', 'not this');
      await client.set('other', 'nor this');
      await client.hset('lock:[a]', 'A:1', '2');
    });
    const hash = await seen.next(({ cause }) => cause === 'hset');
    assert.deepEqual(hash, { key: 'lock:[a]', value: '{"A:1":"2"}', left: null, cause: 'hset' });
  });

  it('sees a lock by the name that was asked for, though a library has put something before it', async () => {
    await observe('redis', 'lock:a');
    await redis(node.endpoint, async (client) => {
      await client.set('fence:lock:a', '1');
      await client.set('mutex:lock:a', 'A', 'PX', 30_000, 'NX');
      const taken = await seen.next(() => true);
      assert.deepEqual({ ...taken, left: 0 }, { key: 'lock:a', value: 'A', left: 0, cause: 'set' });
      await observation?.look();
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

  it('tells at once what is there already, and again when it looks', async () => {
    await redis(node.endpoint, (client) => client.mset('lock:a', 'A', 'lock:b', 'B'));
    await observe('redis', 'lock:');
    const there = { key: 'lock:a', value: 'A', left: null, cause: 'seen' };
    assert.deepEqual(seen.all, [there, { ...there, key: 'lock:b', value: 'B' }]);
    await observation?.look();
    assert.equal(seen.all.length, 4);
  });

  it('sees what happened while the server was frozen, afterwards', async () => {
    await observe('redis', 'lock:');
    await node.pause();
    const written = redis(node.endpoint, (client) => client.set('lock:a', 'A'));
    written.catch(() => {});
    // Longer than any command of ours may take otherwise.
    await new Promise((resolve) => setTimeout(resolve, 2500));
    assert.deepEqual(seen.all, []);
    await node.resume();
    await written;
    assert.equal((await seen.next(({ value }) => value === 'A')).cause, 'set');
  });

  it('looks every 25 ms where the server refuses CONFIG', async () => {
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

  it('ends quietly when the server is killed', async () => {
    await observe('redis', 'lock:');
    await redis(node.endpoint, (client) => client.set('lock:a', 'A', 'PX', 100));
    await seen.next(({ value }) => value === 'A');
    await node.kill();
    await assert.rejects(async () => observation?.look());
    await observation?.close();
    await node.restart();
  });
});

describe('an observer of ZooKeeper', () => {
  serve('zookeeper');

  it('sees nodes made, changed and deleted, however deep', async () => {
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

  it('sees the end of an ephemeral node with its session, and tells it from a deletion', async () => {
    await zooKeeper(node.endpoint, (session) => session.create('/locks', '', 'persistent'));
    await observe('zookeeper', '/locks/');
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/locks/a', 'A', 'ephemeral');
      const there = await seen.next(() => true);
      assert.equal(there.value, 'A');
      assert.match(there.session ?? '', /^0x[0-9a-f]+$/);
      await session.remove('/locks/a');
      assert.deepEqual(await seen.next(() => true), { ...there, value: null, cause: 'delete' });
      await session.create('/locks/a', 'A', 'ephemeral');
      assert.deepEqual(await seen.next(() => true), there);
    });
    const gone = await seen.next(() => true);
    assert.deepEqual([gone.key, gone.value, gone.cause], ['/locks/a', null, 'closeSession']);
  });

  it('says of a queue whose turn it is, by the order in which the nodes were made', async () => {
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
        // Somebody in the middle leaves: whose turn it is has not changed.
        await b.remove('/order/a');
        await seen.next(({ key, value }) => key === '/order/a' && value === null);
        assert.ok(!seen.all.some(({ key }) => key === '/order'));
        await observation?.look();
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

  it('says of each that it had its turn, where they went faster than it could ask', async () => {
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/order', '', 'persistent');
      const line = [...'zaymbxc'].map((name) => `/order/${name}`);
      for (const path of line) await session.create(path, 'A', 'ephemeral');
      await observe('zookeeper', '/order');
      await Promise.all(line.map((path) => session.remove(path)));
      await observation?.look();
      const turns = seen.all.filter(({ key, cause }) => key === '/order' && cause === 'delete');
      assert.deepEqual(
        turns.map(({ value }) => value),
        [...line.slice(1), null],
      );
    });
  });

  it('tells what is there already, and again when it looks, without watching twice', async () => {
    await zooKeeper(node.endpoint, async (session) => {
      await session.create('/locks', '', 'persistent');
      await session.create('/locks/a', 'A', 'persistent');
      await observe('zookeeper', '/locks/');
      assert.deepEqual(seen.all, [{ key: '/locks/a', value: 'A', left: null, session: null, cause: 'seen' }]);
      await observation?.look();
      await observation?.look();
      assert.equal(seen.all.length, 3);
      await session.set('/locks/a', 'B');
      await seen.next(({ value }) => value === 'B');
      await session.remove('/locks/a');
      assert.equal((await seen.next(() => true)).cause, 'delete');
    });
  });
});

describe('an observer of Postgres', () => {
  serve('postgres');

  it('sees the rows of its tables when it looks', async () => {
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
      await observation?.look();
      assert.deepEqual(seen.all, [
        { ...row, value: '{"id": 1, "balance": 70}' },
        { key: 'account/2', value: null, left: null, cause: 'seen' },
      ]);
    });
  });

  it('is told by a lab’s trigger of each change, in the order of the commits, before a look comes back', async () => {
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
      // Refused: the row stays as it is, and there is nothing to tell.
      await first.query(`UPDATE orders SET status = 'late', fence = 1 WHERE fence <= 1`);
      await first.query(
        `SELECT pg_notify('distributed_lab', 'no JSON'), pg_notify('distributed_lab', '{"key":"other/1"}')`,
      );
    });
    await observation?.look();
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

  it('rolls back prepared transactions and ends idle ones when it is reset', async () => {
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

  it('drops the databases and roles of a lab when it is reset, whatever is under way in them', async () => {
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
