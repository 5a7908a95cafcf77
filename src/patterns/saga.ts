/**
 * A saga orchestrator, which runs a business transaction as a sequence of local transactions in different services.
 * Each step commits immediately. If a step is refused, the earlier steps are compensated in reverse order. The
 * participant side is in `saga-step.ts`.
 *
 * Sources:
 * - Backward and forward recovery: Hector Garcia-Molina and Kenneth Salem, "Sagas" (SIGMOD 1987)
 * - The pivot step, after which a saga can only go forward: Chris Richardson, "Microservices Patterns", chapter 4,
 *   https://microservices.io/patterns/data/saga.html
 * - Compensating a step that never ran, and blocking it if it arrives later: DTM's "sub-transaction barrier",
 *   https://github.com/dtm-labs/dtm
 *
 * The log records when a saga starts and when it begins compensating, but does not record individual steps. Services
 * store their own outcomes, so a resumed saga repeats its requests from the first step. Once the pivot is done, its
 * service prevents compensation. If no pivot is declared, the orchestrator logs that point of no return itself.
 *
 * Guarantees: after recovery from any crash, either all steps are done or all completed steps are compensated. Two
 * orchestrators can safely work on the same saga. PgBouncer's transaction mode is supported.
 *
 * Requirements: each service must store its outcomes (`saga-step.ts`), and every call must have a timeout. A process
 * must resume abandoned sagas, and an operator must handle sagas that are parked after repeated failures. One pass
 * over the steps must finish within 64 lease periods, or orchestrators may keep taking over from each other.
 *
 * Limits: there is no isolation. Other transactions see each step's changes before the saga is decided. `lockFor` in
 * `saga-step.ts` reduces this problem but does not eliminate it.
 */
import { setTimeout as pause } from 'node:timers/promises';

/** A JSON value. */
export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** The database that stores the saga log. Each statement runs in autocommit mode and can use any session. */
export interface Log {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/**
 * A function that calls an operation on a service. It must have a timeout, and reject if the service does not respond
 * with a step outcome.
 */
export type Call = (service: string, operation: string, request: Json) => Promise<unknown>;

/**
 * A saga step, which consists of a service operation and an optional compensation.
 *
 * The last step that has a compensation can be the pivot, which decides the saga's outcome. The pivot's compensation
 * never undoes the step. The compensation returns 'done' if the step has already run, and blocks the step otherwise.
 *
 * Steps without a compensation must come last and must never be refused. They are retried until they succeed or the
 * saga is parked.
 */
export interface SagaStep {
  readonly service: string;
  readonly operation: string;
  readonly compensation?: string;
  /**
   * Whether this step is the pivot. Only the last step with a compensation can be the pivot, and its service must never
   * undo the step. Declaring the pivot lets the orchestrator skip one durable log write.
   */
  readonly pivot?: boolean;
}

/** The outcome that a service returns for a step or compensation. A service never changes an outcome on its own. */
export type StepOutcome =
  | { readonly state: 'done' }
  | { readonly state: 'refused'; readonly reason: string }
  | { readonly state: 'compensated' };

/** The configuration for a saga orchestrator, including its log, transport and retry policy. */
export interface Orchestrator {
  readonly log: Log;
  readonly call: Call;
  /**
   * Lease duration in milliseconds (default: 10,000). No other orchestrator takes over the saga during the lease. Each
   * retry renews the lease. To let a slow saga finish, the duration doubles with every takeover after the first, up to
   * 64 times this value.
   */
  readonly lease?: number;
  /** Maximum number of attempts for a compensable step before the saga starts compensating (default: 4). */
  readonly tries?: number;
  /** Attempt limit for compensations and non-compensable steps (default: 10). The saga is parked at this limit. */
  readonly parkAfter?: number;
  /**
   * Initial retry backoff in milliseconds (default: 100). It doubles after each attempt, and the actual delay is a
   * random 50–100% of the backoff.
   */
  readonly backoff?: number;
  /** Maximum retry backoff in milliseconds (default: 30,000). */
  readonly longestPause?: number;
}

/** A saga's state as recorded in the log. */
export interface SagaState {
  /** The current phase. 'done' and 'compensated' are final. */
  readonly state: 'running' | 'compensating' | 'done' | 'compensated';
  /** The reason that the saga started compensating, or null. */
  readonly reason: string | null;
  /** The failure that parked the saga, or null. A parked saga is not resumed until {@link unparkSaga} is called. */
  readonly parked: string | null;
}

/** SQL that creates the orchestrator's saga log. */
export const sagaSchema = `
CREATE TABLE IF NOT EXISTS saga (
  id text PRIMARY KEY,
  steps jsonb NOT NULL,
  request jsonb NOT NULL,
  state text NOT NULL DEFAULT 'running' CHECK (state IN ('running', 'compensating', 'done', 'compensated')),
  undo_from int,
  reason text,
  parked text,
  epoch int NOT NULL DEFAULT 1,
  claimed_until timestamptz NOT NULL
);
CREATE INDEX IF NOT EXISTS saga_open ON saga (claimed_until) WHERE state IN ('running', 'compensating');`;

const defaults = { lease: 10_000, tries: 4, parkAfter: 10, backoff: 100, longestPause: 30_000 };
type Driver = Required<Orchestrator>;

/** A saga that this orchestrator has claimed. The claim is valid until the saga's epoch changes in the log. */
interface Claimed {
  readonly id: string;
  readonly steps: readonly SagaStep[];
  readonly request: Json;
  readonly epoch: number;
  readonly state: 'running' | 'compensating';
  /** The index of the first step to compensate. For a running saga, -1 means that it can no longer be compensated. */
  readonly undo_from: number | null;
}

/** Returns a SQL expression for the lease multiplier. Successive epochs get 1, 1, 2, 4 and so on, up to 64. */
function leaseFactor(epoch: string): string {
  return `2 ^ least(greatest(${epoch} - 2, 0), 6)`;
}

const renewal = `claimed_until = now() + ($3 * ${leaseFactor('epoch')} + $4) * interval '1 ms'`;

/** The error thrown when another orchestrator has taken over the saga. */
class TakenOver extends Error {}
/** The error thrown when an operation fails and cannot be compensated. The orchestrator then parks the saga. */
class Stuck extends Error {}

/**
 * Starts a saga and runs it until it finishes or is parked. Each step receives `{ saga, step, request }`. If the saga
 * already exists or another orchestrator takes over, the function returns the saga's current state.
 * @throws TypeError if a step with a compensation follows a step without one.
 * @throws the database's error if a query on the log fails. If the saga was already logged, {@link resumeSagas} resumes
 * it after its lease expires.
 */
export async function runSaga(
  orchestrator: Orchestrator,
  id: string,
  steps: readonly SagaStep[],
  request: Json,
): Promise<SagaState> {
  const by = { ...defaults, ...orchestrator };
  if (steps.some(({ compensation }, i) => compensation && i > 0 && !steps[i - 1]?.compensation)) {
    throw new TypeError('A step that can be compensated must not follow one that cannot.');
  }
  const { rowCount } = await by.log.query(
    `INSERT INTO saga (id, steps, request, claimed_until) VALUES ($1, $2, $3, now() + $4 * interval '1 ms')
     ON CONFLICT (id) DO NOTHING`,
    [id, JSON.stringify(steps), JSON.stringify(request), by.lease],
  );
  if (rowCount === 0) return stateOf(by.log, id);
  return drive(by, { id, steps, request, epoch: 1, state: 'running', undo_from: null });
}

/**
 * Resumes unfinished sagas whose leases have expired, one at a time. Call it at startup, and again after the delay that
 * {@link nextLeaseEnd} returns. Any number of processes can call it concurrently.
 * @returns the IDs of the resumed sagas, regardless of their outcomes. Parked sagas are not resumed.
 * @throws the database's error if a query on the log fails.
 */
export async function resumeSagas(orchestrator: Orchestrator): Promise<string[]> {
  const by = { ...defaults, ...orchestrator };
  const resumed: string[] = [];
  for (;;) {
    const { rows } = await by.log.query<Claimed>(
      `UPDATE saga SET epoch = epoch + 1, claimed_until = now() + $1 * ${leaseFactor('epoch + 1')} * interval '1 ms'
       WHERE id = (SELECT id FROM saga WHERE state IN ('running', 'compensating') AND parked IS NULL AND claimed_until <= now()
                   ORDER BY claimed_until LIMIT 1 FOR UPDATE SKIP LOCKED)
       RETURNING id, steps, request, epoch, state, undo_from`,
      [by.lease],
    );
    const [saga] = rows;
    if (!saga) return resumed;
    await drive(by, saga);
    resumed.push(saga.id);
  }
}

/**
 * Returns the milliseconds until the next saga lease expires, or undefined if all sagas are finished or parked. The
 * lease may be renewed before then.
 * @throws the database's error if a query on the log fails.
 */
export async function nextLeaseEnd(log: Log): Promise<number | undefined> {
  const { rows } = await log.query<{ ms: number | null }>(
    `SELECT 1000 * extract(epoch FROM min(claimed_until) - now())::float8 AS ms FROM saga
     WHERE state IN ('running', 'compensating') AND parked IS NULL`,
  );
  const ms = rows[0]?.ms ?? null;
  return ms === null ? undefined : Math.max(0, ms);
}

/**
 * Returns all parked sagas, each with the failure that parked it.
 * @throws the database's error if a query on the log fails.
 */
export async function parkedSagas(log: Log): Promise<{ readonly id: string; readonly parked: string }[]> {
  const { rows } = await log.query<{ id: string; parked: string }>(
    'SELECT id, parked FROM saga WHERE parked IS NOT NULL ORDER BY id',
  );
  return rows;
}

/**
 * Makes a parked saga available to {@link resumeSagas} again. Call it after fixing the cause of the failure.
 * @returns false if the saga was not parked.
 * @throws the database's error if a query on the log fails.
 */
export async function unparkSaga(log: Log, id: string): Promise<boolean> {
  const { rowCount } = await log.query(
    'UPDATE saga SET parked = NULL, claimed_until = now() WHERE id = $1 AND parked IS NOT NULL',
    [id],
  );
  return rowCount === 1;
}

async function drive(by: Driver, saga: Claimed): Promise<SagaState> {
  try {
    const first = saga.undo_from === null ? 0 : lastCompensable(saga) + 1;
    const undoFrom = saga.state === 'compensating' ? saga.undo_from : await forward(by, saga, first);
    if (undoFrom === null) return await end(by, saga, 'done');
    const pivot = await backward(by, saga, undoFrom);
    if (pivot === null) return await end(by, saga, 'compensated');
    await forward(by, saga, pivot + 1);
    return await end(by, saga, 'done');
  } catch (error) {
    if (error instanceof Stuck) await updateSaga(by, saga, 'parked = $3', error.message).catch(unlessTakenOver);
    else unlessTakenOver(error);
    return stateOf(by.log, saga.id);
  }
}

/**
 * Runs the steps in order, starting at index `first`.
 * @returns the index of the first step to compensate, as recorded in the log, or null if all steps are done.
 */
async function forward(by: Driver, saga: Claimed, first: number): Promise<number | null> {
  const last = lastCompensable(saga);
  for (const [i, { service, operation, compensation }] of saga.steps.entries()) {
    if (i < first) continue;
    // Log that the saga can no longer be compensated. Otherwise, another orchestrator could take over, fail to reach an
    // earlier step's service, and start compensating after irreversible steps have already run.
    if (!compensation && isReversible(saga.steps[i - 1])) await updateSaga(by, saga, 'undo_from = -1');
    const outcome = await callStep(by, saga, i, operation, compensation ? by.tries : by.parkAfter);
    if (outcome.state === 'done') continue;
    const reason = `${service} ${operation}: ${outcome.state === 'compensated' ? 'it was compensated' : outcome.reason}`;
    if (!compensation) throw new Stuck(reason);
    // If the step was refused, no orchestrator can have run any later step. After any other failure, another
    // orchestrator may have run later steps, so those steps must be compensated too.
    const undoFrom = outcome.state === 'refused' ? i - 1 : last;
    await updateSaga(by, saga, `state = 'compensating', undo_from = $3, reason = $4`, undoFrom, reason);
    return undoFrom;
  }
  return null;
}

/**
 * Compensates the steps in reverse order, starting at index `undoFrom`.
 * @returns null once compensation is complete, or the pivot's index if the pivot was already done. In that case,
 * nothing was compensated.
 */
async function backward(by: Driver, saga: Claimed, undoFrom: number): Promise<number | null> {
  for (let i = undoFrom; i >= 0; i -= 1) {
    const { service, compensation = '' } = saga.steps[i] as SagaStep;
    const outcome = await callStep(by, saga, i, compensation, by.parkAfter);
    if (outcome.state === 'unknown') throw new Stuck(`${service} ${compensation}: ${outcome.reason}`);
    if (outcome.state !== 'done') continue;
    if (i < lastCompensable(saga)) throw new Stuck(`${service} ${compensation}: it did not undo its step`);
    await updateSaga(by, saga, `state = 'running', undo_from = NULL, reason = NULL`);
    return i;
  }
  return null;
}

function lastCompensable({ steps }: Claimed): number {
  return steps.findLastIndex(({ compensation }) => compensation);
}

function isReversible(step: SagaStep | undefined): boolean {
  return Boolean(step?.compensation && !step.pivot);
}

/**
 * Calls a service until it returns an outcome, making at most `tries` attempts. Errors are retried, because a failed
 * call does not show whether the step took effect or will take effect later.
 */
async function callStep(
  by: Driver,
  { id, steps, request, epoch }: Claimed,
  step: number,
  operation: string,
  tries: number,
): Promise<StepOutcome | { readonly state: 'unknown'; readonly reason: string }> {
  const { service } = steps[step] as SagaStep;
  for (let failures = 1; ; failures += 1) {
    try {
      return outcomeIn(await by.call(service, operation, { saga: id, step, request }));
    } catch (error) {
      if (failures >= tries) return { state: 'unknown', reason: describe(error) };
    }
    const longest = Math.min(by.backoff * 2 ** (failures - 1), by.longestPause);
    const delay = longest * (0.5 + Math.random() / 2);
    // Add the retry delay to the renewed lease, because the delay can be longer than the lease itself.
    await updateSaga(by, { id, epoch }, renewal, by.lease, delay);
    await pause(delay);
  }
}

function outcomeIn(reply: unknown): StepOutcome {
  const { state } = (reply ?? {}) as { readonly state?: unknown };
  if (state !== 'done' && state !== 'refused' && state !== 'compensated') throw new Error('its answer is no outcome');
  return reply as StepOutcome;
}

/**
 * Updates the saga's row in the log.
 * @throws TakenOver if another orchestrator has claimed the saga.
 */
async function updateSaga(
  { log }: Driver,
  { id, epoch }: Pick<Claimed, 'id' | 'epoch'>,
  change: string,
  ...values: readonly unknown[]
): Promise<void> {
  const { rowCount } = await log.query(`UPDATE saga SET ${change} WHERE id = $1 AND epoch = $2`, [
    id,
    epoch,
    // Postgres cannot store a NUL byte in text.
    ...values.map((value) => (typeof value === 'string' ? value.replaceAll('\0', '\ufffd') : value)),
  ]);
  if (rowCount === 0) throw new TakenOver();
}

/**
 * Records the saga's final state. If this write is lost in a crash, recovery runs the saga again, which is usually
 * harmless. The commit waits for a disk flush only if a second run could produce a different result.
 */
async function end(by: Driver, { id, epoch, steps }: Claimed, state: 'done' | 'compensated'): Promise<SagaState> {
  const mustBeDurable = state === 'done' && isReversible(steps.at(-1));
  const skipFlush = mustBeDurable ? '' : " AND set_config('synchronous_commit', 'off', true) = 'off'";
  const { rows } = await by.log.query<SagaState>(
    `UPDATE saga SET state = $3 WHERE id = $1 AND epoch = $2${skipFlush}
     RETURNING state, reason, parked`,
    [id, epoch, state],
  );
  return rows[0] ?? stateOf(by.log, id);
}

async function stateOf(log: Log, id: string): Promise<SagaState> {
  const { rows } = await log.query<SagaState>('SELECT state, reason, parked FROM saga WHERE id = $1', [id]);
  return rows[0] as SagaState;
}

function unlessTakenOver(error: unknown): void {
  if (!(error instanceof TakenOver)) throw error;
}

/** Converts any thrown value to text. `String` throws for some values, such as an object without a prototype. */
function describe(error: unknown): string {
  try {
    return String(error instanceof Error ? error.message : error);
  } catch {
    return 'an error that cannot be converted to text';
  }
}
