/** Derives the statements behind a violation from the run's trace, and a remedy if they support one. */

import type { AppWarning } from '../../common/protocol/app/results.ts';
import { isDisjoint } from '../../common/sql/values.ts';
import { backgroundRace } from '../run/background-race.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { Execution } from '../run/trace.ts';
import { withCalls } from './calls/call-cause.ts';
import type { Calls } from './calls/calls.ts';
import { type Cause, type Citation, cite, mayCheckOutside } from './citations.ts';
import { interruptionCause } from './interruptions.ts';
import { raceRemedy } from './race-remedy.ts';
import { affects, findRace, type Race } from './races.ts';
import { adviceByWarning } from './remedies.ts';
import { isBookkeeping, isSql, sentAt, sharesStore, type Writes } from './writes.ts';

/** @param serial the scenario's runs without faults */
export function causeOf(calls: Calls, serial: readonly CaseRun[]): Cause {
  return withCalls(calls, commandCause(calls.run, calls.writes, serial));
}

function commandCause(run: CaseRun, writes: Writes, serial: readonly CaseRun[]): Cause {
  const { violation, warnings, stage } = run;
  const [first] = stage.injected;
  const kind = first?.fault.fault;
  const isInterleaving = kind === 'pause' || kind === 'skip-time';
  const forbidden =
    violation?.kind === 'failOn' ? warnings.find(({ name }) => name === violation.invariant) : undefined;
  const warning = forbidden?.lesson ? forbidden : warnings.find(({ name }) => isInterleaving && adviceByWarning[name]);
  const last = writes.applied.findLast((write) => writes.isSuspect(write));
  const cited = cite({ fault: first?.step, last: last === first?.step ? undefined : last });
  if (warning) return { warning, cited: warningCitations(run, warning, findRace(run, writes, serial)) ?? cited };
  if (forbidden && kind !== 'pause') return { warning: forbidden, cited };
  if (kind === 'server-error')
    return { cited, remedy: first?.step.command.transaction ? 'abortedTransaction' : 'rejectedCommand' };
  if (first && !isInterleaving) return interruptionCause(run, first, writes, serial) ?? { cited };
  if (!first && !backgroundRace(stage.trace)) return { cited };
  const cause = interleavingCause(run, writes, serial);
  if (kind === 'skip-time' && cause) return { ...cause, remedy: 'lease' };
  if (first?.step.outlives) return { cited, ...cause, remedy: 'earlyResponse' };
  return cause ?? { cited };
}

function raceCitations({ snapshot, check, missed, dependent, damage }: Race): Citation[] {
  const own = [...new Set([dependent ?? [], damage ?? []].flat())].sort((a, b) => a.issuedAt - b.issuedAt);
  return [
    ...cite({ snapshot, check, missed }),
    ...own.flatMap((step) => cite(step.reply?.error ? { failed: step } : { write: step })),
  ];
}

function interleavingCause(run: CaseRun, writes: Writes, serial: readonly CaseRun[]): Cause | undefined {
  const { trace, injected } = run.stage;
  const paused = injected[0]?.step;
  const early = paused?.attempt && earlyJob(paused, trace.steps, writes);
  if (early) return early;
  const race = findRace(run, writes, serial);
  if (race) {
    const { check, missed, dependent } = race;
    const remedy = raceRemedy(race, trace.steps);
    const isSameWork = dependent?.command.statement.shape === missed.command.statement.shape;
    const isUnclaimed =
      isSameWork &&
      (mayCheckOutside(run) || (!check.attempt && !check.within && !missed.attempt && remedy !== 'lostUpdate'));
    return { cited: raceCitations(race), remedy: isUnclaimed ? 'unclaimedWork' : remedy };
  }
  const [conflict, check] = backgroundRace(trace) ?? [];
  if (check) return { cited: cite({ conflict, check }), remedy: 'unclaimedWork' };
  const later = writes.applied.filter((write) => write.parent === paused?.parent && sentAt(write) >= sentAt(paused));
  const write = writes.likeliest(later).find((one) => conflictOf(one, writes.applied));
  return write && { cited: cite({ conflict: conflictOf(write, writes.applied), write }) };
}

/** Recognizes background work that a request started before it committed the data that the work uses. */
function earlyJob({ parent }: Execution, steps: readonly Execution[], writes: Writes): Cause | undefined {
  const own = writes.applied.filter((write) => write.parent === parent);
  for (const check of steps.filter((step) => !step.attempt && step.after && step.overtakes && isSql(step))) {
    const published = own.findLast(
      (write) => !isSql(write) && !isBookkeeping(write) && writes.visibleAt(write) < sentAt(check),
    );
    const missed = own.find((write) => writes.visibleAt(write) > (check.time ?? 0) && affects(write, check, writes));
    if (published && missed) return { cited: cite({ published, check, missed }), remedy: 'earlyJob' };
  }
  return undefined;
}

/** Returns the latest earlier command with which another request wrote or locked the same rows or key. */
function conflictOf(step: Execution, steps: readonly Execution[]): Execution | undefined {
  return steps
    .filter((one) => sharesStore(one, step))
    .findLast(
      ({ parent, command, time = 0 }) =>
        parent !== step.parent &&
        time < sentAt(step) &&
        ['write', 'lock'].includes(command.statement.role) &&
        command.statement.subjects.some((one) => step.command.statement.subjects.includes(one)) &&
        !isDisjoint(step.command, command),
    );
}

function warningCitations(
  { stage }: CaseRun,
  { name, line }: AppWarning,
  race: Race | undefined,
): Citation[] | undefined {
  const { steps } = stage.trace;
  const failed = name === 'deadlock' && steps.find(({ reply }) => /deadlock/i.test(reply?.error?.message ?? ''));
  if (failed) return cite({ conflict: conflictOf(failed, steps), failed });
  if (!name.startsWith('released-')) return undefined;
  const releases = steps.filter(
    ({ invoke, after, command }) =>
      after &&
      invoke?.line?.file === line?.file &&
      invoke?.line?.line === line?.line &&
      /^(DEL|UNLINK|EVAL)(?!.* FROM)|unlock|release_lock/i.test(command.statement.label),
  );
  const release = releases.findLast(({ parent }) => parent === stage.injected[0]?.step.parent) ?? releases[0];
  if (name === 'released-before-commit' && race) return [...cite({ release }), ...raceCitations(race)];
  return release && cite({ conflict: conflictOf(release, steps), release });
}
