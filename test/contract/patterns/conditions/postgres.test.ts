/**
 * Tests the `pg` adapters. No statement may run outside its transaction, and no transaction may outlive its session.
 */
import assert from 'node:assert/strict';
import { type Database, databaseOfClient, databaseOfPool, type Session } from '../../../../src/patterns/postgres.ts';
import { effect } from '../control-connections.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { commitOutcomes, LostCommit } from './support/lost-commit.ts';
import { type PgBouncer, startPgBouncer } from './support/pgbouncer.ts';
import { SqlFixture } from './support/sql-fixture.ts';
import { thrownValues } from './support/thrown-values.ts';

const writeBoth = (session: Session): Promise<unknown> => Promise.all([effect(session, 'a'), effect(session, 'b')]);

describe('the Postgres adapters', () => {
  const sql = new SqlFixture();
  let pgBouncer: PgBouncer;
  before(async () => {
    pgBouncer = await startPgBouncer(sql.endpoint, 1);
  });
  after(() => pgBouncer?.close());

  for (const kind of ['pg.Client', 'pg.Pool', 'pg.Pool behind PgBouncer']) {
    describe(kind, () => {
      const newPool = () => sql.pool({ ...(kind === 'pg.Pool' ? {} : pgBouncer.endpoint), max: 1 });
      /** Creates a database adapter. All adapters in a test share one connection. */
      let open: (signal?: AbortSignal) => Database;
      beforeEach(async () => {
        const [pool, client] = [newPool(), kind === 'pg.Client' && (await sql.client())];
        open = (signal) => (client ? databaseOfClient(client, signal) : databaseOfPool(pool, signal));
      });

      async function assertOnlyLaterWriteCommits(): Promise<void> {
        await effect(open(), 'later');
        assert.deepEqual(await sql.effects(), ['later']);
      }

      it('rejects queries from a branch of Promise.all after another branch has thrown', async () => {
        let branch: Promise<unknown> = Promise.resolve();
        const transaction = open().transaction((session) => {
          branch = effect(session, 'a').then(() => effect(session, 'b'));
          return Promise.all([branch, Promise.reject(new Error('declined'))]);
        });
        await assert.rejects(transaction, /declined/);
        await assert.rejects(branch, /session has ended/);
        await assertOnlyLaterWriteCommits();
      });

      it('rejects queries on a session whose callback has returned', async () => {
        for (const method of ['session', 'transaction'] as const) {
          const session = await open()[method](async (session) => session);
          await assert.rejects(effect(session, 'a'), /session has ended/);
        }
      });

      it('rolls back and rethrows any thrown value', async () => {
        for (const { name, value, fail } of thrownValues) {
          const transaction = open().transaction((session) => {
            void writeBoth(session);
            return fail();
          });
          await assert.rejects(transaction, (error) => error === value, name);
        }
        await assertOnlyLaterWriteCommits();
      });

      it('rolls back a transaction that a session leaves open', async () => {
        const begin = (session: Session): Promise<unknown> => session.query('BEGIN').then(() => writeBoth(session));
        await assert.rejects(open().session(begin), /left a transaction open/);
        await assert.rejects(
          open().session((session) => begin(session).then(() => session.query('SELECT 1/0'))),
          /by zero/,
        );
        await open().session((session) => begin(session).then(() => session.query('SELECT 1/0').catch(() => {})));
        await assertOnlyLaterWriteCommits();
      });

      for (const work of ['returns', 'hangs']) {
        it(`rolls back when the signal fires during work that then ${work}`, async () => {
          const caller = new AbortController();
          const transaction = open(caller.signal).transaction(async (session) => {
            await writeBoth(session);
            caller.abort();
            if (work === 'hangs') await new Promise(() => {});
          });
          await assert.rejects(transaction, { name: 'AbortError' });
          await assertOnlyLaterWriteCommits();
        });
      }

      it('does not begin a transaction that was aborted while queued', async () => {
        const caller = new AbortController();
        const first = open().query('SELECT 1');
        const queued = open(caller.signal).transaction(writeBoth);
        caller.abort();
        await assert.rejects(queued, { name: 'AbortError' });
        await first;
        await assertOnlyLaterWriteCommits();
      });

      it("keeps one database's write out of another database's transaction", async () => {
        let write: Promise<void> | undefined;
        const transaction = open().transaction(async (session) => {
          write = effect(open(), 'other');
          await session.query('SELECT 1/0');
        });
        await assert.rejects(transaction, /by zero/);
        await write;
        assert.deepEqual(await sql.effects(), ['other']);
      });

      it('sends nothing but ROLLBACK after an abort at any point, and keeps a later direct write', async () => {
        const [pool, client] = [newPool(), kind === 'pg.Client' && (await sql.client())];
        await atEveryAbortPoint(async (point) => {
          await sql.clear();
          const database = client
            ? databaseOfClient(point.client(client), point.signal)
            : databaseOfPool(point.pool(pool), point.signal);
          await database.transaction(writeBoth).catch((error) => assert.equal(error, point.reason));
          await (client || pool).query("INSERT INTO effect VALUES ('later')");
          await point.settled();
          await sql.untilIdle();
          assert.deepEqual(
            point.sentAfterAbort.filter((command) => command !== 'ROLLBACK'),
            [],
          );
          const { position = 'after COMMIT' } = point;
          const allowed = { 'during COMMIT': /^(a,b,)?later$/, 'after COMMIT': /^a,b,later$/ }[position] ?? /^later$/;
          assert.match((await sql.effects()).join(), allowed);
        });
      });
    });
  }

  for (const outcome of commitOutcomes) {
    it(`reports a lost COMMIT that ends in ${outcome}, and does not repeat it`, async () => {
      const lost = await LostCommit.arm(sql.endpoint, 'effect');
      try {
        const database = databaseOfPool(sql.pool(lost.endpoint));
        await Promise.all([assert.rejects(database.transaction(writeBoth), { code: 'ECONNRESET' }), lost.sever()]);
        await effect(database, 'later');
        await lost.finish(outcome);
        assert.deepEqual(await sql.effects(), outcome === 'commit' ? ['a', 'b', 'later'] : ['later']);
      } finally {
        await lost.close();
      }
    });
  }

  it("does not reuse a client until a ROLLBACK that hit pg's query timeout has been repeated", async () => {
    const [client, blocker] = [await sql.client(), await sql.client()];
    await blocker.query('SELECT pg_advisory_lock(1)');
    let timeout = 0;
    // This client has no getTransactionStatus, like older versions of pg.
    const database = databaseOfClient({
      query: (text, values = []) => client.query({ text, values, ...{ query_timeout: timeout } }),
      on: (event, listener) => client.on(event, listener),
      listenerCount: (event) => client.listenerCount(event),
    });
    const transaction = database.transaction((session) => {
      timeout = 20;
      return session.query('SELECT pg_advisory_xact_lock(1)');
    });
    await assert.rejects(transaction, /timeout/);
    await assert.rejects(effect(database, 'refused'), /timeout/);
    timeout = 0;
    await blocker.query('SELECT pg_advisory_unlock(1)');
    await effect(database, 'later');
    assert.deepEqual(await sql.effects(), ['later']);
  });

  it('rolls back when one query both begins a transaction and fails', async () => {
    const client = await sql.client();
    // Postgres sends the error and the new transaction status as two messages. Delay the status message to simulate its
    // arrival in a later packet.
    const emit = client.connection.emit.bind(client.connection);
    client.connection.emit = (event: string, ...args: unknown[]) =>
      event === 'readyForQuery' ? Boolean(setImmediate(() => emit(event, ...args))) : emit(event, ...args);
    const database = databaseOfClient(client);
    await assert.rejects(
      database.session((session) => session.query('BEGIN; SELECT 1/0; COMMIT')),
      /by zero/,
    );
    await effect(database, 'later');
    assert.deepEqual(await sql.effects(), ['later']);
  });

  it('raises no uncaught exception when the ROLLBACK after an abort fails', async () => {
    const [client, caller] = [await sql.client(), new AbortController()];
    const transaction = databaseOfClient(client, caller.signal).transaction(async () => {
      await client.end();
      caller.abort();
    });
    await assert.rejects(transaction, { name: 'AbortError' });
    await assert.rejects(effect(databaseOfClient(client), 'later'), /closed/);
    assert.deepEqual(await sql.effects(), []);
  });

  it("runs a single query inside the caller's own transaction on a client", async () => {
    const client = await sql.client();
    await client.query('BEGIN');
    await effect(databaseOfClient(client), 'a');
    await client.query('COMMIT');
    assert.deepEqual(await sql.effects(), ['a']);
  });
});
