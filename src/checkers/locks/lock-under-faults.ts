/**
 * Checks a lock under arbitrary faults. It reports only behavior that a correct lock could never show, and accepts
 * anything that an injected fault could explain.
 */

import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import type { CheckResult } from '../core/check-result.ts';
import { longestFaultFree } from '../core/fault-intervals.ts';
import { faultsByProcess, indexStates } from '../core/history-indexes.ts';
import { childrenOf, observerLag, operationsOf, statesOf } from '../core/operations.ts';
import { checkExclusion } from './exclusion/mutual-exclusion.ts';
import { checkLock } from './granted-and-released.ts';
import { checkLeaseValidity } from './leases/overstated-lease.ts';
import { withInferredOwners } from './model/infer-owners.ts';
import { acquisitionsOf, withGrantedLeases } from './model/server-grants.ts';
import { checkLiveness } from './waiting/liveness.ts';
import { findUnknownGrants, isSelfWait, selfWaitViolation } from './waiting/waiting-for-own-lock.ts';

/** Limits on how long a client may wait before the checker reports a violation. */
export interface WaitLimits {
  /**
   * After detecting a lost response, a client must discover within this many milliseconds that it holds the lock. Only
   * fault-free time is measured. Omit this limit for clients that handle a lost response by releasing the lock.
   */
  readonly toFindItself?: number;
  /** Time without progress after which a client counts as stuck, in ms. */
  readonly quiet: number;
}

/**
 * Checks, in order, for two holders, a lock that was never granted or not released, a client waiting for its own lock,
 * a stuck client, and an overestimated lease.
 */
export function checkLockUnderFaults(history: readonly HistoryEvent[], key: string, limits: WaitLimits): CheckResult {
  const events = withInferredOwners(history, key);
  const exclusion = checkExclusion(withGrantedLeases(events, acquisitionsOf(events, key)), key);
  if (exclusion.outcome === 'violated') return exclusion;
  return (
    checkGrantsAndReleases(events, key) ??
    (limits.toFindItself === undefined ? undefined : waitedForItself(events, key, limits.toFindItself * 1e6)) ??
    checkLiveness(events, key, limits.quiet) ??
    checkLeaseValidity(events, key) ??
    exclusion
  );
}

/**
 * Detects a successful acquire that the server never granted, or a lock that remained after its release. Ignores
 * violations that an injected fault could explain.
 */
function checkGrantsAndReleases(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const result = checkLock(events, key, checkExclusion);
  if (result.outcome !== 'violated') return undefined;
  if (!events.some(({ type }) => type === 'fault')) return result;
  const operations = operationsOf(events);
  const op = result.operations.at(-1) ?? -1;
  const blamed = operations.get(op);
  if (!blamed?.completion) return undefined;
  if (blamed.invoke.operation === 'acquire') {
    const { invoke, completion } = blamed;
    return mayHaveOwned(events, key, invoke.process, invoke.time, completion.time) ? undefined : result;
  }
  // A release is allowed to leave the key in place if a response was lost. The same applies if the client considered
  // its lease expired and sent no command.
  const commands = childrenOf(operations, op);
  const answered = commands.length > 0 && commands.every(({ completion }) => completion?.type === 'ok');
  return answered && blamed.completion.value !== false ? result : undefined;
}

/**
 * Returns whether the process owned the key during the interval. The ownership may come from an earlier acquire whose
 * response was lost. Also returns true if the observer could have missed the grant because of a server fault.
 */
function mayHaveOwned(
  events: readonly HistoryEvent[],
  key: string,
  process: string,
  from: number,
  to: number,
): boolean {
  const clients = new Set(events.flatMap((event) => (event.type === 'invoke' ? [event.process] : [])));
  const blind = events.some((event) => {
    if (event.type !== 'fault' || clients.has(event.target)) return false;
    // Ignore an outage that covers the entire interval, because the server cannot have granted the lock while it was
    // down.
    if (event.fault === 'kill') return event.phase === 'begin' ? event.time >= from : event.time <= to + observerLag;
    return event.fault === 'restart';
  });
  if (blind) return true;
  let before: ServerState | undefined;
  for (const state of statesOf(events, key)) {
    if (state.time > to + observerLag) break;
    if (state.time >= from && state.owner === process) return true;
    if (state.time < from) before = state;
  }
  return before?.owner === process;
}

/** Finds a client that waited for a lock it already held, despite having enough time to discover that. */
function waitedForItself(events: readonly HistoryEvent[], key: string, limits: number): CheckResult | undefined {
  const operations = operationsOf(events);
  const states = indexStates(events, key);
  const faultsOf = faultsByProcess(events);
  const wrong = findUnknownGrants(events, key)
    .filter(isSelfWait)
    .find(({ process, unanswered, grantedAt }) => {
      const detectedAt = operations.get(unanswered.op)?.completion?.time;
      if (detectedAt === undefined) return false;
      const gone = states.find({ from: grantedAt }, ({ time, owner }) => time > grantedAt && owner !== process);
      const wait = { from: detectedAt, to: gone?.time ?? grantedAt };
      return longestFaultFree(wait, faultsOf(process).filter(wait)) >= limits;
    });
  return wrong && selfWaitViolation(operations, key, wrong);
}
