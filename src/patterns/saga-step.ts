/**
 * A service's part in a saga: its steps and their compensations, each with a row beside the change, in one transaction.
 * The orchestrator that asks for them is in `saga.ts`.
 *
 * Sources: Hector Garcia-Molina and Kenneth Salem, "Sagas" (SIGMOD 1987); the row that a compensation leaves for a step
 * which comes after it, DTM's "sub-transaction barrier", https://github.com/dtm-labs/dtm; the semantic lock, Chris
 * Richardson, "Microservices Patterns", chapter 4, after Lars Frank and Torben Zahle, "Semantic ACID properties in
 * multidatabases" (1998).
 *
 * Guarantees: a step has one outcome, however often it is requested and in whatever order with its compensation. Each takes
 * effect at most once. Works behind PgBouncer in transaction mode.
 *
 * Requirements: transactions are READ COMMITTED, the default. The rows of `saga_step` are kept as long as a request can
 * arrive.
 *
 * Limits: the compensation itself must be correct. It should reverse the change on the current row ('add 30'); restoring an
 * old value would undo other transactions' changes.
 */

/** One session at a Postgres. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The service's own database. */
export interface Database extends Session {
  /** BEGIN, `work`, COMMIT; ROLLBACK when it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** Which step of which saga: as `runSaga` sends them. */
export interface StepId {
  readonly saga: string;
  readonly step: number;
}

/** How a step stands, for good; a step that is done can still be compensated. */
export type StepOutcome =
  | { readonly state: 'done' }
  | { readonly state: 'refused'; readonly reason: string }
  | { readonly state: 'compensated' };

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

/** Thrown by the work of a step that must not be done: nothing of it stays, and the saga turns back. */
export class StepRefused extends Error {}

/** The key is locked by another saga. The orchestrator asks again, as after every error, and gives up one day. */
export class SemanticallyLocked extends Error {
  constructor(key: string) {
    super(`${key} is locked by another saga.`);
  }
}

/**
 * Does a step, unless it has an outcome: then that is the answer. Of several at once, the others wait for the first.
 * @param work the change; it throws {@link StepRefused} when the step must not be done
 * @returns 'compensated' when the step comes after its compensation
 * @throws the database's error, or another of `work`: whether the step is done is then unknown, and it may be asked again
 */
export async function runStep(
  database: Database,
  id: StepId,
  work: (session: Session) => Promise<void>,
): Promise<StepOutcome> {
  try {
    return await database.transaction(async (session) => {
      // First, since the work of a step that is done already would find another world, and may refuse.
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
 * Does a step that is one statement: done when that changes a row, refused when it changes none. The step's row is written
 * by the same statement, so no transaction is needed around it: one round trip instead of four.
 * @param statement INSERT, UPDATE or DELETE without RETURNING; `$1`, `$2` in it stand for `values`
 * @param refusal why it is refused when no row is changed
 * @returns as {@link runStep} does
 * @throws the database's error: whether the step is done is then unknown, and it may be asked again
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
    // A duplicate fails on the step's row, or earlier on data that the first run changed: with a data exception (class 22),
    // a constraint (23) or a trigger (P0). Only the stored outcome distinguishes that from a first run that failed.
    const mayBeDuplicate = /^(22|23|P0)/.test(String((error as { readonly code?: unknown } | null)?.code));
    const [outcome] = mayBeDuplicate ? await outcomes(database, id) : [];
    if (!outcome) throw error;
    return outcome;
  }
}

/**
 * Compensates a step: undoes it when it is done, and keeps it from being done later when it is not.
 * @param undo takes the change back. Left out by the pivot: what is done stays, and the answer is 'done'
 * @throws the database's error, or that of `undo`: the orchestrator asks again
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

/** Enters the outcome of a step that has none, after waiting for whoever is at it. @returns false when it has one */
async function enter(session: Session, { saga, step }: StepId, state: string, reason?: string): Promise<boolean> {
  const { rowCount } = await session.query(
    'INSERT INTO saga_step (saga, step, state, reason) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING',
    // Postgres cannot store a NUL byte in text.
    [saga, step, state, reason?.replaceAll('\0', '\ufffd') ?? null],
  );
  return rowCount === 1;
}

/** For good: an orchestrator that asks again, later, must not be told otherwise than one that has turned back. */
async function refuse(database: Session, id: StepId, reason: string): Promise<StepOutcome> {
  await enter(database, id, 'refused', reason);
  return outcomeOf(database, id);
}

/** The outcome of a step that has one. */
async function outcomeOf(session: Session, id: StepId): Promise<StepOutcome> {
  const [outcome] = await outcomes(session, id);
  return outcome as StepOutcome;
}

/** One or none. Two compensations at once would both find the step done, so the row is locked. */
async function outcomes(session: Session, { saga, step }: StepId): Promise<StepOutcome[]> {
  const { rows } = await session.query<{ outcome: StepOutcome }>(
    `SELECT json_strip_nulls(json_build_object('state', state, 'reason', reason)) AS outcome
     FROM saga_step WHERE saga = $1 AND step = $2 FOR UPDATE`,
    [saga, step],
  );
  return rows.map(({ outcome }) => outcome);
}

/**
 * A semantic lock: says that what `key` names is part of a saga that is not at its end, and may be taken back. It is set in
 * the work of a step, and taken away by the compensation of that step or by a step past the pivot. Who reads the row asks
 * for the lock in the same statement: `SELECT …, EXISTS (SELECT FROM saga_lock WHERE key = …) AS undecided`.
 * @throws SemanticallyLocked when another saga has it. Nobody waits for it inside the database: sagas that wait for one
 * another would wait for ever
 */
export async function lockFor(session: Session, saga: string, key: string): Promise<void> {
  const { rowCount } = await session.query(
    `INSERT INTO saga_lock AS held (key, saga) VALUES ($1, $2)
     ON CONFLICT (key) DO UPDATE SET saga = held.saga WHERE held.saga = EXCLUDED.saga`,
    [key, saga],
  );
  if (rowCount === 0) throw new SemanticallyLocked(key);
}

/** Takes a saga's lock away, if it has it. @throws the database's error */
export async function unlockFor(session: Session, saga: string, key: string): Promise<void> {
  await session.query('DELETE FROM saga_lock WHERE key = $1 AND saga = $2', [key, saga]);
}
