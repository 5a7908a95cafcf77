/** Tests how observers report the Postgres journal, prepared transactions, lock waits and Redis streams. */
import assert from 'node:assert/strict';
import pg from 'pg';
import { postgresJournal } from '../../src/course/workloads/services/postgres-journal.ts';
import type { Observation, ObservedState } from '../../src/servers/core/admin.ts';
import { adminOf } from '../../src/servers/registry.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { Observations } from './support/observations.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { redis } from './support/server-operations.ts';

const testRuntime = processesRuntime();
let node: ServerNode;
let observation: Observation | undefined;
let seen: Observations;
const sessions: pg.Client[] = [];

async function observe(...prefixes: string[]): Promise<void> {
  seen = new Observations();
  observation = await adminOf(node.kind).observe(node.endpoint, prefixes, seen.saw);
}

describe('the Postgres transaction observer', () => {
  before(async () => {
    node = await testRuntime.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
  });
  afterEach(async () => {
    await observation?.close();
    await Promise.all(sessions.splice(0).map((client) => client.end()));
    await adminOf('postgres').reset(node.endpoint);
  });
  after(() => node.stop());

  /** Opens a session that uses the given process name as its application name. */
  async function session(name: string): Promise<pg.Client> {
    const client = new pg.Client({ ...node.endpoint, application_name: name });
    client.on('error', () => {});
    await client.connect();
    sessions.push(client);
    return client;
  }

  async function fill(): Promise<void> {
    await adminOf('postgres').fill?.(
      node.endpoint,
      `CREATE TABLE accounts (id text PRIMARY KEY, balance int NOT NULL);
       CREATE TABLE steps (saga text, step int, did text, PRIMARY KEY (saga, step));
       INSERT INTO accounts VALUES ('alice', 100), ('bob', 50); ${postgresJournal}`,
    );
  }

  const add = (client: pg.Client, id: string, by: number): Promise<unknown> =>
    client.query('UPDATE accounts SET balance = balance + $2 WHERE id = $1', [id, by]);
  const balance = ({ value }: ObservedState): number => JSON.parse(value ?? '{}').balance;

  it('reports every change between snapshots, with its client and transaction', async () => {
    await fill();
    await observe('accounts', 'steps');
    assert.deepEqual(
      seen.all.splice(0).map(({ key, cause }) => `${key} ${cause}`),
      ['accounts/alice seen', 'accounts/bob seen'],
    );
    const accounts = await session('accounts');
    await accounts.query('BEGIN');
    await add(accounts, 'alice', -30);
    await accounts.query(`INSERT INTO steps VALUES ('s-1', 1, 'take')`);
    await accounts.query('COMMIT');
    await add(accounts, 'alice', 30);
    await accounts.query('BEGIN');
    await add(accounts, 'bob', 1000);
    await accounts.query('ROLLBACK');
    await accounts.query(`DELETE FROM steps`);
    const reported: ObservedState[] = [];
    while (reported.at(-1)?.cause !== 'delete') reported.push(await seen.next(() => true));
    const [take, step, ...others] = reported;
    assert.deepEqual(
      [take?.key, step?.key, ...others.map(({ key, cause }) => `${key} ${cause}`)],
      ['accounts/alice', 'steps/s-1,1', 'accounts/alice update', 'steps/s-1,1 delete'],
    );
    assert.ok(take?.transaction);
    assert.equal(take.transaction, step?.transaction);
    assert.deepEqual(
      reported.map(({ by }) => by),
      Array(4).fill('accounts'),
    );
    // Change a row's primary key.
    await accounts.query(`UPDATE accounts SET id = 'carol' WHERE id = 'bob'`);
    const left = await seen.next(() => true);
    assert.deepEqual([left.key, left.value, left.cause], ['accounts/bob', null, 'delete']);
    assert.equal((await seen.next(() => true)).key, 'accounts/carol');
    await observation?.close();
    await observe('accounts', 'steps');
    const ids = new Set(seen.all.map(({ cause }) => cause));
    assert.deepEqual([[...ids], seen.all.map(balance)], [['seen'], [100, 50]]);
  });

  it('repeats unchanged rows, and notices a commit that is older than the latest transaction', async () => {
    await fill();
    await observe('accounts');
    const balances = async (): Promise<number[]> => {
      seen.all.length = 0;
      await observation?.refresh();
      return seen.all.filter(({ cause }) => cause === 'seen').map(balance);
    };
    const older = await session('accounts');
    await older.query('BEGIN');
    await add(older, 'alice', 1);
    await add(await session('orders'), 'bob', 1);
    assert.deepEqual(await balances(), [100, 51]);
    assert.deepEqual(await balances(), [100, 51]);
    await older.query('COMMIT');
    assert.deepEqual(await balances(), [101, 51]);
  });

  it('tracks two prepared transactions when no transaction finishes between them', async () => {
    await fill();
    await observe('prepared/');
    const accounts = await session('accounts');
    for (const id of ['alice', 'bob']) {
      await accounts.query('BEGIN');
      await add(accounts, id, 1);
      await accounts.query(`PREPARE TRANSACTION '${id}'`);
    }
    await observation?.refresh();
    const { transaction } = await seen.next(({ key }) => key === 'prepared/bob');
    const { rows } = await accounts.query(`SELECT transaction FROM pg_prepared_xacts WHERE gid = 'bob'`);
    assert.deepEqual([{ transaction }], rows);
  });

  it('reports each change once, in order for each row, and before the next snapshot', async () => {
    await fill();
    await observe('accounts');
    seen.all.length = 0;
    const accounts = await session('accounts');
    const orders = await session('orders');
    await add(accounts, 'alice', -30);
    await add(orders, 'alice', 5);
    await observation?.refresh();
    await add(accounts, 'alice', 30);
    await observation?.refresh();
    const reported = seen.all.filter(({ key }) => key === 'accounts/alice');
    assert.deepEqual(
      reported.map((one) => [one.cause, balance(one), one.by]),
      [
        ['update', 70, 'accounts'],
        ['update', 75, 'orders'],
        ['seen', 75, undefined],
        ['update', 105, 'accounts'],
        ['seen', 105, undefined],
      ],
    );
    const numbers = reported.flatMap(({ transaction }) => transaction ?? []);
    assert.equal(new Set(numbers).size, 3);
  });

  it('does not skip a change that was made early and committed late', async () => {
    await fill();
    await observe('accounts', 'prepared/');
    seen.all.length = 0;
    const [early, late] = [await session('accounts'), await session('orders')];
    await early.query('BEGIN');
    await add(early, 'alice', -30);
    await early.query(`PREPARE TRANSACTION 't-1'`);
    const prepared = await seen.next(({ key }) => key === 'prepared/t-1');
    assert.equal(prepared.value, '{"gid":"t-1"}');
    await add(late, 'bob', 1);
    assert.equal((await seen.next(({ cause }) => cause === 'update')).key, 'accounts/bob');
    await late.query(`COMMIT PREPARED 't-1'`);
    const taken = await seen.next(({ key }) => key === 'accounts/alice');
    assert.deepEqual([taken.cause, balance(taken), taken.by], ['update', 70, 'accounts']);
    assert.equal(taken.transaction, prepared.transaction);
    assert.ok((taken.age ?? 0) > (prepared.age ?? 0) && (prepared.age ?? 0) > 0, `${taken.age}, ${prepared.age}`);
  });

  it('reports concurrent changes once each, grouped by transaction and in order for each row', async () => {
    await fill();
    await observe('accounts', 'steps');
    seen.all.length = 0;
    const worker = async (i: number): Promise<void> => {
      const client = await session(`worker-${i}`);
      for (let n = 0; n < 25; n++) {
        await client.query('BEGIN');
        // Insert before waiting for the contended row, so that the transactions' journal entries interleave.
        await client.query(`INSERT INTO steps VALUES ('${i}', ${n}, 'take')`);
        await add(client, 'alice', 1);
        if ((i + n) % 2) await add(client, 'bob', -1);
        if ((i + n) % 3 === 0) {
          await client.query(`PREPARE TRANSACTION 't-${i}-${n}'`);
          await client.query(`COMMIT PREPARED 't-${i}-${n}'`);
        } else {
          await client.query(n % 5 === 0 ? 'ROLLBACK' : 'COMMIT');
        }
        if (n % 10 === 0) await observation?.refresh();
      }
    };
    await Promise.all(Array.from({ length: 6 }, (_, i) => worker(i)));
    await observation?.refresh();
    const reported = seen.all.filter(({ cause }) => cause !== 'seen');
    const { rows } = await (await session('reader')).query<{ key: string; value: string; xid: string }>(
      'SELECT key, after::text AS value, xid::text FROM distributed_lab.journal ORDER BY seq',
    );
    assert.ok(rows.length > 100, `${rows.length} changes`);
    for (const id of ['accounts/alice', 'accounts/bob']) {
      assert.deepEqual(
        reported.filter(({ key }) => key === id).map(({ value, transaction }) => [value, transaction]),
        rows.filter(({ key }) => key === id).map(({ value, xid }) => [value, xid]),
      );
    }
    const inOrder = reported.map(({ transaction }) => transaction);
    const begins = inOrder.filter((number, i) => number !== inOrder[i - 1]);
    assert.equal(begins.length, new Set(begins).size, 'the changes of one transaction should be reported together');
    // A snapshot must never include a change that has not been reported yet.
    let last = '';
    for (const one of seen.all.filter(({ key }) => key === 'accounts/alice')) {
      if (one.cause === 'seen') assert.equal(one.value, last || one.value);
      last = one.value ?? '';
    }
  });

  it('reads the outcome of a prepared transaction from the server', async () => {
    await fill();
    const accounts = await session('accounts');
    const prepare = async (gid: string, id: string): Promise<void> => {
      await accounts.query('BEGIN');
      await add(accounts, id, 1);
      await accounts.query(`PREPARE TRANSACTION '${gid}'`);
    };
    await prepare('t-1', 'alice');
    await observe('prepared/');
    assert.deepEqual(
      seen.all.splice(0).map(({ key, cause }) => [key, cause]),
      [['prepared/t-1', 'prepared']],
    );
    await accounts.query(`COMMIT PREPARED 't-1'`);
    const committed = await seen.next(({ key }) => key === 'prepared/t-1');
    assert.deepEqual([committed.value, committed.cause], [null, 'committed']);
    await prepare('t-2', 'bob');
    await seen.next(({ value }) => value !== null);
    await observation?.refresh();
    assert.equal((await seen.next(({ key }) => key === 'prepared/t-2')).cause, 'seen');
    await accounts.query(`ROLLBACK PREPARED 't-2'`);
    assert.equal((await seen.next(({ value }) => value === null)).cause, 'aborted');
  });

  it('reports row and table lock waits, with the blocking session or prepared transaction', async () => {
    await fill();
    await observe('waiting/');
    const [coordinator, accounts, orders] = [
      await session('coordinator'),
      await session('accounts'),
      await session('orders'),
    ];
    await coordinator.query('BEGIN');
    await add(coordinator, 'alice', -30);
    await coordinator.query(`PREPARE TRANSACTION 't-1'`);
    await coordinator.query('BEGIN');
    await add(coordinator, 'bob', 30);
    const first = add(accounts, 'alice', 1);
    const waits = ({ value }: ObservedState): Record<string, unknown>[] =>
      JSON.parse(value ?? '[]').map(({ pid: _, statement: __, ...wait }: Record<string, unknown>) => wait);
    const waiting = await seen.next(({ key }) => key === 'waiting/accounts');
    assert.deepEqual(waits(waiting), [{ for: 'accounts/alice', blockedBy: [{ prepared: 't-1' }] }]);
    assert.equal(waiting.whose, 'accounts');
    const pidOf = (one: ObservedState): number => JSON.parse(one.value ?? '[]')[0].pid;
    const second = add(orders, 'alice', 1);
    const behind = await seen.next(({ key }) => key === 'waiting/orders');
    assert.deepEqual(waits(behind), [
      { for: 'accounts/alice', blockedBy: [{ pid: pidOf(waiting), name: 'accounts' }] },
    ]);
    assert.ok((behind.age ?? 0) > 0 && (behind.age ?? 0) < 5e9, `${behind.age}`);
    await coordinator.query('COMMIT; BEGIN; LOCK TABLE steps');
    await coordinator.query(`COMMIT`);
    await coordinator.query(`ROLLBACK PREPARED 't-1'`);
    await Promise.all([first, second]);
    const gone = await seen.next(({ key, value }) => key === 'waiting/orders' && value === null);
    assert.equal(gone.cause, 'over');
    await coordinator.query('BEGIN; LOCK TABLE steps');
    const third = orders.query(`INSERT INTO steps VALUES ('s-1', 1, 'take')`);
    const blocked = await seen.next(({ key, value }) => key === 'waiting/orders' && value !== null);
    assert.equal(waits(blocked)[0]?.for, 'steps');
    assert.deepEqual(
      (waits(blocked)[0]?.blockedBy as { name: string }[] | undefined)?.map(({ name }) => name),
      ['coordinator'],
    );
    await coordinator.query(`INSERT INTO steps VALUES ('s-2', 1, 'take'); COMMIT`);
    await third;
    // Another transaction is inserting the same key. The row is not visible yet, so only the table is reported.
    await coordinator.query(`BEGIN; INSERT INTO steps VALUES ('s-3', 1, 'take')`);
    const fourth = orders.query(`INSERT INTO steps VALUES ('s-3', 1, 'take') ON CONFLICT DO NOTHING`);
    const insertWait = await seen.next(({ key, value }) => key === 'waiting/orders' && value !== null);
    assert.equal(waits(insertWait)[0]?.for, 'steps');
    await coordinator.query('COMMIT');
    await fourth;
  });

  it('does not poll when no observed key requires it', async () => {
    await adminOf('postgres').fill?.(node.endpoint, 'CREATE TABLE accounts (id text PRIMARY KEY, balance int)');
    await observe('accounts');
    const idle = await session('idle');
    const lastQueryTime = async (): Promise<unknown> => {
      const { rows } = await idle.query(
        `SELECT max(query_start) AS last FROM pg_stat_activity WHERE application_name LIKE 'distributed%'`,
      );
      return rows[0].last?.getTime();
    };
    const before = await lastQueryTime();
    await new Promise((resolve) => setTimeout(resolve, 350));
    assert.equal(await lastQueryTime(), before);
  });

  it('continues after a frozen server resumes, and closes cleanly after the server is killed', async () => {
    await fill();
    await observe('accounts', 'prepared/');
    await node.pause();
    await new Promise((resolve) => setTimeout(resolve, 300));
    await node.resume();
    const accounts = await session('accounts');
    await add(accounts, 'alice', -30);
    await seen.next(({ cause }) => cause === 'update');
    await node.kill();
    await assert.rejects(async () => observation?.refresh());
    await observation?.close();
    await node.restart();
  });
});

describe('the Redis stream observer', () => {
  before(async () => {
    node = await testRuntime.runtime.start(uniqueId('redis'), 'redis', startOptions());
  });
  afterEach(async () => {
    await observation?.close();
    await adminOf('redis').reset(node.endpoint);
  });
  after(() => node.stop());

  const groupOf = ({ value }: ObservedState): { pending: unknown[]; consumers: string[] } =>
    JSON.parse(value ?? '{}').groups[0];

  it('reports each entry, and when a consumer group reads, claims and acknowledges it', async () => {
    await observe('messages');
    await redis(node.endpoint, async (client) => {
      await client.xgroup('CREATE', 'messages', 'stock', '0', 'MKSTREAM');
      const first = await client.xadd('messages', '*', 'id', 'm-1', 'amount', '30');
      const entry = await seen.next(({ key }) => key.startsWith('messages/'));
      assert.deepEqual(entry, {
        key: `messages/${first}`,
        value: '{"id":"m-1","amount":"30"}',
        left: null,
        cause: 'xadd',
      });
      const added = await seen.next(({ key }) => key === 'messages');
      assert.deepEqual(JSON.parse(added.value ?? ''), {
        length: 1,
        last: first,
        groups: [{ name: 'stock', delivered: '0-0', consumers: [], pending: [] }],
      });
      await client.xreadgroup('GROUP', 'stock', 'one', 'STREAMS', 'messages', '>');
      const taken = await seen.next((one) => one.key === 'messages' && groupOf(one).pending.length > 0);
      assert.deepEqual(groupOf(taken).pending, [{ id: first, consumer: 'one', deliveries: 1 }]);
      // Redis sends no notification when an existing consumer claims or acknowledges a message, so the observer must
      // detect these changes by polling.
      await client.xclaim('messages', 'stock', 'one', 0, first as string);
      await seen.next(({ value }) => value?.includes('"deliveries":2') ?? false);
      await client.xack('messages', 'stock', first as string);
      await seen.next((one) => one.key === 'messages' && groupOf(one).pending.length === 0);
      await client.xdel('messages', first as string);
      const gone = await seen.next(({ key }) => key === `messages/${first}`);
      assert.deepEqual([gone.value, gone.cause], [null, 'xdel']);
      assert.equal(JSON.parse((await seen.next(({ key }) => key === 'messages')).value ?? '').length, 0);
    });
  });

  it('reports all entries on refresh(), and reports their removal when the stream is deleted', async () => {
    await redis(node.endpoint, async (client) => {
      await client.xadd('messages', '1-1', 'id', 'm-1');
      await client.xadd('messages', '1-2', 'id', 'm-2');
      await client.xadd('other', '1-1', 'id', 'x');
      await observe('messages');
      const keys = ['messages/1-1', 'messages/1-2', 'messages'];
      assert.deepEqual(
        seen.all.map(({ key, cause }) => [key, cause]),
        keys.map((key) => [key, 'seen']),
      );
      await observation?.refresh();
      assert.equal(seen.all.splice(0).length, 6);
      await client.del('messages');
      await seen.next(({ key, value }) => key === 'messages/1-2' && value === null);
      assert.deepEqual(await seen.next(() => true), { key: 'messages', value: null, left: null, cause: 'del' });
    });
  });
});
