/**
 * Judges a lock of which nobody knows beforehand what will strike it. Only what a right lock cannot do, whatever the
 * faults, is called wrong; what a fault explains is not.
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

export interface WaitLimits {
  /**
   * So long a client has, undisturbed, to find that a lock is its own after it heard that a reply was lost, ms; absent: it
   * need not look, for it takes back what it may have been granted.
   */
  readonly toFindItself?: number;
  /** So long nothing happens before a client counts as left waiting, ms. */
  readonly quiet: number;
}

/** In this order: two at once, a lock that no server gave, a wait for oneself, a wait in vain, a lease that is counted too long. */
export function checkLockUnderFaults(history: readonly HistoryEvent[], key: string, limits: WaitLimits): CheckResult {
  const events = withInferredOwners(history, key);
  const exclusion = checkExclusion(withGrantedLeases(events, acquisitionsOf(events, key)), key);
  if (exclusion.outcome === 'violated') return exclusion;
  return (
    unfounded(events, key) ??
    (limits.toFindItself === undefined ? undefined : waitedForItself(events, key, limits.toFindItself * 1e6)) ??
    checkLiveness(events, key, limits.quiet) ??
    checkLeaseValidity(events, key) ??
    exclusion
  );
}

/** A lock that no server gave, or that is kept after its release; and no fault explains it. */
function unfounded(events: readonly HistoryEvent[], key: string): CheckResult | undefined {
  const result = checkLock(events, key, checkExclusion);
  if (result.outcome !== 'violated') return undefined;
  if (!events.some(({ type }) => type === 'fault')) return result;
  const operations = operationsOf(events);
  const op = result.operations.at(-1) ?? -1;
  const accused = operations.get(op);
  if (!accused?.completion) return undefined;
  if (accused.invoke.operation === 'acquire') {
    const { invoke, completion } = accused;
    return wasItsOwn(events, key, invoke.process, invoke.time, completion.time) ? undefined : result;
  }
  // A release that lost a reply, or that sends nothing since the lease is over by its own clock, leaves the key to its lease.
  const commands = childrenOf(operations, op);
  const answered = commands.length > 0 && commands.every(({ completion }) => completion?.type === 'ok');
  return answered && accused.completion.value !== false ? result : undefined;
}

/** Whether the key was the process's then, perhaps since an acquire before that was never heard of; or nobody was there to see it. */
function wasItsOwn(events: readonly HistoryEvent[], key: string, process: string, from: number, to: number): boolean {
  const clients = new Set(events.flatMap((event) => (event.type === 'invoke' ? [event.process] : [])));
  const blind = events.some((event) => {
    if (event.type !== 'fault' || clients.has(event.target)) return false;
    // A server that was dead all that time has granted nothing.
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

/** A client that waited for a lock of its own, though it had had the time to find that out. */
function waitedForItself(events: readonly HistoryEvent[], key: string, limits: number): CheckResult | undefined {
  const operations = operationsOf(events);
  const states = indexStates(events, key);
  const disturbances = faultsByProcess(events);
  const wrong = findUnknownGrants(events, key)
    .filter(isSelfWait)
    .find(({ process, unanswered, grantedAt }) => {
      const heard = operations.get(unanswered.op)?.completion?.time;
      if (heard === undefined) return false;
      const gone = states.find({ from: grantedAt }, ({ time, owner }) => time > grantedAt && owner !== process);
      const wait = { from: heard, to: gone?.time ?? grantedAt };
      return longestFaultFree(wait, disturbances(process).filter(wait)) >= limits;
    });
  return wrong && selfWaitViolation(operations, key, wrong);
}
