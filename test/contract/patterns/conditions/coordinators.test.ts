/** Tests the patterns that coordinate several participants under each failure condition. */
import assert from 'node:assert/strict';
import { databaseOfClient, databaseOfPool } from '../../../../src/patterns/postgres.ts';
import { type Call, nextLeaseEnd, resumeSagas, runSaga, type SagaStep } from '../../../../src/patterns/saga.ts';
import { type Branch, TransactionAborted } from '../../../../src/patterns/two-phase-commit.ts';
import { TestDatabase } from '../../../support/patterns/databases.ts';
import { effect } from '../control-connections.ts';
import { atEveryAbortPoint } from './support/abort-points.ts';
import { coordinators, sagaServices, sagaSteps, twoPhaseCommit } from './support/coordinators.ts';
import { commitOutcomes, LostCommit } from './support/lost-commit.ts';
import { startPgBouncer } from './support/pgbouncer.ts';
import { SqlFixture } from './support/sql-fixture.ts';
import { assertNoSessionState } from './support/sql-operations.ts';
import { thrownValues } from './support/thrown-values.ts';
import { until } from './support/until.ts';

describe('coordinators under failure conditions', () => {
  const sql = new SqlFixture();

  for (const { name, commits, unfinished, run, recover } of coordinators) {
    /** @param reported the outcome that the caller received, or undefined if an error left the outcome unknown */
    async function assertAtomic(reported: boolean | undefined): Promise<void> {
      assert.equal((await sql.database.query(unfinished)).rowCount, 0);
      const effects = await sql.effects();
      assert.deepEqual(effects, (reported ?? effects.length > 0) ? ['a', 'b'] : []);
    }

    describe(name, () => {
      for (const [table, nth] of commits) {
        for (const outcome of commitOutcomes) {
          it(`stays atomic when recovery overlaps lost COMMIT ${nth} on ${table}, which ends in ${outcome}`, async () => {
            const lost = await LostCommit.arm(sql.endpoint, table, nth);
            try {
              const running = run(databaseOfPool(sql.pool(lost.endpoint))).catch(() => undefined);
              await lost.sever();
              await lost.untilBlockedOr(running);
              const recovery = recover(sql.database);
              await lost.untilBlockedOr(recovery);
              await lost.finish(outcome);
              await Promise.all([running, recovery]);
              await sql.untilIdle();
              await recover(sql.database);
              await assertAtomic(await running);
            } finally {
              await lost.close();
            }
          });
        }
      }

      it('stays atomic when a second worker takes over slow work', async () => {
        const reported = await run(sql.database, async () => {
          await until('there is work to take over', async () => (await sql.database.query(unfinished)).rowCount);
          await recover(sql.database);
        });
        // Recovery resumes a saga. Two-phase commit and TCC presume that an undecided transaction has failed.
        assert.equal(reported, name === 'saga');
        await assertAtomic(reported);
      });

      it("undoes the other participant's change when a participant throws any value", async () => {
        for (const thrown of thrownValues) {
          await sql.clear();
          assert.equal(await run(sql.database, thrown.fail), false, thrown.name);
          await assertAtomic(false);
        }
      });

      for (const path of ['commit', 'rollback', 'recovery']) {
        it(`stays atomic after an abort at any point of a ${path}`, async () => {
          const client = await sql.client();
          await atEveryAbortPoint(async (point) => {
            await sql.clear();
            const database = databaseOfClient(point.client(client), point.signal);
            let reported: boolean | undefined;
            if (path === 'recovery') {
              await abandon();
              await recover(database).catch((error) => assert.equal(error, point.reason));
            } else {
              const beforeB = path === 'rollback' ? () => Promise.reject(new Error('declined')) : undefined;
              reported = await run(database, beforeB).catch(() => undefined);
              if (!point.signal.aborted) assert.equal(reported, path === 'commit');
            }
            await point.settled();
            await sql.untilIdle();
            await recover(sql.database);
            await assertAtomic(reported);
          });

          /** Starts a transaction and aborts the coordinator before it requests the second change. */
          async function abandon(): Promise<void> {
            const stop = new AbortController();
            await run(databaseOfClient(client, stop.signal), async () => {
              await until('work has begun', async () => (await sql.database.query(unfinished)).rowCount);
              stop.abort();
            }).catch((error) => assert.equal(error, stop.signal.reason));
            await databaseOfClient(client).query('SELECT 1');
          }
        });
      }

      it('commits and rolls back behind PgBouncer, and leaves no session state', async () => {
        for (const poolSize of [1, 4]) {
          const pgBouncer = await startPgBouncer(sql.endpoint, poolSize);
          try {
            const database = databaseOfPool(sql.pool(pgBouncer.endpoint));
            for (const commits of [true, false]) {
              await sql.clear();
              assert.equal(await run(database, async () => assert.ok(commits)), commits);
              await recover(database);
              await assertAtomic(commits);
              await assertNoSessionState(database);
            }
          } finally {
            await pgBouncer.close();
          }
        }
      });
    });
  }

  describe('saga progress', () => {
    const final: SagaStep = { service: 'c', operation: 'do' };
    const expireLease = (): Promise<unknown> => sql.database.query('UPDATE saga SET claimed_until = now()');
    const withoutStepA: Call = (service, operation, request) =>
      service === 'a' && operation === 'do'
        ? Promise.reject(new Error('unavailable'))
        : sagaServices(sql.database)(service, operation, request);

    for (const ending of ['finishes', 'is parked']) {
      it(`${ending} although every call outlasts the lease and another worker is waiting`, async () => {
        const log = sql.database;
        let calls = 0;
        const call: Call = async (...request) => {
          calls += 1;
          // Simulate a call that takes five times the lease duration. Meanwhile, another worker looks for sagas with
          // expired leases.
          await log.query("UPDATE saga SET claimed_until = claimed_until - interval '5 minutes'");
          if (calls < 20) await resumeSagas(orchestrator);
          if (ending === 'is parked') throw new Error('unavailable');
          return sagaServices(log)(...request);
        };
        const orchestrator = { log, call, lease: 60_000, parkAfter: 2, backoff: 1 };
        const { state, parked } = await runSaga(orchestrator, 'order-1', [final], {});
        assert.ok(calls < 20, 'The workers kept taking the saga from each other.');
        assert.equal(parked ?? state, ending === 'finishes' ? 'done' : 'c do: unavailable');
      });
    }

    it('keeps its lease during a retry pause that is longer than the lease', async () => {
      const log = sql.database;
      const call: Call = () => Promise.reject(new Error('unavailable'));
      await log.transaction(async (session) => {
        // now() is constant within a transaction, so the remaining lease is exactly what was granted.
        await runSaga({ log: session, call, lease: 1, backoff: 40, parkAfter: 2 }, 'order-1', [final], {});
        await session.query('UPDATE saga SET parked = NULL');
        assert.ok(Number(await nextLeaseEnd(session)) >= 20);
      });
    });

    for (const [takeover, effects] of [
      ['b', []],
      ['c', ['a', 'b', 'c']],
    ] as const) {
      it(`never combines compensation with an irreversible step when taken over after step ${takeover}`, async () => {
        const log = sql.database;
        const call: Call = async (service, ...rest) => {
          const outcome = await sagaServices(log)(service, ...rest);
          if (service === takeover) await expireLease().then(() => resumeSagas({ log, call: withoutStepA, tries: 1 }));
          return outcome;
        };
        const { state } = await runSaga({ log, call }, 'order-1', [...sagaSteps, final], {});
        assert.deepEqual(await sql.effects(), effects);
        assert.equal(state, effects.length > 0 ? 'done' : 'compensated');
      });
    }

    it('waits for the disk before reporting success, unless a pivot has made the outcome final', async () => {
      for (const pivot of [false, true]) {
        await sql.database.transaction(async (log) => {
          const steps = [{ ...final, compensation: pivot ? 'prevent' : 'undo', pivot }];
          await runSaga({ log, call: sagaServices(sql.database) }, `order-${pivot}`, steps, {});
          assert.deepEqual((await log.query('SHOW synchronous_commit')).rows, [
            { synchronous_commit: pivot ? 'off' : 'on' },
          ]);
        });
      }
    });

    it('parks a refused saga whose earlier step cannot be undone', async () => {
      const call: Call = async (service) =>
        service === 'a' ? { state: 'done' } : { state: 'refused', reason: 'a\0b' };
      assert.deepEqual(await runSaga({ log: sql.database, call }, 'order-1', sagaSteps, {}), {
        state: 'compensating',
        reason: 'b do: a\ufffdb',
        parked: 'a undo: it did not undo its step',
      });
    });

    it('parks a saga when its compensation throws any value', async () => {
      for (const { name, fail } of thrownValues) {
        const { parked } = await runSaga(
          { log: sql.database, call: fail, tries: 1, parkAfter: 1 },
          name,
          sagaSteps,
          {},
        );
        assert.match(String(parked), /^b undo: /, name);
      }
    });
  });

  describe('a two-phase commit branch', () => {
    const a: Branch = (session) => effect(session, 'a');
    const branches: Readonly<Record<string, Branch>> = {
      'continues after it has thrown': (session) =>
        Promise.all([effect(session, 'b').then(() => effect(session, 'late')), Promise.reject(new Error('declined'))]),
      'does not await a statement that fails': async (session) => void session.query('SELECT 1/0').catch(() => {}),
    };
    for (const [name, b] of Object.entries(branches)) {
      it(`commits nothing when it ${name}`, async () => {
        // `TestDatabase` does not guard against misuse of a session, so the pattern itself must prevent the commit.
        const database = new TestDatabase(sql.endpoint);
        try {
          await assert.rejects(twoPhaseCommit(database).transact({ a, b }), TransactionAborted);
          await sql.untilIdle();
          assert.deepEqual(await sql.effects(), []);
        } finally {
          await database.close();
        }
      });
    }

    it('commits nothing when it rolls back its own transaction', async () => {
      const b: Branch = (session) => session.query('ROLLBACK');
      await assert.rejects(twoPhaseCommit(sql.database).transact({ a, b }), TransactionAborted);
      assert.deepEqual(await sql.effects(), []);
    });
  });
});
