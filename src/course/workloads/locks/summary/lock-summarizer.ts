/** Summarizes the runs of all lock labs. */

import type { Summarizer } from '../../../summarize-run.ts';
import { toSummary } from '../../summaries/explanation.ts';
import { crashedHolder, lostResponse, renewedLease, stoppedInTime, survivingSession } from './client-faults.ts';
import { replicatedLock, unacknowledgedLock } from './failover.ts';
import { failure } from './failures.ts';
import { type Finding, type LockRun, type LockServers, readLockRun } from './lock-run.ts';
import { delayedRestart, discardedAttempt, minorityDown, noQuorum, releasedEverywhere } from './quorum.ts';
import { explainTakeover, lateRelease, preventedWrite } from './takeovers.ts';
import { departedWaiter, orderlyTurns } from './waiting.ts';

/** The rules for passing runs. The first rule that finds its protection in the history explains the run. */
const protections: readonly ((run: LockRun) => Finding | undefined)[] = [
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

/** The number of overlaps to explain in addition to the one that a rule covers. */
const maxOverlaps = 2;

export function lockSummarizer(servers: LockServers = {}): Summarizer {
  return (checked) => {
    const run = readLockRun(checked, servers);
    const finding = run && (run.verdict.outcome === 'violated' ? failure(run) : protection(run));
    const sentences = finding?.explanation.filter((sentence) => sentence !== undefined) ?? [];
    if (!finding || sentences.length === 0) return undefined;
    return toSummary(finding.consequence, { evidence: [], ...finding, sentences }, []);
  };
}

/** Explains a passing run, including any bars that overlap on its timeline. */
function protection(run: LockRun): Finding {
  const finding =
    protections.reduce<Finding | undefined>((found, rule) => found ?? rule(run), undefined) ?? orderlyTurns(run);
  const overlaps = run.takeovers.filter((takeover) => takeover !== finding.covers).slice(0, maxOverlaps);
  return { ...finding, explanation: [...finding.explanation, ...overlaps.map((one) => explainTakeover(run, one))] };
}
