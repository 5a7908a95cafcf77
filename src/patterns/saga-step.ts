/**
 * The participant side of a saga, which makes a service's steps and compensations idempotent. Each step or compensation
 * records its outcome in the same transaction as its changes. The orchestrator is in `saga.ts`.
 *
 * Sources:
 * - Hector Garcia-Molina and Kenneth Salem, "Sagas" (SIGMOD 1987)
 * - Blocking a step that arrives after its compensation: DTM's "sub-transaction barrier",
 *   https://github.com/dtm-labs/dtm
 * - Semantic locks: Chris Richardson, "Microservices Patterns", chapter 4, based on Lars Frank and Torben Zahle,
 *   "Semantic ACID properties in multidatabases" (1998)
 *
 * Guarantees: a step has a single recorded outcome, no matter how often or in which order the step and its compensation
 * are requested. Neither operation takes effect more than once. PgBouncer's transaction mode is supported.
 *
 * Requirements: transactions must use READ COMMITTED, the default. Rows in `saga_step` must be kept for as long as a
 * request can still arrive.
 *
 * Limits: the compensation itself must be correct. It should apply the inverse change to the current row, such as
 * adding 30 back to a balance. Restoring an old value would overwrite other transactions' changes.
 */

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The service's own database. */
export interface Database extends Session {
  /** Runs `work` in a transaction, committing if it resolves and rolling back if it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** The saga ID and step index that `runSaga` sends with each request. */
export interface StepId {
  readonly saga: string;
  readonly step: number;
}

/** The recorded outcome of a saga step. It is final, except that a completed step can still be compensated. */
export type StepOutcome =
  | { readonly state: 'done' }
  | { readonly state: 'refused'; readonly reason: string }
  | { readonly state: 'compensated' };

/** SQL that creates a participant's tables for step outcomes and semantic locks. */
export const sagaStepSchema = `
CREATE TABLE IF NOT EXISTS saga_step (
  saga text NOT NULL,
  step int NOT NULL,
  state text NOT NULL CHECK (state IN ('done', 'refused', 'compensated')),
  reason text,
  PRIMARY KEY (saga, step)
);
CREATE TABLE IF NOT EXISTS saga_lock (
  key text PRIMARY KEY,
  saga text NOT NULL
);`;

/** The error that a step throws to reject a request. The step is rolled back and the saga starts compensating. */
export class StepRefused extends Error {}

/**
 * The error thrown when another saga holds a semantic lock. The orchestrator treats this error like any other, and
 * retries the step until the retry limit is reached.
 */
export class SemanticallyLocked extends Error {
  constructor(key: string) {
    super(`${key} is locked by another saga.`);
  }
}

/**
 * Runs a saga step once and records its outcome. A duplicate request gets the recorded outcome. If the original request
 * is still running, the duplicate waits for it to finish.
 * @param work makes the step's changes, or throws {@link StepRefused} to reject the request.
 * @returns the step's outcome, which is 'compensated' if the step arrives after its compensation.
 * @throws a database error, or any other error from `work`. The outcome is then unknown, and the step is safe to retry.
 */
export async function runStep(
  database: Database,
  id: StepId,
  work: (session: Session) => Promise<void>,
): Promise<StepOutcome> {
  try {
    return await database.transaction(async (session) => {
      // Check for a duplicate first. If a completed step ran again, its own changes could make it reject the request.
      if (!(await enter(session, id, 'done'))) return outcomeOf(session, id);
      await work(session);
      return { state: 'done' };
    });
  } catch (error) {
    if (!(error instanceof StepRefused)) throw error;
    return refuse(database, id, error.message);
  }
}

/**
 * Runs a saga step that consists of a single SQL statement. The step is done if the statement changes a row, and
 * refused otherwise. The outcome is recorded in the same statement, so a successful step needs no explicit transaction
 * and takes one round trip instead of four.
 * @param statement an INSERT, UPDATE or DELETE without RETURNING. `values` are bound to `$1`, `$2` and so on.
 * @param refusal the reason to report if no row is changed.
 * @returns the step's outcome. See {@link runStep}.
 * @throws the database's error if a query fails. The outcome is then unknown, and the step is safe to retry.
 */
export async function runStatement(
  database: Session,
  id: StepId,
  statement: string,
  values: readonly unknown[],
  refusal: string,
): Promise<StepOutcome> {
  const [saga, step] = [values.length + 1, values.length + 2];
  try {
    const { rowCount } = await database.query(
      `WITH changed AS (${statement} RETURNING 1)
       INSERT INTO saga_step (saga, step, state) SELECT $${saga}, $${step}::int, 'done' WHERE EXISTS (SELECT FROM changed)`,
      [...values, id.saga, id.step],
    );
    return rowCount === 1 ? { state: 'done' } : await refuse(database, id, refusal);
  } catch (error) {
    // A duplicate request can cause a data exception (class 22), a constraint violation (23) or a trigger error (P0). A
    // first request can fail with the same errors, so look for a stored outcome to tell the two cases apart.
    const mayBeDuplicate = /^(22|23|P0)/.test(String((error as { readonly code?: unknown } | null)?.code));
    const [outcome] = mayBeDuplicate ? await outcomes(database, id) : [];
    if (!outcome) throw error;
    return outcome;
  }
}

/**
 * Compensates a saga step. A completed step is undone. A step that has not run yet is prevented from running later.
 * @param undo reverses the step's changes. Omit this argument for the pivot step. A completed pivot then stays in
 * effect, and the function returns 'done'.
 * @throws the error from `undo` or from the database. The orchestrator then retries.
 */
export function compensateStep(
  database: Database,
  id: StepId,
  undo?: (session: Session) => Promise<void>,
): Promise<StepOutcome> {
  return database.transaction(async (session) => {
    if (await enter(session, id, 'compensated')) return { state: 'compensated' };
    const outcome = await outcomeOf(session, id);
    if (outcome.state !== 'done' || !undo) return outcome;
    await undo(session);
    await session.query(`UPDATE saga_step SET state = 'compensated' WHERE saga = $1 AND step = $2`, [id.saga, id.step]);
    return { state: 'compensated' };
  });
}

/**
 * Records a step's outcome. If another transaction is recording the same step, this call waits for it to finish.
 * @returns false if the step already has an outcome.
 */
async function enter(session: Session, { saga, step }: StepId, state: string, reason?: string): Promise<boolean> {
  const { rowCount } = await session.query(
    'INSERT INTO saga_step (saga, step, state, reason) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING',
    // Postgres cannot store a NUL byte in text.
    [saga, step, state, reason?.replaceAll('\0', '\ufffd') ?? null],
  );
  return rowCount === 1;
}

/** Records a refusal permanently, so that a retry cannot succeed after an orchestrator has started compensating. */
async function refuse(database: Session, id: StepId, reason: string): Promise<StepOutcome> {
  await enter(database, id, 'refused', reason);
  return outcomeOf(database, id);
}

/** Returns a step's recorded outcome, which must exist. */
async function outcomeOf(session: Session, id: StepId): Promise<StepOutcome> {
  const [outcome] = await outcomes(session, id);
  return outcome as StepOutcome;
}

/**
 * Returns a step's outcome in an array, which is empty if no outcome is recorded. The row is locked so that two
 * concurrent compensations cannot both undo the step.
 */
async function outcomes(session: Session, { saga, step }: StepId): Promise<StepOutcome[]> {
  const { rows } = await session.query<{ outcome: StepOutcome }>(
    `SELECT json_strip_nulls(json_build_object('state', state, 'reason', reason)) AS outcome
     FROM saga_step WHERE saga = $1 AND step = $2 FOR UPDATE`,
    [saga, step],
  );
  return rows.map(({ outcome }) => outcome);
}

/**
 * Acquires a semantic lock, which marks a record as part of an unfinished saga that may still be compensated.
 *
 * Acquire the lock inside a step, and release it in that step's compensation or in a step after the pivot. Readers
 * should check the lock in the same statement that reads the record:
 * `SELECT …, EXISTS (SELECT FROM saga_lock WHERE key = …) AS undecided`
 * @throws SemanticallyLocked if another saga holds the lock. The function does not wait for that saga, because sagas
 * that wait for each other would deadlock.
 */
export async function lockFor(session: Session, saga: string, key: string): Promise<void> {
  const { rowCount } = await session.query(
    `INSERT INTO saga_lock AS held (key, saga) VALUES ($1, $2)
     ON CONFLICT (key) DO UPDATE SET saga = held.saga WHERE held.saga = EXCLUDED.saga`,
    [key, saga],
  );
  if (rowCount === 0) throw new SemanticallyLocked(key);
}

/**
 * Releases a semantic lock if the given saga holds it.
 * @throws the database's error if a query fails.
 */
export async function unlockFor(session: Session, saga: string, key: string): Promise<void> {
  await session.query('DELETE FROM saga_lock WHERE key = $1 AND saga = $2', [key, saga]);
}
