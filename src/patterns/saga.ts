/**
 * A saga: one change over several services, each of which commits its own part at once. When a part is refused, those
 * before it are compensated, in reverse order. This is its orchestrator; what a service does for it is in `saga-step.ts`.
 *
 * Sources: Hector Garcia-Molina and Kenneth Salem, "Sagas" (SIGMOD 1987), for backward and forward recovery; the pivot
 * between the two, Chris Richardson, "Microservices Patterns", chapter 4, https://microservices.io/patterns/data/saga.html;
 * compensation of what never ran, and steps that come after it, DTM's "sub-transaction barrier",
 * https://github.com/dtm-labs/dtm
 *
 * The log records that a saga began and that it started compensating, but not each step. Services remember their outcomes, so
 * a resumed saga repeats its requests from the first step. Once the pivot is done, its service prevents compensation; a saga
 * without a declared pivot logs that point itself.
 *
 * Guarantees: after any crash, either all steps are done or all completed steps are compensated. Two orchestrators can
 * safely work on one saga. Works behind PgBouncer in transaction mode.
 *
 * Requirements: each service remembers its outcomes (`saga-step.ts`), and every call has a timeout. Some process resumes
 * abandoned sagas, and an operator handles parked ones. One pass over the steps takes less than 64 leases; otherwise
 * orchestrators can keep taking the saga from each other.
 *
 * Limits: there is no isolation. Other transactions see each step before the saga is decided; `lockFor` in `saga-step.ts`
 * only mitigates that.
 */
import { setTimeout as pause } from 'node:timers/promises';

export type Json = string | number | boolean | null | Json[] | { [key: string]: Json };

/** The orchestrator's own database; each statement is a transaction of its own, in any session. */
export interface Log {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** Asks a service, and ends by itself one day. Rejects when there is no answer, or one that is no outcome. */
export type Call = (service: string, operation: string, request: Json) => Promise<unknown>;

/**
 * One step: what a service is asked to do, and what undoes it. The last step with a compensation may be the pivot, which
 * decides: its compensation only keeps it from being done, and answers 'done' when it comes too late. Steps without a
 * compensation stand behind all others; they must not be refused, and are asked until they are done.
 */
export interface SagaStep {
  readonly service: string;
  readonly operation: string;
  readonly compensation?: string;
  /** Declares the last step with a compensation to be the pivot, which saves a durable log write. It must never be undone. */
  readonly pivot?: boolean;
}

/** How a step stands at its service, as both the step and its compensation answer; none of them changes by itself. */
export type StepOutcome =
  | { readonly state: 'done' }
  | { readonly state: 'refused'; readonly reason: string }
  | { readonly state: 'compensated' };

export interface Orchestrator {
  readonly log: Log;
  readonly call: Call;
  /**
   * How long other orchestrators leave a saga alone, ms (default: 10,000). It is renewed for each retry. From the second takeover
   * on, it doubles each time, up to 64 times its length, so that a slow saga can finish.
   */
  readonly lease?: number;
  /** How often a step is asked that can still be given up (default: 4). */
  readonly tries?: number;
  /** After how many failures in a row something that has to succeed is parked (default: 10). */
  readonly parkAfter?: number;
  /** The pause before the second try, ms; it doubles from try to try, and each is random between half of it and all (default: 100). */
  readonly backoff?: number;
  /** The longest of these pauses, ms (default: 30,000). */
  readonly longestPause?: number;
}

/** What the log has of a saga. */
export interface SagaState {
  /** Both 'done' and 'compensated' are the end. */
  readonly state: 'running' | 'compensating' | 'done' | 'compensated';
  /** Why it turned back. */
  readonly reason: string | null;
  /** What keeps failing: nobody goes on with it before {@link unparkSaga}. */
  readonly parked: string | null;
}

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

/** A saga in the hands of one orchestrator, for as long as the log has its epoch. */
interface Claimed {
  readonly id: string;
  readonly steps: readonly SagaStep[];
  readonly request: Json;
  readonly epoch: number;
  readonly state: 'running' | 'compensating';
  /** While compensating, the first step to undo. While running, -1 once no step may be undone any more. */
  readonly undo_from: number | null;
}

/** SQL for the multiple of the lease that an epoch gets: 1, 1, 2, 4, and so on up to 64. */
function leaseFactor(epoch: string): string {
  return `2 ^ least(greatest(${epoch} - 2, 0), 6)`;
}

const renewal = `claimed_until = now() + ($3 * ${leaseFactor('epoch')} + $4) * interval '1 ms'`;

/** Another orchestrator has claimed the saga since. */
class TakenOver extends Error {}
/** Something that has to succeed failed too often. */
class Stuck extends Error {}

/**
 * Runs a saga to its end. Each step gets `{ saga, step, request }`. An `id` that was started before is not started again:
 * the state of that one is returned, as it is also when another orchestrator has taken the saga over.
 * @throws TypeError when a step with a compensation follows one without; the log's error. If the saga is in the log then,
 * it goes on with {@link resumeSagas} after the lease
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
 * Goes on with all sagas that are not at their end and that nobody drives, one after another: at the start of a process, and
 * again when {@link nextLeaseEnd} says so. Any number of processes may do it at once.
 * @returns the ids of those that it went on with, whatever became of them
 * @throws the log's error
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
 * In how many ms the next saga may be gone on with, if nobody claims it anew; undefined when all are at their end or parked.
 * @throws the log's error
 */
export async function nextLeaseEnd(log: Log): Promise<number | undefined> {
  const { rows } = await log.query<{ ms: number | null }>(
    `SELECT 1000 * extract(epoch FROM min(claimed_until) - now())::float8 AS ms FROM saga
     WHERE state IN ('running', 'compensating') AND parked IS NULL`,
  );
  const ms = rows[0]?.ms ?? null;
  return ms === null ? undefined : Math.max(0, ms);
}

/** All sagas that are parked, with what keeps failing. @throws the log's error */
export async function parkedSagas(log: Log): Promise<{ readonly id: string; readonly parked: string }[]> {
  const { rows } = await log.query<{ id: string; parked: string }>(
    'SELECT id, parked FROM saga WHERE parked IS NOT NULL ORDER BY id',
  );
  return rows;
}

/**
 * Gives a parked saga back to {@link resumeSagas}, once somebody has seen to what kept failing.
 * @returns false when it was not parked
 * @throws the log's error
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
    if (error instanceof Stuck) await note(by, saga, 'parked = $3', error.message).catch(unlessTakenOver);
    else unlessTakenOver(error);
    return stateOf(by.log, saga.id);
  }
}

/** Runs all steps from `first` on. @returns the step from which to compensate, as the log has it; null when all are done */
async function forward(by: Driver, saga: Claimed, first: number): Promise<number | null> {
  const last = lastCompensable(saga);
  for (const [i, { service, operation, compensation }] of saga.steps.entries()) {
    if (i < first) continue;
    // Otherwise a successor that cannot reach an earlier service would compensate a saga whose irreversible steps have run.
    if (!compensation && isReversible(saga.steps[i - 1])) await note(by, saga, 'undo_from = -1');
    const outcome = await ask(by, saga, i, operation, compensation ? by.tries : by.parkAfter);
    if (outcome.state === 'done') continue;
    const reason = `${service} ${operation}: ${outcome.state === 'compensated' ? 'it was compensated' : outcome.reason}`;
    if (!compensation) throw new Stuck(reason);
    // Nobody can have gone beyond a step that is refused. Beyond one of which we do not know, somebody may have.
    const undoFrom = outcome.state === 'refused' ? i - 1 : last;
    await note(by, saga, `state = 'compensating', undo_from = $3, reason = $4`, undoFrom, reason);
    return undoFrom;
  }
  return null;
}

/** Compensates all steps from `undoFrom` to the first. @returns null; the pivot's place when it is done, and nothing was compensated */
async function backward(by: Driver, saga: Claimed, undoFrom: number): Promise<number | null> {
  for (let i = undoFrom; i >= 0; i -= 1) {
    const { service, compensation = '' } = saga.steps[i] as SagaStep;
    const outcome = await ask(by, saga, i, compensation, by.parkAfter);
    if (outcome.state === 'unknown') throw new Stuck(`${service} ${compensation}: ${outcome.reason}`);
    if (outcome.state !== 'done') continue;
    if (i < lastCompensable(saga)) throw new Stuck(`${service} ${compensation}: it did not undo its step`);
    await note(by, saga, `state = 'running', undo_from = NULL, reason = NULL`);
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

/** Asks until there is an outcome. An error is none: the step may be done, or may be done later. */
async function ask(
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
    // The renewal covers the pause too, which can be longer than the lease.
    await note(by, { id, epoch }, renewal, by.lease, delay);
    await pause(delay);
  }
}

function outcomeIn(reply: unknown): StepOutcome {
  const { state } = (reply ?? {}) as { readonly state?: unknown };
  if (state !== 'done' && state !== 'refused' && state !== 'compensated') throw new Error('its answer is no outcome');
  return reply as StepOutcome;
}

/** Writes to the saga's row. @throws TakenOver when the saga is in another's hands */
async function note(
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

/** Records the end. It waits for the disk only if a saga that is resumed after losing this write could end differently. */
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

/** Text for any thrown value. `String` throws for some, such as an object without a prototype. */
function describe(error: unknown): string {
  try {
    return String(error instanceof Error ? error.message : error);
  } catch {
    return 'an error that cannot be converted to text';
  }
}
