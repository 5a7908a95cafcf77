/** Explains background work that started before its data was committed, or that did not start again after it changed. */

import { hasTrait } from '../../common/commands/traits.ts';
import { appendTo } from '../../common/run-model/sorted-lists.ts';
import { sqlValues } from '../../common/sql/values.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import { commitsIn } from '../run/record/commits.ts';
import type { RecordedStep } from '../run/record/recorded-run.ts';
import { activityOf, isCallback, isSql } from '../run/record/steps.ts';
import { citeCall } from './calls/call-citations.ts';
import { fieldsOf } from './calls/call-keys.ts';
import type { Calls } from './calls/calls.ts';
import { type Cause, cite } from './citations.ts';
import { handoffOf, starterOf, workOf } from './outlines.ts';
import { affects, type Race } from './races.ts';
import { alike, isBookkeeping, sentAt } from './writes.ts';

const foundNothing = ({ reply }: RecordedStep): boolean => reply !== undefined && isEmptyReply(reply);

interface Miss {
  readonly check: RecordedStep;
  readonly missed: RecordedStep;
  /** The writes of the work that started the check. */
  readonly own: readonly RecordedStep[];
}

/** Returns the statements that ran before the work that started them had committed their data. */
function missesIn({ run, writes }: Calls, paused?: RecordedStep): Miss[] {
  const { steps } = run;
  const commitOf = commitsIn(run);
  // If a commit and a statement overlap, only an empty result shows that the statement came first.
  const isLate = (write: RecordedStep, check: RecordedStep): boolean =>
    writes.visibleAt(write) > (check.time ?? 0) ||
    (foundNothing(check) && (commitOf(write)?.time ?? 0) > sentAt(check));
  const byWork = Map.groupBy(
    writes.applied.filter((write) => !handoffOf(write)),
    workOf,
  );
  /** The writes of each transaction that is open at the current step. */
  const open = new Map<unknown, RecordedStep[]>();
  return steps.flatMap((check) => {
    if (!check.after || !isSql(check)) return [];
    if (check.transaction && writes.isApplied(check) && !handoffOf(check)) appendTo(open, check.transaction, check);
    for (const [key, [first]] of open) if (first && (commitOf(first)?.time ?? 0) < check.issuedAt) open.delete(key);
    // Without a handoff or a delivery, only the pause links background work to a request.
    const guessed = check.overtakes && paused?.attempt ? paused : undefined;
    const isOwn = check.attempt !== undefined || handoffOf(check) !== undefined;
    const sender = isOwn ? starterOf(check, steps) : (check.handling?.publish ?? guessed);
    if (!sender || !(activityOf(sender) ?? sender.command.origin?.activity)) return [];
    const own = byWork.get(workOf(sender)) ?? [];
    // No hook reports a promise that nothing awaits. It reads outside the transaction that has the write.
    const apart = [...open].flatMap(([key, all]) =>
      key !== check.transaction && all[0] && workOf(all[0]) === workOf(check) ? all : [],
    );
    const missed = (sender === check ? apart : own).find(
      (write) => isLate(write, check) && affects(write, check, writes),
    );
    return missed ? { check, missed, own } : [];
  });
}

/** @param paused the step at which a fault paused the work that may have started the other work */
export function earlyWork(calls: Calls, paused: RecordedStep | undefined): Cause | undefined {
  const { writes, normal } = calls;
  const harmless = normal.run.violation ? [] : missesIn(normal).map(({ check }) => check);
  for (const { check, missed, own } of missesIn(calls, paused)) {
    // A request can also wait for the thread that reads, and write afterward.
    if (alike(check, harmless).length > 0 || (!paused && !foundNothing(check))) continue;
    const isHandedOff = check.attempt !== undefined || handoffOf(check) !== undefined;
    const published = own.findLast(
      (write) => !isSql(write) && !isBookkeeping(write) && writes.visibleAt(write) < sentAt(check),
    );
    const [write] = writes.applied.filter(
      (one) =>
        one.parent === check.parent &&
        handoffOf(one) === handoffOf(check) &&
        one.issuedAt > check.issuedAt &&
        calls.mayBeChecked(one),
    );
    if (isHandedOff) return { cited: cite({ handedOff: check, missed, write }), remedy: 'earlyJob' };
    if (published) return { cited: cite({ published, check, missed, write }), remedy: 'earlyJob' };
    const call = calls.all.findLast((one) => one.parent === missed.parent && sentAt(one) < sentAt(check));
    if (call && (isCallback(check) || mayCallBack(calls, call, check)))
      return { cited: [citeCall(calls, call), ...cite({ check, missed })], blamed: missed, remedy: 'earlyCallback' };
  }
  return undefined;
}

/** Where the hooks do not identify requests, a callback is work that looks up a value that a call has sent. */
function mayCallBack(calls: Calls, call: RecordedStep, { command }: RecordedStep): boolean {
  if (calls.isBuiltIn(call) || calls.run.polls.includes(command.statement.shape)) return false;
  const sent = [...fieldsOf(call.command.args).values()].flatMap((value) => value.split(/[/?&=]/));
  return [...sqlValues(command).required.values()].some((value) => sent.includes(value));
}

/** Recognizes a request whose job was dropped as a duplicate of one that had already read the old data. */
export function droppedJob({ run, writes, normal }: Calls, { check, damage }: Race): Cause | undefined {
  const missed = writes.applied.findLast(
    (one) => one.attempt && (one.time ?? 0) > sentAt(check) && affects(one, check, writes),
  );
  const reads = alike(check, run.steps);
  if (check.attempt || !missed || reads.some((one) => one.issuedAt > missed.issuedAt)) return undefined;
  const later = writes.all.filter((one) => one.parent === missed.parent && one.issuedAt > missed.issuedAt);
  const dropped = writes
    .likeliest(later.filter((one) => !isSql(one) && !hasTrait(one.command.operation, 'deletes')))
    .at(-1);
  if (!dropped) return undefined;
  const startsJob =
    alike(dropped, run.steps).some((one) => one.attempt && one.issuedAt < check.issuedAt) ||
    reads.length < alike(check, normal.run.steps).length;
  const cited = cite({ check, missed, dropped, write: damage });
  return startsJob ? { cited, blamed: dropped, remedy: 'droppedJob' } : undefined;
}
