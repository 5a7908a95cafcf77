/**
 * A common interface to the saga, TCC and two-phase commit coordinators. Each coordinator runs a transaction with two
 * changes, `a` and `b`, and must apply either both changes or neither.
 */
import type { Database, Session } from '../../../../../src/patterns/postgres.ts';
import { type Call, resumeSagas, runSaga, type SagaStep } from '../../../../../src/patterns/saga.ts';
import { compensateStep, runStep, type StepId } from '../../../../../src/patterns/saga-step.ts';
import { TccCancelled, TccCoordinator } from '../../../../../src/patterns/tcc-coordinator.ts';
import { TccParticipant } from '../../../../../src/patterns/tcc-participant.ts';
import { TransactionAborted, TwoPhaseCommit } from '../../../../../src/patterns/two-phase-commit.ts';
import { effect } from '../../control-connections.ts';

export interface Coordinator {
  readonly name: string;
  /** The commits to interrupt. An entry `[table, nth]` selects the nth transaction that changes `table`. */
  readonly commits: readonly (readonly [table: string, nth: number])[];
  /** A SQL query that returns one row for each item that the coordinator has not finished. */
  readonly unfinished: string;
  /**
   * Runs a transaction that makes both changes.
   * @param beforeB runs before the change `b` is requested
   * @returns whether the coordinator reported a commit, or undefined if another worker is still running the transaction
   */
  run(database: Database, beforeB?: () => Promise<unknown>): Promise<boolean | undefined>;
  /** Runs a second worker, which takes over the transaction without waiting for the original worker. */
  recover(database: Database): Promise<unknown>;
}

const services = ['a', 'b'];
const nothing = async (): Promise<void> => {};

export const sagaSteps: readonly SagaStep[] = services.map((service) => ({
  service,
  operation: 'do',
  compensation: 'undo',
}));

/**
 * Creates the saga's services. Each service's step inserts a row with the service name into the `effect` table. The
 * compensation deletes that row.
 */
export function sagaServices(database: Database): Call {
  return (service, operation, request) => {
    const id = request as unknown as StepId;
    const undo = (session: Session): Promise<void> =>
      session.query('DELETE FROM effect WHERE what = $1', [service]).then(nothing);
    if (operation === 'do') return runStep(database, id, (session) => effect(session, service));
    return compensateStep(database, id, operation === 'undo' ? undo : undefined);
  };
}

function intercept(call: Call, intercepted: string, beforeB: () => Promise<unknown> = nothing): Call {
  return (service, operation, request) =>
    (service === 'b' && operation === intercepted ? beforeB() : nothing()).then(() =>
      call(service, operation, request),
    );
}

function tcc(database: Database, beforeB?: () => Promise<unknown>): TccCoordinator {
  const participant = new TccParticipant<string>(database, { confirm: effect });
  const call: Call = (_, operation, request) => participant[operation as 'try'](request as never);
  return new TccCoordinator('shop', services, database, intercept(call, 'try', beforeB), { retry: 1, attempts: 2 });
}

export function twoPhaseCommit(database: Pick<Database, 'query' | 'session'>): TwoPhaseCommit {
  return new TwoPhaseCommit('shop', { a: database, b: database }, database);
}

function hasCommitted(transaction: Promise<unknown>): Promise<boolean> {
  return transaction.then(
    () => true,
    (error) => (error instanceof TccCancelled || error instanceof TransactionAborted ? false : Promise.reject(error)),
  );
}

export const coordinators: readonly Coordinator[] = [
  {
    name: 'saga',
    commits: [
      ['saga', 1],
      ['saga_step', 2],
      ['saga', 2],
    ],
    unfinished: "SELECT FROM saga WHERE state IN ('running', 'compensating')",
    async run(log, beforeB) {
      const call = intercept(sagaServices(log), 'do', beforeB);
      const { state } = await runSaga({ log, call, tries: 1, backoff: 1 }, 'order-1', sagaSteps, {});
      return state === 'running' ? undefined : state === 'done';
    },
    async recover(log) {
      await log.query('UPDATE saga SET claimed_until = now()');
      await resumeSagas({ log, call: sagaServices(log) });
    },
  },
  {
    name: 'tcc-coordinator',
    commits: [
      ['tcc_fence', 2],
      ['tcc_decisions', 1],
      ['effect', 2],
    ],
    unfinished: "SELECT FROM tcc_fence WHERE state = 'tried'",
    run: (database, beforeB) =>
      hasCommitted(tcc(database, beforeB).run(services.map((service) => ({ service, request: service })))),
    recover: (database) => tcc(database).recover(),
  },
  {
    name: 'two-phase-commit',
    commits: [
      ['effect', 2],
      ['decisions', 1],
    ],
    unfinished: 'SELECT FROM pg_prepared_xacts',
    run: (database, beforeB = nothing) =>
      hasCommitted(
        twoPhaseCommit(database).transact({
          a: (session) => effect(session, 'a'),
          b: (session) => beforeB().then(() => effect(session, 'b')),
        }),
      ),
    recover: (database) => twoPhaseCommit(database).recover(),
  },
];
