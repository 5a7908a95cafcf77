/** Tests the database handle that service code receives: sessions, transactions and broken connections. */
import assert from 'node:assert/strict';
import type { Database, Session } from '../../src/common/learner-api/api.ts';
import type { FromClient } from '../../src/common/protocol/client-messages.ts';
import { Tracer } from '../../src/servers/instrumentation/tracer.ts';
import { Link } from '../../src/servers/network/link.ts';
import { connectPostgresDatabase } from '../../src/servers/postgres/connector.ts';
import type { ServerNode } from '../../src/servers/runtimes/runtime.ts';
import { processesRuntime, startOptions, uniqueId } from './support/runtimes.ts';
import { postgres } from './support/server-operations.ts';

describe('a service’s database', function () {
  this.timeout(30_000);
  const testRuntime = processesRuntime();
  let node: ServerNode;
  let link: Link;
  let tracer: Tracer;
  let database: Database;
  let sent: FromClient[] = [];

  before(async () => {
    node = await testRuntime.runtime.start(uniqueId('postgres'), 'postgres', startOptions());
  });
  after(() => testRuntime.close());
  beforeEach(async () => {
    sent = [];
    await postgres(node.endpoint, async (client) => {
      await client.query('DROP TABLE IF EXISTS account');
      await client.query('CREATE TABLE account (id int PRIMARY KEY, balance int CHECK (balance >= 0))');
      await client.query('INSERT INTO account VALUES (1, 100)');
    });
    link = await Link.open('orders>db', () => node.endpoint);
    tracer = new Tracer({ name: 'orders', labs: import.meta.dirname, ordinal: 0 }, (message) => sent.push(message));
    database = await connectPostgresDatabase(
      { kind: 'postgres', ...node.endpoint, host: '127.0.0.1', port: link.port },
      tracer,
      'db',
    );
  });
  afterEach(() => link.close());

  /** Runs `act` as an operation, so that its commands are traced. */
  async function operation(act: () => Promise<unknown>): Promise<void> {
    await tracer.operation({ op: 7, operation: 'act' }, async () => {
      await act();
      return { type: 'ok' };
    });
  }

  /** Returns the traced statements and their outcomes. */
  function tracedStatements(): [statement: string, outcome: string][] {
    const events = sent.flatMap((message) => (message.type === 'event' ? [message.event] : []));
    return events.flatMap((event) => {
      if (event.type !== 'invoke') return [];
      const end = events.find((other) => other.type !== 'invoke' && 'op' in other && other.op === event.op);
      return [[String((event.value as unknown[])[0]), end?.type ?? 'open']];
    });
  }

  const balance = (): Promise<number> =>
    postgres(node.endpoint, async (client) => (await client.query('SELECT balance FROM account')).rows[0].balance);
  const take =
    (amount: number) =>
    ({ query }: Session) =>
      query('UPDATE account SET balance = balance - $1 WHERE id = 1', [amount]);
  const backend = async ({ query }: Session): Promise<number> =>
    (await query<{ pid: number }>('SELECT pg_backend_pid() AS pid')).rows[0]?.pid ?? 0;

  it('commits a transaction and traces each statement', async () => {
    await operation(() => database.transaction(take(30)));
    assert.equal(await balance(), 70);
    assert.deepEqual(tracedStatements(), [
      ['BEGIN', 'ok'],
      ['UPDATE account SET balance = balance - $1 WHERE id = 1', 'ok'],
      ['COMMIT', 'ok'],
    ]);
  });

  it('records the connection and transaction of each statement', async () => {
    await operation(async () => {
      await database.transaction(async (first) => {
        await database.transaction((second) => second.query('SELECT 2'));
        await database.query('SELECT 3');
        await take(30)(first);
      });
      await database.transaction(take(500)).catch(() => {});
    });
    const events = sent.flatMap((one) => (one.type === 'event' && one.event.type !== 'watch' ? [one.event] : []));
    const position = (op: number | undefined): number | string => (op === undefined ? '-' : op % 1_000_000);
    const recorded = [...Map.groupBy(events, ({ op }) => op).values()].map(([invoke, end]) => [
      String(invoke?.value).split(' ')[0],
      ...[invoke?.connection, invoke?.transaction, end?.transaction].map(position),
    ]);
    assert.deepEqual(recorded, [
      ['BEGIN', 0, 0, 0],
      ['BEGIN', 1, 1, 1],
      ['SELECT', 1, 1, 1],
      ['COMMIT', 1, 1, '-'],
      ['SELECT', 1, '-', '-'],
      ['UPDATE', 0, 0, 0],
      ['COMMIT', 0, 0, '-'],
      ['BEGIN', 0, 7, 7],
      ['UPDATE', 0, 7, 7],
      ['ROLLBACK', 0, 7, '-'],
    ]);
    assert.ok(events.every(({ request }) => request === 7));
  });

  it('accepts a multi-statement query and returns the last row result', async () => {
    const change = 'UPDATE account SET balance = 50 RETURNING balance';
    let results: unknown[] = [];
    await operation(async () => {
      results = [
        await database.query('SELECT 1 AS one; SELECT 2 AS two'),
        await database.query(`BEGIN; ${change}; COMMIT`),
      ];
    });
    assert.deepEqual(results, [
      { rows: [{ two: 2 }], rowCount: 1, command: 'SELECT' },
      { rows: [{ balance: 50 }], rowCount: 1, command: 'COMMIT' },
    ]);
    assert.deepEqual(
      tracedStatements().map(([, outcome]) => outcome),
      ['ok', 'ok'],
    );
  });

  it('records a statement as failed if the connection broke before it was sent', async () => {
    await operation(() =>
      database.session(async (one) => {
        const sleeping = one.query('SELECT pg_sleep(10)');
        link.sever();
        await assert.rejects(sleeping);
        await assert.rejects(one.query('SELECT 1'));
      }),
    );
    assert.deepEqual(tracedStatements(), [
      ['SELECT pg_sleep(10)', 'info'],
      ['SELECT 1', 'fail'],
    ]);
  });

  it('rolls back and rethrows when the callback throws', async () => {
    await operation(() =>
      assert.rejects(
        database.transaction(async (session) => {
          await take(30)(session);
          throw new Error('no');
        }),
        /^Error: no$/,
      ),
    );
    assert.equal(await balance(), 100);
    assert.deepEqual(tracedStatements().at(-1), ['ROLLBACK', 'ok']);
  });

  it('refuses a branch of Promise.all that continues after another has thrown', async () => {
    let branch: Promise<unknown> = Promise.resolve();
    const transaction = database.transaction((session) => {
      branch = take(30)(session).then(() => take(5)(session));
      return Promise.all([branch, Promise.reject(new Error('declined'))]);
    });
    await assert.rejects(transaction, /declined/);
    await assert.rejects(branch, /This session has ended/);
    assert.equal(await balance(), 100);
  });

  it('does not report a commit when the server rolled the transaction back', async () => {
    const swallowing = database.transaction(async (session) => {
      await take(30)(session);
      await take(1000)(session).catch(() => {});
    });
    await assert.rejects(swallowing, /was rolled back/);
    assert.equal(await balance(), 100);
  });

  it('gives each concurrent caller its own session', async () => {
    const gate = Promise.withResolvers<void>();
    const both = [1, 2].map(() =>
      database.session(async (session) => {
        const pid = await backend(session);
        await gate.promise;
        return pid;
      }),
    );
    // A third caller must be able to run a query while both sessions are in use.
    await database.query('SELECT 1');
    gate.resolve();
    const [a, b] = await Promise.all(both);
    assert.notEqual(a, b);
  });

  it('queues callers when the pool is exhausted and eventually serves them all', async () => {
    const pids = await Promise.all(Array.from({ length: 30 }, () => database.transaction(backend)));
    assert.equal(pids.length, 30);
    assert.ok(new Set(pids).size <= 8, `${new Set(pids).size} sessions`);
  });

  it('does not reuse a session that was left with an open transaction', async () => {
    const pid = await database.session(async (session) => {
      await session.query('BEGIN');
      await take(30)(session);
      return backend(session);
    });
    assert.notEqual(await database.session(backend), pid);
    assert.equal(await balance(), 100);
  });

  it('rejects queries on a session after its callback has returned', async () => {
    const kept = await database.session(async (session) => session);
    await assert.rejects(kept.query('SELECT 1'), /This session has ended/);
  });

  it('records an unknown outcome and discards the session when the connection breaks', async () => {
    const held = link.held('replies');
    link.hold('replies');
    await operation(async () => {
      const updating = database.query('UPDATE account SET balance = balance - 30 WHERE id = 1');
      await held;
      link.sever();
      link.flow('replies');
      await assert.rejects(updating);
      // This query gets a new session, and the UPDATE is not resent.
      await database.query('SELECT 1');
    });
    assert.equal(await balance(), 70);
    assert.deepEqual(tracedStatements(), [
      ['UPDATE account SET balance = balance - 30 WHERE id = 1', 'info'],
      ['SELECT 1', 'ok'],
    ]);
  });

  it('does not reuse an idle session whose connection has broken', async () => {
    await Promise.all([database.session(backend), database.session(backend)]);
    link.sever();
    // A round trip on another connection gives the pool time to detect the resets.
    await balance();
    await database.query('SELECT 1');
  });

  it('sets application_name to the name of its process', async () => {
    const { rows } = await database.query<{ name: string }>(`SELECT current_setting('application_name') AS name`);
    assert.deepEqual(rows, [{ name: 'orders' }]);
  });
});
