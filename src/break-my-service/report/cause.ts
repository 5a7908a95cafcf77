/** Derives the statements behind a violation from the run's trace, and a remedy if they support one. */

import { hasTrait } from '../../common/commands/traits.ts';
import { isPause } from '../../common/protocol/app/cases.ts';
import type { AppWarning } from '../../common/protocol/app/results.ts';
import { isDisjoint } from '../../common/sql/values.ts';
import { backgroundRace } from '../run/record/background-race.ts';
import type { RecordedRun, RecordedStep } from '../run/record/recorded-run.ts';
import { cumulativeAck } from '../run/record/steps.ts';
import type { RaceWindow } from '../search/findings.ts';
import { droppedJob, earlyWork } from './background-cause.ts';
import { withCalls } from './calls/call-cause.ts';
import type { Calls } from './calls/calls.ts';
import { lostCompensation } from './calls/lost-compensation.ts';
import { reportedSuccess } from './calls/reactions.ts';
import { type Cause, type Citation, cite } from './citations.ts';
import { withFacts } from './fact-cause.ts';
import { interruptionCause, withSkippedRetry } from './interruptions.ts';
import { messageCause } from './messages/message-cause.ts';
import { raceCause, raceCitations } from './race-cause.ts';
import { findRace, type Race } from './races.ts';
import { adviceByWarning, retryAdvice } from './remedies.ts';
import { decisiveFault, sentAt, sharesStore } from './writes.ts';

export function causeOf(calls: Calls, window: RaceWindow | undefined): Cause {
  const race = window && findRace(window, calls.run.steps, calls.writes);
  const local = commandCause(calls, race);
  const fault = decisiveFault(calls.run);
  const isInterrupted = fault && !isPause(fault.fault.fault) && !local.warning;
  const compensation = isInterrupted && lostCompensation(calls);
  if (compensation) return compensation;
  const specific = isInterrupted && messageCause(calls, fault);
  return withFacts(calls, specific || withSkippedRetry(calls, withCalls(calls, local, window?.read)));
}

/** Returns the cause of a failure that a plain pause does not show, which is what the case adds to that pause. */
export function addedCause({ run, writes }: Calls): Cause | undefined {
  const [first] = run.injected;
  const fault = first?.step;
  const settled = cumulativeAck(run.steps, fault);
  if (run.planned.oneInstance)
    return { cited: cite({ fault, settled }), blamed: settled, remedy: settled ? 'cumulativeAck' : 'sharedMemory' };
  const [write] = writes.likeliest(writes.applied.filter(({ overtakes }) => overtakes));
  const started = run.steps.find((step) => step.isStartup && step.isDurable);
  if (first?.fault.fault === 'restart-peer' && started)
    return { cited: cite({ fault, write: started }), blamed: started, remedy: 'startupWork' };
  if (first?.fault.fault === 'slow-commit')
    return { cited: cite({ fault, write }), blamed: fault, remedy: 'singleStatement' };
  if (first?.fault.fault === 'long-pause' && write && !fault?.within)
    return { cited: cite({ fault, write }), blamed: write, remedy: 'lockTimeout' };
  return undefined;
}

function commandCause(calls: Calls, race: Race | undefined): Cause {
  const { run, writes } = calls;
  const { violation, warnings } = run;
  const first = decisiveFault(run);
  const kind = first?.fault.fault;
  const isInterleaving = isPause(kind);
  const forbidden =
    violation?.kind === 'failOn' ? warnings.find(({ name }) => name === violation.invariant) : undefined;
  const warning = forbidden?.lesson
    ? forbidden
    : warnings.find(
        ({ name }) => isInterleaving && adviceByWarning[name] && !(name.startsWith('released-') && hasOneLocker(run)),
      );
  const last = writes.applied.findLast((write) => writes.isSuspect(write));
  const cited = cite({ fault: first?.step, last: last === first?.step ? undefined : last });
  if (warning) {
    const advice = warning.name === 'deadlock' && !mayBeCrossed(run.steps) ? retryAdvice : undefined;
    return { warning, advice, cited: warningCitations(run, warning, race) ?? cited };
  }
  if (violation?.kind === 'failOn' && kind !== 'pause') return { warning: forbidden, cited };
  if (first && kind === 'server-error') {
    const { step } = first;
    const cause = interruptionCause(calls, first);
    // A request that reports the error or repeats its work has not ignored it.
    const isHandled = (step.attempt && !reportedSuccess(step)) || cause?.cited.some(({ role }) => role === 'repeated');
    if (isHandled) return cause ?? { cited };
    return { cited, remedy: step.command.transaction ? 'abortedTransaction' : 'rejectedCommand' };
  }
  if (first && !isInterleaving) return interruptionCause(calls, first) ?? { cited };
  if (!first && !backgroundRace(run)) return earlyWork(calls, undefined) ?? { cited };
  const cause = interleavingCause(calls, race);
  if (first && kind === 'skip-time' && cause && !cause.cited.some(({ step }) => wasDelayed(step, first.step)))
    return { ...cause, remedy: 'lease' };
  if (first?.step.outlives) return { cited, ...cause, remedy: 'earlyResponse' };
  const failed = forbidden && run.steps.find(({ attempt, after, reply }) => attempt && after && reply?.error);
  return cause ?? { cited: failed ? cite({ conflict: conflictOf(failed, run.steps), failed }) : cited };
}

/** A later release cannot stop a request that never asks for the lock. */
function hasOneLocker({ steps, attempts }: RecordedRun): boolean {
  const locks = steps.flatMap(({ acquired = [] }) => acquired);
  const lockers = steps.filter(({ acquired, command: { key } }) => acquired?.length || (key && locks.includes(key)));
  return attempts.length > 1 && new Set(lockers.map(({ parent }) => parent)).size === 1;
}

/** Returns whether a command handles a message that was sent before a time skip, but that only the skip released. */
function wasDelayed({ handling }: RecordedStep, { issuedAt }: RecordedStep): boolean {
  return handling !== undefined && (handling.publish?.issuedAt ?? 0) < issuedAt && handling.arrival.issuedAt > issuedAt;
}

function interleavingCause(calls: Calls, located: Race | undefined): Cause | undefined {
  const { run, writes } = calls;
  const { injected } = run;
  const paused = injected[0]?.step;
  const early = earlyWork(calls, paused);
  if (early) return early;
  // No pause can repeat an overlap of background work that happened by chance, so the trace is its only evidence.
  const overlap = backgroundRace(run) ?? [];
  const race =
    located ??
    overlap.map((read) => findRace({ read, failed: [] }, run.steps, writes)).findLast((one) => one?.dependent);
  if (race) return droppedJob(calls, race) ?? raceCause(race, calls);
  const [conflict, check] = overlap;
  // Two pollers often overlap harmlessly, which does not explain a failure that needs a request's pause.
  if (check && !paused?.attempt) return { cited: cite({ conflict, check }), remedy: 'unclaimedWork' };
  const later = writes.applied.filter((write) => write.parent === paused?.parent && sentAt(write) >= sentAt(paused));
  const write = writes.likeliest(later).find((one) => conflictOf(one, writes.applied));
  return write && { cited: cite({ conflict: conflictOf(write, writes.applied), write }) };
}

/** Returns the latest earlier command with which another request wrote or locked the same rows or key. */
function conflictOf(step: RecordedStep, steps: readonly RecordedStep[]): RecordedStep | undefined {
  return steps
    .filter((one) => sharesStore(one, step))
    .findLast((one) => one.parent !== step.parent && (one.time ?? 0) < sentAt(step) && locksDataOf(one, step));
}

const locksDataOf = ({ command }: RecordedStep, step: RecordedStep): boolean =>
  ['write', 'lock'].includes(command.statement.role) &&
  command.statement.subjects.some((one) => step.command.statement.subjects.includes(one)) &&
  !isDisjoint(step.command, command);

const isDeadlocked = ({ reply }: RecordedStep): boolean => /deadlock/i.test(reply?.error?.message ?? '');

/** Returns false if both sides of a deadlock locked their rows in the same order, as when they upgrade a shared lock. */
function mayBeCrossed(steps: readonly RecordedStep[]): boolean {
  const failed = steps.find(isDeadlocked);
  if (!failed || failed.command.statement.subjects.length === 0) return true;
  const theirs = steps.filter(({ parent }) => parent === conflictOf(failed, steps)?.parent);
  const rankOf = (step: RecordedStep): number => theirs.findIndex((one) => locksDataOf(one, step));
  const held = steps.filter((one) => one.parent === failed.parent && one.issuedAt < failed.issuedAt);
  return held.some((one) => locksDataOf(one, one) && rankOf(one) > rankOf(failed));
}

function warningCitations(
  run: RecordedRun,
  { name, line }: AppWarning,
  race: Race | undefined,
): Citation[] | undefined {
  const { steps } = run;
  const failed = name === 'deadlock' && steps.find(isDeadlocked);
  if (failed) return cite({ conflict: conflictOf(failed, steps), failed });
  if (!name.startsWith('released-')) return undefined;
  const releases = steps.filter(
    ({ invoke, after, command }) =>
      after &&
      invoke?.line?.file === line?.file &&
      invoke?.line?.line === line?.line &&
      (hasTrait(command.operation, 'deletes', 'script') || /unlock|release_lock/i.test(command.statement.label)),
  );
  const release = releases.findLast(({ parent }) => parent === run.injected[0]?.step.parent) ?? releases[0];
  if (name === 'released-before-commit' && race) return [...cite({ release }), ...raceCitations(race)];
  return release && cite({ conflict: conflictOf(release, steps), release });
}
