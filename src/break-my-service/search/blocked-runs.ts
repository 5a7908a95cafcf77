/** Decides whether a scenario needs something that the sandbox has blocked, or whether the service survives without it. */
import { refusalMs } from '../../servers/driver-hooks/guard-channel.ts';
import { type Blocked, type BlockedLog, neededError, siteOf } from '../isolation/blocked-log.ts';
import type { CaseRun } from '../run/run-case.ts';
import { responsesIn } from './serial-responses.ts';

/** Allows for the rounding of two processes' clocks, in milliseconds. */
const tolerance = 5;

const failedSerially = (run: CaseRun): boolean =>
  run.stage.injected.length === 0 && responsesIn([run]).some(({ status = 500 }) => status >= 500);

function suspectsOf(log: BlockedLog, run: CaseRun): Blocked[] {
  const { startedAt, stage, violation } = run;
  const timeOf = (nanoseconds: number): number => startedAt.getTime() + nanoseconds / 1e6;
  const isSerial = stage.injected.length === 0;
  const isSuspect = (blocked: Blocked): boolean => {
    const { at } = blocked;
    const isAwaited = stage.trace.attempts.some(
      ({ invoke, endedAt = Infinity }) =>
        timeOf(invoke.time) <= at + tolerance && at + refusalMs <= timeOf(endedAt) + tolerance,
    );
    if (at < timeOf(0)) return false;
    // A fault can itself fail a request, or keep it waiting.
    return (
      failedSerially(run) ||
      (isSerial && isAwaited) ||
      (!log.survived.has(siteOf(blocked)) && (isAwaited || !!violation))
    );
  };
  const all = log.take();
  for (const one of all) if (!isSuspect(one)) log.survived.add(siteOf(one));
  return all.filter(isSuspect);
}

/**
 * Returns a run, unless a request waited for a refusal or a failure followed one. Background work can coincide with
 * either, so the same must happen in a second run, except for a new refusal in a serial run that failed.
 * @throws HumanError 'app-blocked'
 */
export async function unlessBlocked(log: BlockedLog, run: () => Promise<CaseRun>): Promise<CaseRun> {
  const first = await run();
  const blocked = suspectsOf(log, first);
  const suspects = new Set(blocked.map(({ target }) => target));
  if (suspects.size === 0) return first;
  if (failedSerially(first) && blocked.some((one) => !log.survived.has(siteOf(one)))) throw neededError(blocked);
  const second = await run();
  const needed = suspectsOf(log, second).filter(({ target }) => suspects.has(target));
  if (needed.length > 0) throw neededError(needed);
  return second;
}
