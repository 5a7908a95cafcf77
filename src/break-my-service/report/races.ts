/** Finds the read that a race made stale, the write that it missed, and the write that then broke the invariant. */
import { dialectOf } from '../../common/sql/analyze.ts';
import { nameOf } from '../../common/sql/tables.ts';
import { isDisjoint, sqlValues } from '../../common/sql/values.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { Attempt, Execution } from '../run/trace.ts';
import { firstEqual } from '../search/baseline.ts';
import { isEmptyReply } from '../system/statements.ts';
import {
  hasSameResult,
  isBookkeeping,
  isNoOp,
  isRoutine,
  sentAt,
  sqlOf,
  targetsOf,
  usesLockKey,
  usesTargetOf,
  type Writes,
} from './writes.ts';

export interface Race {
  readonly check: Execution;
  /** The other request's write, which the check did not see. */
  readonly missed: Execution;
  /** If the check ran after that write was committed: the earlier read that fixed the transaction's snapshot. */
  readonly snapshot: Execution | undefined;
  /** The checking request's own write to the same table or key. It may have failed or changed nothing. */
  readonly dependent: Execution | undefined;
  /** The checking request's write that matters most to the invariant. */
  readonly damage: Execution | undefined;
}

const isRead = ({ command: { statement, call }, after, reply }: Execution): boolean =>
  !call && (statement.role === 'read' || statement.role === 'lock') && after !== undefined && !reply?.error;

const isSameCommand = (one: Execution, other: Execution): boolean =>
  one.after?.statement === other.after?.statement && one.after?.occurrence === other.after?.occurrence;

/**
 * A request usually misses several writes, so the candidates are ranked. The best evidence is that the read has another
 * result when the requests run one at a time.
 */
export function findRace(run: CaseRun, writes: Writes, serial: readonly CaseRun[]): Race | undefined {
  const { steps } = run.stage.trace;
  let best: { race: Race; score: number } | undefined;
  for (const check of steps.filter(isRead)) {
    const later = writes.all.filter(({ parent, issuedAt }) => parent === check.parent && issuedAt > check.issuedAt);
    const snapshot = snapshotOf(check, steps, serial);
    // Of two requests that missed each other's writes, the one that finished last did the damage.
    const finishedAt = Math.max(...steps.flatMap((step) => (step.parent === check.parent ? (step.time ?? 0) : [])));
    for (const missed of writes.applied) {
      const visibleAt = writes.visibleAt(missed);
      const isMissed = visibleAt > ((snapshot ?? check).time ?? 0) && visibleAt < finishedAt;
      // A call can race with its own resend.
      const isOwn =
        missed.within && check.within ? missed.within === check.within : requestOf(missed) === requestOf(check);
      if (!isMissed || isOwn || !affects(missed, check, writes)) continue;
      const own = later.filter((write) => writes.visibleAt(write) > visibleAt);
      const onTarget = own.filter((write) => targetsOf(write).some((one) => targetsOf(missed).includes(one)));
      const onRow = onTarget.filter(({ command }) => !isDisjoint(command, missed.command));
      const dependent =
        onRow.find(({ command }) => command.statement.shape === missed.command.statement.shape) ??
        [...onRow, ...onTarget].find((write) => !isNoOp(write));
      const likeliest = writes.likeliest(own.filter((write) => writes.applied.includes(write)));
      const damage = likeliest.find((write) => write === dependent) ?? likeliest[0];
      const readsInTurn = readsAfter(run, missed, check, serial);
      const inTurn = readsInTurn.find((read) => isSameCommand(read, check));
      const differs = inTurn !== undefined && !hasSameResult(inTurn, check);
      const isChecked = writes.isSuspect(missed);
      // Concurrent requests of one user always race on the session's access time.
      if (isBookkeeping(missed) && !usesLockKey(missed) && !isChecked) continue;
      if (!differs && !dependent && !(isChecked && damage)) continue;
      const signs: [isPresent: unknown, weight: number][] = [
        [differs, 8],
        [damage && writes.isSuspect(damage), 8],
        [isChecked, 4],
        [dependent, 2],
        // A request that is refused stops at the check.
        [differs && inTurn === readsInTurn.at(-1), 1],
        [isRoutine(missed), -3],
        [isDisjoint(check.command, missed.command), -6],
        [usesLockKey(missed), -10],
      ];
      const score = signs.reduce((sum, [isPresent, weight]) => sum + (isPresent ? weight : 0), 0);
      // In a tie, the latest read and the first write that it missed win.
      if (score < (best?.score ?? 1) || (score === best?.score && check === best.race.check)) continue;
      best = {
        score,
        race: { check, missed, dependent, damage, snapshot: visibleAt < sentAt(check) ? snapshot : undefined },
      };
    }
  }
  return best?.race;
}

const requestOf = ({ attempt, outlives, parent }: Execution): number | string =>
  (attempt ?? outlives)?.request ?? `background ${parent}`;

/** Returns whether a write can change a read's result. */
export function affects(write: Execution, read: Execution, writes: Writes): boolean {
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

/** Returns the reads of the checking request in the serial run that starts with the writing request. */
function readsAfter(
  { stage, planned }: CaseRun,
  write: Execution,
  check: Execution,
  serial: readonly CaseRun[],
): Execution[] {
  const together = stage.deployment.sandbox.app.config.scenarios[planned.scenario]?.together ?? [];
  // Identical requests share one serial run.
  const standsFor = (request: number | undefined, attempt: Attempt | undefined): boolean =>
    request !== undefined &&
    attempt !== undefined &&
    firstEqual(together, request) === firstEqual(together, attempt.request);
  // A request can leave a write, such as a cache eviction, to the background.
  const writer =
    write.attempt ??
    stage.trace.attempts.findLast((one) => one.gateway === write.command.connection.gateway && one !== check.attempt);
  const model = serial.find((one) => standsFor(one.planned.order[0], writer));
  const request = model?.planned.order.slice(1).find((one) => standsFor(one, check.attempt));
  return model?.stage.trace.steps.filter((step) => requestOf(step) === request && isRead(step)) ?? [];
}

/** Returns the earlier read whose snapshot a read used under REPEATABLE READ. */
function snapshotOf(read: Execution, steps: readonly Execution[], serial: readonly CaseRun[]): Execution | undefined {
  const { transaction, command, issuedAt } = read;
  if (!transaction || command.statement.role !== 'read') return undefined;
  const isMySql = dialectOf(command.operation) === 'mariadb';
  const earlier = steps.filter((step) => step.command.connection === command.connection && step.issuedAt < issuedAt);
  const level = earlier.flatMap((step) => sqlOf(step).isolation ?? []).at(-1);
  if (level ? level !== 'repeatable read' : !isMySql) return undefined;
  // A pool can set another level before the run, so the result must be one that was also read before any conflict.
  const undisturbed = [
    ...steps.filter((step) => step.parent !== read.parent && step.issuedAt < issuedAt),
    ...serial.flatMap(({ planned, stage }) => stage.trace.steps.filter((step) => requestOf(step) === planned.order[0])),
  ];
  if (!undisturbed.some((step) => isSameCommand(step, read) && hasSameResult(step, read))) return undefined;
  const roles = isMySql ? ['read'] : ['read', 'lock', 'write'];
  return earlier.find((step) => step.transaction === transaction && roles.includes(step.command.statement.role));
}
