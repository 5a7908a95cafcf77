/** Names the read that a race made stale, the write that it missed, and the write that then broke the invariant. */
import { nameOf } from '../../common/sql/tables.ts';
import { isDisjoint, sqlValues, valueText } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { RecordedStep } from '../run/record/recorded-run.ts';
import { isRead, sqlOf } from '../run/record/steps.ts';
import type { RaceWindow } from '../search/findings.ts';
import { changedColumns, differsBetweenRuns, selectsRowOf } from './row-values.ts';
import { alike, isNoOp, isRoutine, sentAt, targetsOf, usesTargetOf, type Writes } from './writes.ts';

export interface Race {
  readonly check: RecordedStep;
  /** The other request's write, which the check did not see. Undefined if a view or a trigger hides its table. */
  readonly missed: RecordedStep | undefined;
  /** The earlier read that fixed the transaction's snapshot. */
  readonly snapshot: RecordedStep | undefined;
  /** The checking request's own write to the same table or key. It may have failed or changed nothing. */
  readonly dependent: RecordedStep | undefined;
  /** Whether the request does not send that write if its check sees current data. */
  readonly isGuarded: boolean;
  /** The checking request's write that matters most to the invariant. */
  readonly damage: RecordedStep | undefined;
}

/** Returns the same command among those of another request or another run. */
const counterpart = (step: RecordedStep, steps: readonly RecordedStep[] = []): RecordedStep | undefined =>
  alike(step, steps).find(({ after }) => after && after.occurrence === step.after?.occurrence);

/** Returns the steps that pass a test, or all of them if none does. */
function preferring(steps: readonly RecordedStep[], test: (step: RecordedStep) => boolean): readonly RecordedStep[] {
  return steps.some(test) ? steps.filter(test) : steps;
}

export function findRace(window: RaceWindow, steps: readonly RecordedStep[], writes: Writes): Race | undefined {
  // If two requests run the same code, the one that was not paused can be the one that acted on stale data.
  const others = steps.filter((step) => step !== window.read && counterpart(window.read, [step]));
  const races = [window.read, ...others].map((read) => raceAt({ ...window, read }, steps, writes));
  return races.find((race) => race?.dependent) ?? races[0];
}

function raceAt(window: RaceWindow, steps: readonly RecordedStep[], writes: Writes): Race | undefined {
  const { read, passed } = window;
  const stale = staleRead(window);
  const own = steps.filter(({ parent }) => parent === read.parent);
  const check = (stale && counterpart(stale, own)) ?? read;
  if (!isRead(check)) return undefined;
  const later = writes.all.filter(({ parent, issuedAt }) => parent === check.parent && issuedAt > check.issuedAt);
  const unseen = writes.applied.filter(
    (write) => !isSameRequest(write, check) && writes.visibleAt(write) > (read.time ?? 0),
  );
  const missed = missedWrite(
    unseen.filter((write) => affects(write, check, writes)),
    later,
    steps,
  );
  if (!missed && !stale) return undefined;
  const onTarget = later.filter(
    (write) =>
      missed &&
      writes.visibleAt(write) > writes.visibleAt(missed) &&
      targetsOf(write).some((one) => targetsOf(missed).includes(one)),
  );
  const onRow = onTarget.filter(({ command }) => missed && !isDisjoint(command, missed.command));
  const dependent =
    onRow.find(({ command }) => command.statement.shape === missed?.command.statement.shape) ??
    [...onRow, ...onTarget].find((write) => !isNoOp(write));
  const likeliest = writes.likeliest(later.filter((write) => writes.applied.includes(write)));
  return {
    check,
    missed,
    snapshot: check !== read && missed && writes.visibleAt(missed) < sentAt(check) ? read : undefined,
    dependent,
    isGuarded: passed !== undefined && dependent !== undefined && !counterpart(dependent, passed),
    damage: likeliest.find((write) => write === dependent) ?? likeliest[0],
  };
}

/**
 * Returns the read that has another result in the run that passed. Under REPEATABLE READ, all plain reads of a
 * transaction share the snapshot of the first, so no pause can separate them. The check is then the read that precedes
 * the first difference in the request's behavior.
 */
function staleRead({ failed, passed }: RaceWindow): RecordedStep | undefined {
  const [first] = failed;
  const stale = failed.filter((step) => {
    const { transaction, command, reply } = step;
    const sharesSnapshot = transaction && transaction === first?.transaction && command.statement.role === 'read';
    const current = (step === first || sharesSnapshot) && counterpart(step, passed)?.reply;
    // A truncated row can differ in the part that was not recorded.
    return current && (differsBetweenRuns(reply?.value, current.value) || valueText(reply?.value).includes('…"'));
  });
  const writes = failed.filter(({ command, after }) => after && command.statement.role === 'write');
  const omitted = writes.filter((write) => !counterpart(write, passed));
  const altered = writes.filter((write) =>
    differsBetweenRuns(write.command.args, counterpart(write, passed)?.command.args),
  );
  const [effect] = omitted.length > 0 ? omitted : altered;
  const earlier = preferring(stale, ({ issuedAt }) => !effect || issuedAt < effect.issuedAt);
  // A request that is refused stops at its check. One that continues computes a value from it.
  const source = omitted.length > 0 ? earlier.at(-1) : effect;
  const onTable = preferring(earlier, ({ command }) =>
    command.statement.subjects.some((one) => source?.command.statement.subjects.includes(one)),
  );
  return preferring(onTable, (step) => altered.some((write) => selectsRowOf(step, write))).at(-1);
}

/** A request can write a row several times, and only some of those writes change what the other request relies on. */
function missedWrite(
  candidates: readonly RecordedStep[],
  own: readonly RecordedStep[],
  steps: readonly RecordedStep[],
): RecordedStep | undefined {
  const stored = own.flatMap(({ command }) => [...sqlValues(command).stored.keys()]);
  const changing = preferring(
    candidates,
    (write) => sqlOf(write).verb !== 'UPDATE' || changedColumns(write, steps).length > 0,
  );
  const contested = preferring(changing, (write) => changedColumns(write, steps).some((one) => stored.includes(one)));
  // An ORM saves a row with the same statement every time, and a login filter saves it first.
  return contested[0] && alike(contested[0], contested).at(-1);
}

/** A call can race with its own resend. */
function isSameRequest(one: RecordedStep, other: RecordedStep): boolean {
  const requestOf = ({ attempt, outlives, parent }: RecordedStep): number | string =>
    (attempt ?? outlives)?.request ?? `background ${parent}`;
  return one.within && other.within ? one.within === other.within : requestOf(one) === requestOf(other);
}

/** Returns whether a write can change a read's result. */
export function affects(write: RecordedStep, read: RecordedStep, writes: Writes): boolean {
  const { subjects } = read.command.statement;
  if (isRoutine(write)) return writes.isChecked(read, subjects);
  if (!usesTargetOf(read, write) || (subjects.length === 1 && isDisjoint(read.command, write.command))) return false;
  const { stored } = sqlValues(write.command);
  if (sqlOf(write).verb !== 'UPDATE' || stored.size === 0) return true;
  const hasRows = read.reply !== undefined && !isEmptyReply(read.reply);
  return sqlValues(read.command).tokens.some(
    (token) => (hasRows && token.text === '*') || stored.has(nameOf(token)?.toLowerCase() ?? ''),
  );
}
