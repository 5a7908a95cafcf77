/** Tests how the single-database Postgres patterns handle each failure condition. */
import assert from 'node:assert/strict';
import { writeFenced } from '../../../../src/patterns/fenced-write.ts';
import { IdempotencyKeys } from '../../../../src/patterns/idempotency-key.ts';
import { databaseOfClient, databaseOfPool, type Session } from '../../../../src/patterns/postgres.ts';
import { runStatement, runStep, StepRefused } from '../../../../src/patterns/saga-step.ts';
import { TccParticipant } from '../../../../src/patterns/tcc-participant.ts';
import { isFullSuite } from '../../../support/full-suite.ts';
import { effect } from '../control-connections.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { commitOutcomes, LostCommit } from './support/lost-commit.ts';
import { type PgBouncer, startPgBouncer } from './support/pgbouncer.ts';
import { SqlFixture } from './support/sql-fixture.ts';
import { assertNoSessionState, type Handler, operations } from './support/sql-operations.ts';
import { thrownValues } from './support/thrown-values.ts';

const handler: Handler = async (session) => session && effect(session, 'applied');

describe('Postgres patterns under failure conditions', () => {
  const sql = new SqlFixture();
  let shared: PgBouncer;
  let rotating: PgBouncer;
  before(async () => {
    shared = await startPgBouncer(sql.endpoint, 1);
    rotating = await startPgBouncer(sql.endpoint);
  });
  after(() => Promise.all([shared?.close(), rotating?.close()]));

  for (const operation of operations) {
    const { run, result, duplicate = result, table = 'effect', applied = `SELECT FROM ${table}` } = operation;
    const timesApplied = async (): Promise<number> => (await sql.database.query(applied)).rowCount;
    const reset = (): Promise<unknown> => sql.clear().then(() => operation.prepare?.(sql.database));

    describe(operation.name, () => {
      beforeEach(reset);

      for (const outcome of commitOutcomes) {
        it(`applies once when a retry overlaps a lost COMMIT that ends in ${outcome}`, async () => {
          const lost = await LostCommit.arm(sql.endpoint, table);
          try {
            const database = databaseOfPool(sql.pool(lost.endpoint));
            await Promise.all([assert.rejects(run(database, handler)), lost.sever()]);
            const retry = run(database, handler);
            await lost.untilBlockedOr(retry);
            await lost.finish(outcome);
            assert.deepEqual(await retry, outcome === 'commit' ? duplicate : result);
            assert.equal(await timesApplied(), 1);
          } finally {
            await lost.close();
          }
        });
      }

      if (!operation.isStatement) {
        it('rolls back and rethrows any value that the handler throws', async () => {
          for (const { name, value, fail } of thrownValues) {
            const failing = run(sql.database, (session) => {
              void handler(session);
              return fail();
            });
            await assert.rejects(failing, (error) => error === value, name);
            assert.equal(await timesApplied(), 0, name);
          }
          assert.deepEqual(await run(sql.database, handler), result);
          assert.equal(await timesApplied(), 1);
        });
      }

      for (const kind of isFullSuite ? ['client', 'pool'] : ['client']) {
        it(`applies once when retried after an abort at any point, on a ${kind}`, async () => {
          const [pool, client] = [sql.pool(), await sql.client()];
          await atEveryAbortPoint(async (point) => {
            await reset();
            const database =
              kind === 'pool'
                ? databaseOfPool(point.pool(pool), point.signal)
                : databaseOfClient(point.client(client), point.signal);
            await run(database, handler).catch((error) => assert.equal(error, point.reason));
            await point.settled();
            await run(kind === 'pool' ? databaseOfPool(pool) : databaseOfClient(client), handler);
            await sql.untilIdle();
            assert.equal(await timesApplied(), 1);
          });
        });
      }

      it('applies once behind PgBouncer and leaves no session state', async () => {
        for (const { endpoint } of [shared, rotating]) {
          await reset();
          const database = databaseOfPool(sql.pool(endpoint));
          const results = await Promise.all([run(database, handler), run(database, handler)]);
          assert.deepEqual(results.sort(), [result, duplicate].sort());
          assert.equal(await timesApplied(), 1);
          await assertNoSessionState(database);
        }
      });
    });
  }

  for (const route of ['directly', 'behind PgBouncer']) {
    it(`idempotency-key: fails a handler that outlasts its lease and lets a second worker finish, ${route}`, async () => {
      const pool = sql.pool(route === 'directly' ? {} : rotating.endpoint);
      const disconnected = new Promise((resolve) =>
        pool.once('connect', (client) => client.once('end', () => resolve(0))),
      );
      const worker = (body: string, lease: number, work: Promise<unknown>): Promise<unknown> => {
        const charge = (session: Session) =>
          Promise.all([effect(session, body), work]).then(() => ({ status: 201, body }));
        return new IdempotencyKeys(databaseOfPool(pool), charge, { lease, wait: 60_000 }).answer('k', null, {
          account: null,
        });
      };
      const second = disconnected.then(() => worker('second', 60_000, Promise.resolve()));
      await assert.rejects(worker('first', 500, second), /idle-in-transaction timeout/);
      assert.deepEqual(await second, { status: 201, body: 'second' });
      assert.deepEqual(await sql.effects(), ['second']);
    });
  }

  it('idempotency-key: returns 400 for a key that Postgres cannot store', async () => {
    const keys = new IdempotencyKeys(sql.database, () => assert.fail('The handler ran.'));
    assert.equal((await keys.answer('a\0b', null, { account: null })).status, 400);
  });

  it("fenced-write: rejects a stale holder's write while the next holder's COMMIT is still running", async () => {
    await sql.database.query("INSERT INTO orders VALUES ('a', 'new', 0)");
    const lost = await LostCommit.arm(sql.endpoint, 'orders');
    try {
      const next = writeFenced(databaseOfPool(sql.pool(lost.endpoint)), 'a', 'paid', 2);
      await Promise.all([assert.rejects(next), lost.sever()]);
      const expired = writeFenced(sql.database, 'a', 'cancelled', 1);
      await lost.untilBlockedOr(expired);
      await lost.finish('commit');
      assert.equal(await expired, false);
    } finally {
      await lost.close();
    }
  });

  it('saga-step: stores a refusal whose message contains a NUL byte', async () => {
    const outcome = await runStep(sql.database, { saga: 'a', step: 0 }, () => Promise.reject(new StepRefused('a\0b')));
    assert.deepEqual(outcome, { state: 'refused', reason: 'a\ufffdb' });
  });

  it('saga-step: returns the stored outcome when a repeated statement violates a constraint', async () => {
    await sql.database.query(
      'CREATE TABLE account (balance int CHECK (balance >= 0)); INSERT INTO account VALUES (30)',
    );
    const charge = (saga: string): Promise<unknown> =>
      runStatement(sql.database, { saga, step: 0 }, 'UPDATE account SET balance = balance - 30', [], 'no account');
    assert.deepEqual([await charge('a'), await charge('a')], [{ state: 'done' }, { state: 'done' }]);
    await assert.rejects(charge('b'), { code: '23514' });
  });

  describe('tcc-participant', () => {
    const resource = {
      name: 'stock',
      confirm(session: Session): Promise<void> {
        return effect(session, `${this.name} confirmed`);
      },
      cancel(session: Session): Promise<void> {
        return effect(session, `${this.name} cancelled`);
      },
    };

    for (const [end, state] of [
      ['confirm', 'confirmed'],
      ['cancel', 'cancelled'],
    ] as const) {
      it(`calls ${end} as a method of the resource, even for a branch without a request`, async () => {
        const participant = new TccParticipant(sql.database, resource);
        await participant.try({ branch: 'a', request: undefined });
        await participant[end]({ branch: 'a' });
        assert.deepEqual(await sql.effects(), [`stock ${state}`]);
      });
    }

    it('makes a confirmation durable before it stops reporting the branch as open', async () => {
      const participant = new TccParticipant(sql.database, { confirm: handler });
      // Run several rounds, because the background WAL writer can hide a missing flush.
      for (const branch of ['shop:a:0', 'shop:b:0', 'shop:c:0']) {
        await participant.try({ branch, request: null });
        await participant.confirm({ branch });
        const { rows } = await sql.database.query<{ lsn: string }>('SELECT pg_current_wal_insert_lsn() AS lsn');
        assert.deepEqual(await participant.open({ coordinator: 'shop', olderThan: 0 }), { branches: [] });
        const flushed = await sql.database.query('SELECT WHERE pg_current_wal_flush_lsn() >= $1', [rows[0]?.lsn]);
        assert.equal(flushed.rowCount, 1);
      }
    });
  });
});
