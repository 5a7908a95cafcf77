/**
 * Checks a lock under arbitrary faults. The checker reports only behavior that is impossible for a correct lock. Any
 * behavior that could result from an injected fault is allowed.
 */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { longestFaultFree } from '../../../common/run-model/fault-intervals.ts';
import { faultsByProcess, indexStates } from '../../../common/run-model/history-indexes.ts';
import { argumentsOf } from '../../../common/run-model/json-rows.ts';
import type { FaultInterval, RunOperation } from '../../../common/run-model/model-types.ts';
import { observerLag, succeeded, successfulAcquires } from '../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import { clientsOf } from '../../../common/run-model/run-queries.ts';
import type { CheckResult } from '../core/check-result.ts';
import { checkExclusion } from './exclusion/mutual-exclusion.ts';
import { checkLock } from './granted-and-released.ts';
import { checkLeaseValidity } from './leases/overstated-lease.ts';
import { withInferredOwners } from './model/infer-owners.ts';
import { acquisitionsOf, lastResponseOf, nextAcquire, withGrantedLeases } from './model/server-grants.ts';
import { checkLiveness } from './waiting/liveness.ts';
import { findUnknownGrants, isSelfWait, selfWaitViolation } from './waiting/waiting-for-own-lock.ts';

/** Limits on how long a client may wait before the checker reports a violation. */
export interface WaitLimits {
  /**
   * Time allowed for a client to discover that it holds the lock, in milliseconds. Timing starts when the client
   * detects a lost response. Only the longest uninterrupted period without a fault counts. Omit this limit for clients
   * that handle a lost response by releasing the lock.
   */
  readonly toFindItself?: number;
  /** A client is considered stuck after this many milliseconds without progress. */
  readonly quiet: number;
}

/**
 * Checks for the following violations, in order:
 * - Two clients held the lock at the same time.
 * - A client reported success, but the lock was never granted or never released.
 * - A client waited for a lock that it already held.
 * - A client was stuck.
 * - A client overestimated its lease.
 */
export function checkLockUnderFaults(history: readonly HistoryEvent[], key: string, limits: WaitLimits): CheckResult {
  const events = withInferredOwners(history, key);
  const safety = checkLockSafety(events, key);
  if (safety.outcome === 'violated') return safety;
  const run = runModelOf(events);
  return (
    (limits.toFindItself === undefined ? undefined : waitedForItself(run, key, limits.toFindItself * 1e6)) ??
    checkLiveness(events, key, limits.quiet) ??
    checkLeaseValidity(events, key) ??
    safety
  );
}

/** Checks the first two rules of {@link checkLockUnderFaults}, which hold however long a client is delayed. */
export function checkLockSafety(history: readonly HistoryEvent[], key: string): CheckResult {
  const events = withInferredOwners(history, key);
  const exclusion = checkExclusion(withGrantedLeases(events, acquisitionsOf(events, key)), key);
  if (exclusion.outcome === 'violated') return exclusion;
  return checkGrantsAndReleases(events, key) ?? checkUnansweredAcquires(runModelOf(events), key) ?? exclusion;
}

/**
 * Detects an `acquire` or `release` call that reported success but had no effect on the server. Ignores violations that
 * could result from an injected fault.
 */
function checkGrantsAndReleases(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const result = checkLock(events, key, checkExclusion);
  if (result.outcome !== 'violated') return undefined;
  const run = runModelOf(events);
  if (run.faults.length === 0) return result;
  const op = result.operations.at(-1) ?? -1;
  const blamed = run.operations.get(op);
  if (!blamed?.completion) return undefined;
  if (blamed.name === 'acquire') {
    return mayHaveOwned(run, key, blamed) ? undefined : result;
  }
  // A `release` call may leave the key in place in two cases. Either a response was lost, or the client sent no command
  // because it considered its lease expired.
  const commands = run.childrenOf(op);
  const answered = commands.length > 0 && commands.every(succeeded);
  return answered && blamed.completion.value !== false ? result : undefined;
}

/**
 * Checks an `acquire` call that succeeded although all of its commands failed. The history is cut off at the client's
 * next `acquire` call, whose grant would otherwise pass for a late report of this one.
 */
function checkUnansweredAcquires(run: RunModel, key: string): CheckResult | undefined {
  const unanswered = successfulAcquires(run.operations, key).find(
    ({ invoke: { op } }) => run.childrenOf(op).length > 0 && !lastResponseOf(run.operations, op),
  );
  if (!unanswered) return undefined;
  const { process, time, op } = unanswered.invoke;
  const next = nextAcquire(run, process, time);
  const result = next && checkGrantsAndReleases(run.received.slice(0, run.received.indexOf(next.invoke)), key);
  return result?.operations.at(-1) === op ? result : undefined;
}

/**
 * Returns whether the process owned the key during the interval. The process may have obtained the key in an earlier
 * `acquire` call that received no response. Also returns true if a server fault could have hidden the acquisition from
 * the observer.
 */
function mayHaveOwned(run: RunModel, key: string, { process, from, to = from }: RunOperation): boolean {
  const clients = clientsOf(run);
  // Ignore an outage that covers the entire interval, because the server cannot have granted the lock while it was
  // down.
  const mayHide = (fault: FaultInterval): boolean =>
    fault.kind === 'restart' || (fault.kind === 'kill' && (fault.from >= from || fault.to <= to + observerLag));
  if (run.faults.some((fault) => !clients.has(fault.target) && mayHide(fault))) return true;
  const states = run.statesOf(key).filter(({ time }) => time <= to + observerLag);
  const before = states.findLast(({ time }) => time < from);
  return states.some((state) => state.owner === process && (state === before || state.time >= from));
}

/**
 * Finds a client that kept waiting for a lock even though it had enough time to discover that it was already the
 * holder.
 */
function waitedForItself(run: RunModel, key: string, limits: number): CheckResult | undefined {
  const states = indexStates(run.received, key);
  const faultsOf = faultsByProcess(run.received);
  const wrong = findUnknownGrants(run.received, key)
    .filter(isSelfWait)
    .find(({ process, op, unanswered, grantedAt }) => {
      const detectedAt = run.operations.get(unanswered.op)?.completion?.time;
      if (detectedAt === undefined) return false;
      const gone = states.find({ from: grantedAt }, ({ time, owner }) => time > grantedAt && owner !== process);
      const wait = { from: detectedAt, to: gone?.time ?? grantedAt };
      // A client learns nothing from a retry whose response is also lost.
      for (const retry of run.childrenOf(op)) {
        if (retry.from < detectedAt || retry.from >= wait.to || !argumentsOf(retry).includes(key)) continue;
        if (retry.completion?.type !== 'info') break;
        wait.from = retry.completion.time;
      }
      return longestFaultFree(wait, faultsOf(process).filter(wait)) >= limits;
    });
  return wrong && selfWaitViolation(run.operations, key, wrong);
}
