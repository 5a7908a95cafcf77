/** Summarizes the runs of all lock labs. */

import { type Explanation, firstMatch, type Rule, type Summarizer } from '../../../summarize-run.ts';
import { crashedHolder, lostResponse, renewedLease, stoppedInTime, survivingSession } from './client-faults.ts';
import { replicatedLock, unacknowledgedLock } from './failover.ts';
import { failure } from './failures.ts';
import { type LockRun, type LockServers, withHolders } from './lock-run.ts';
import { delayedRestart, discardedAttempt, minorityDown, noQuorum, releasedEverywhere } from './quorum.ts';
import { explainTakeover, lateRelease, preventedWrite } from './takeovers.ts';
import { departedWaiter, orderlyTurns } from './waiting.ts';

/** The rules for passing runs. The first rule that finds its protection in the history explains the run. */
const protections: readonly Rule<LockRun>[] = [
  preventedWrite,
  stoppedInTime,
  delayedRestart,
  lateRelease,
  crashedHolder,
  unacknowledgedLock,
  replicatedLock,
  noQuorum,
  discardedAttempt,
  releasedEverywhere,
  minorityDown,
  lostResponse,
  renewedLease,
  departedWaiter,
  survivingSession,
];

/** The number of overlaps to explain in addition to the one that a rule's claims cite. */
const maxOverlaps = 2;

export function lockSummarizer(servers: LockServers = {}): Summarizer {
  return (checked) => {
    const run = withHolders(checked, servers);
    return run && (run.verdict.outcome === 'violated' ? failure(run) : protection(run));
  };
}

/** Explains a passing run, including any bars that overlap on its timeline. */
function protection(run: LockRun): Explanation {
  const found = firstMatch(run, protections, [undefined]) ?? orderlyTurns(run);
  const claims = [found.reason].flat();
  const overlaps = run.takeovers
    .filter(({ next }) => !claims.some((one) => one?.evidence?.includes(next.completion)))
    .slice(0, maxOverlaps);
  return { ...found, reason: [...claims, ...overlaps.map((one) => explainTakeover(run, one))] };
}
