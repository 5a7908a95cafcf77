/** Decides whether a scenario needs something that the sandbox has blocked, or whether the service survives without it. */
import { refusalMs } from '../../servers/driver-hooks/guard-channel.ts';
import { type Blocked, type BlockedLog, neededError, siteOf } from '../deploy/isolation/blocked-log.ts';
import type { AppSandbox } from '../deploy/sandbox.ts';
import type { CaseRun } from '../run/run-case.ts';
import { responsesIn } from './serial-responses.ts';

/** In milliseconds. */
const timing = {
  /** Allows for the rounding of two processes' clocks. */
  tolerance: 5,
  /** A background write that follows a refusal this closely is a reaction to it. */
  reaction: 100,
} as const;

const failedSerially = (run: CaseRun): boolean =>
  run.stage.injected.length === 0 && responsesIn([run]).some(({ status = 500 }) => status >= 500);

/** Returns whether a request outlasted a refusal, or background work went on as soon as it had ended. */
function isAwaited({ startedAt, stage: { trace, behavior } }: CaseRun, { at }: Blocked): boolean {
  const since = (nanoseconds: number): number => startedAt.getTime() + nanoseconds / 1e6 - at;
  const isLater = (time: number): boolean => since(time) >= refusalMs - timing.tolerance;
  const writes = trace.steps.filter(
    ({ attempt, command: { statement } }) =>
      !attempt && statement.role === 'write' && !behavior.polls.has(statement.shape),
  );
  return (
    trace.attempts.some(
      ({ invoke, endedAt = Infinity }) => since(invoke.time) <= timing.tolerance && isLater(endedAt),
    ) || writes.some(({ issuedAt }) => isLater(issuedAt) && since(issuedAt) < refusalMs + timing.reaction)
  );
}

function suspectsOf(log: BlockedLog, run: CaseRun): Blocked[] {
  const isSuspect = (blocked: Blocked): boolean => {
    if (blocked.at < run.startedAt.getTime() || run.planned.order.length === 0) return false;
    const isNew = !log.survived.has(siteOf(blocked));
    // A fault can itself keep a request waiting.
    const waited = (isNew || run.stage.injected.length === 0) && isAwaited(run, blocked);
    // The gate can refuse without the usual delay, so only a second run shows whether anything waits.
    return waited || blocked.link !== undefined || failedSerially(run) || (isNew && run.violation !== undefined);
  };
  const all = log.take();
  for (const one of all) if (!isSuspect(one)) log.survived.add(siteOf(one));
  return all.filter(isSuspect);
}

/**
 * Returns a run, unless its work waited for a refusal or a failure followed one. Telemetry can coincide with either, so
 * the same must happen in a second run, except for a new refusal in a serial run that failed.
 * @throws HumanError 'app-blocked'
 */
export async function unlessBlocked({ guard, gate }: AppSandbox, run: () => Promise<CaseRun>): Promise<CaseRun> {
  const log = guard.blocked;
  let first = await run();
  // A background call to a new host can outlast the run that should have learned about it.
  const mayHaveMissed = (await gate.finishFirstVisits()) && first.planned.faults.length === 0 && !first.violation;
  let blocked = suspectsOf(log, first);
  if (mayHaveMissed && blocked.length === 0) {
    first = await run();
    blocked = suspectsOf(log, first);
  }
  if (blocked.length === 0) return first;
  if (failedSerially(first) && blocked.some((one) => !log.survived.has(siteOf(one)))) throw neededError(blocked);
  const second = await run();
  const needed = suspectsOf(log, second).filter(({ target }) => blocked.some((one) => one.target === target));
  if (needed.length > 0) throw neededError(needed);
  return second;
}
