/** Names the read that a race made stale, the write that it missed, and the write that then broke the invariant. */
import { nameOf } from '../../common/sql/tables.ts';
import { isDisjoint, sqlValues, valueText } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import type { RecordedStep } from '../run/record/recorded-run.ts';
import { isRead, siteOf, sqlOf } from '../run/record/steps.ts';
import type { LockTrial, RaceWindow } from '../search/findings.ts';
import { changedColumns, differsBetweenRuns, selectsRowOf } from './row-values.ts';
import { alike, alikeIn, isNoOp, isRoutine, sentAt, targetsOf, usesTargetOf, type Writes } from './writes.ts';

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
  /** A later locking read that saw the missed write, although the request still acted on the check. */
  readonly ignored: RecordedStep | undefined;
  /** The request's commands between the check and the write that it acted with. */
  readonly between: readonly RecordedStep[];
  /** The replay in which the check was a locking read: one that passed, or else the first. */
  readonly trial: LockTrial | undefined;
}

/** By default, each statement on Postgres sees the latest commits. */
const hasSnapshot = ({ command: { connection, isolation = '' } }: RecordedStep): boolean =>
  connection.kind !== 'postgres' || /repeatable|serializable/i.test(isolation);

const atSameOccurrence = alikeIn(({ after }) => after?.occurrence);

/** Comparing a step with the whole run is slow, so this many executions at each end of a loop stand for the others. */
const loopEnd = 10;

const withoutLoops = (steps: readonly RecordedStep[]): RecordedStep[] =>
  steps.filter((step) =>
    alike(step, steps).slice(0, loopEnd).concat(alike(step, steps).slice(-loopEnd)).includes(step),
  );

/** Returns the same command among those of another request or another run. */
const counterpart = (step: RecordedStep, steps: readonly RecordedStep[] = []): RecordedStep | undefined =>
  step.after && atSameOccurrence(step, steps)[0];

/** Returns the steps that pass a test, or all of them if none does. */
function preferring(steps: readonly RecordedStep[], test: (step: RecordedStep) => boolean): readonly RecordedStep[] {
  return steps.some(test) ? steps.filter(test) : steps;
}

const locks = (trial: LockTrial | undefined, { command }: RecordedStep): boolean =>
  trial?.locks.some(({ read }) => siteOf(read.command) === siteOf(command)) === true;

const passedTrial = ({ trials }: RaceWindow): LockTrial | undefined =>
  trials?.findLast(({ outcome }) => outcome === 'passed');

export function findRace(window: RaceWindow, steps: readonly RecordedStep[], writes: Writes): Race | undefined {
  const { read: paused } = window;
  const { subjects } = paused.command.statement;
  // The request that was not paused can be the one that acted on stale data, in the same code or in its own.
  const others = steps.filter(
    ({ parent, command: { statement } }) =>
      parent !== paused.parent && statement.role === 'read' && statement.subjects.some((one) => subjects.includes(one)),
  );
  const same = atSameOccurrence(paused, steps).filter((step) => step !== paused && step.after);
  const races = [
    ...[paused, ...same].map((read) => raceAt({ ...window, read }, steps, writes)),
    ...withoutLoops(others).map((read) => raceAt({ read, failed: [], trials: window.trials }, steps, writes)),
  ];
  return races.find((race) => race?.dependent) ?? races[0];
}

function raceAt(window: RaceWindow, steps: readonly RecordedStep[], writes: Writes): Race | undefined {
  const { read, passed } = window;
  const stale = staleRead(window, writes);
  const own = steps.filter(({ parent }) => parent === read.parent);
  const check = (stale && counterpart(stale, own)) ?? read;
  if (!isRead(check)) return undefined;
  const later = writes.all.filter(({ parent, issuedAt }) => parent === check.parent && issuedAt > check.issuedAt);
  const unseen = writes.applied.filter(
    (write) => !isSameRequest(write, check) && writes.visibleAt(write) > (read.time ?? 0),
  );
  const missed = missedWrite(
    preferring(
      unseen.filter((write) => affects(write, check, writes)),
      (write) => writes.setsCheckedColumn(write),
    ),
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
  const likeliest = writes.likeliest(later.filter((write) => writes.isApplied(write)));
  const damaging = preferring(likeliest, (write) => writes.setsCheckedColumn(write));
  const damage = damaging.find((write) => write === dependent) ?? damaging[0];
  const acted = dependent ?? damage;
  const between = own.slice(own.indexOf(check) + 1, acted ? own.indexOf(acted) : 0);
  const ignored = between
    .filter((step) => sqlOf(step).lock && step.transaction && step.transaction === acted?.transaction)
    .find((step) => missed && selectsRowOf(step, missed) && writes.visibleAt(missed) < (step.time ?? 0));
  return {
    check,
    missed,
    snapshot:
      check !== read && hasSnapshot(read) && missed && writes.visibleAt(missed) < sentAt(check) ? read : undefined,
    dependent,
    isGuarded: passed !== undefined && dependent !== undefined && !counterpart(dependent, passed),
    damage,
    ignored,
    between,
    trial: [passedTrial(window), ...(window.trials ?? [])].find((one) => locks(one, check)),
  };
}

/**
 * Returns the read that has another result in the run that passed. Under REPEATABLE READ, all plain reads of a
 * transaction share the snapshot of the first, so no pause can separate them. The check is then the read that precedes
 * the first difference in the request's behavior.
 */
function staleRead(window: RaceWindow, writes: Writes): RecordedStep | undefined {
  const { failed, passed, trials = [] } = window;
  const [first] = failed;
  const stale = failed.filter((step) => {
    const { transaction, command, reply } = step;
    const sharesSnapshot = transaction && transaction === first?.transaction && command.statement.role === 'read';
    const current = (step === first || sharesSnapshot) && counterpart(step, passed)?.reply;
    // A truncated row can differ in the part that was not recorded.
    return current && (differsBetweenRuns(reply?.value, current.value) || valueText(reply?.value).includes('…"'));
  });
  const fix = passedTrial(window);
  const needsNoLock = (step: RecordedStep): boolean =>
    fix !== undefined && !locks(fix, step) && trials.some((one) => locks(one, step));
  const suspects = preferring(stale, (step) => !needsNoLock(step));
  const sent = failed.filter(({ command, after }) => after && command.statement.role === 'write');
  const differs = (write: RecordedStep): boolean =>
    differsBetweenRuns(write.command.args, counterpart(write, passed)?.command.args);
  // If the invariant's own column got another value, the other writes say nothing about the check.
  const computed = sent.filter((one) => writes.setsCheckedColumn(one) && counterpart(one, passed) && differs(one));
  const omitted = computed.length > 0 ? [] : sent.filter((write) => !counterpart(write, passed));
  const altered = computed.length > 0 ? computed : sent.filter(differs);
  const [effect] = omitted.length > 0 ? omitted : altered;
  const earlier = preferring(suspects, ({ issuedAt }) => !effect || issuedAt < effect.issuedAt);
  // A request that is refused stops at its check. One that continues computes a value from it.
  const source = omitted.length > 0 ? earlier.at(-1) : effect;
  const onTable = preferring(earlier, ({ command }) =>
    command.statement.subjects.some((one) => source?.command.statement.subjects.includes(one)),
  );
  return preferring(withoutLoops(onTable), (step) => altered.some((write) => selectsRowOf(step, write))).at(-1);
}

/** A request can write a row several times, and only some of those writes change what the other request relies on. */
function missedWrite(
  candidates: readonly RecordedStep[],
  own: readonly RecordedStep[],
  steps: readonly RecordedStep[],
): RecordedStep | undefined {
  const stored = own.flatMap(({ command }) => [...sqlValues(command).stored.keys()]);
  const sharesRow = (write: RecordedStep): boolean => own.some((one) => selectsRowOf(one, write));
  const changing = preferring(
    preferring(withoutLoops(candidates), sharesRow),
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
