/**
 * Judges a lock of which nobody knows beforehand what will strike it. Only what a right lock cannot do, whatever the
 * faults, is called wrong; what a fault explains is not.
 */

import type { HistoryEvent, ServerState } from '../protocol/history.ts';
import { longestPeace } from './disturbance.ts';
import { acquisitionsOf, withGrantedLeases } from './grants.ts';
import { disturbancesByProcess, indexStates } from './history-indexes.ts';
import { judgeExclusion } from './judge-exclusion.ts';
import { judgeLock } from './judge-lock.ts';
import { findUnknownGrants, isSelfWait, selfWaitViolation } from './judge-self-wait.ts';
import { judgeStranded } from './judge-stranded.ts';
import { judgeValidity } from './judge-validity.ts';
import type { Judgement } from './judgement.ts';
import { withMakers } from './makers.ts';
import { childrenOf, observerLag, operationsOf, statesOf } from './operations.ts';

export interface Patience {
  /**
   * So long a client has, undisturbed, to find that a lock is its own after it heard that a reply was lost, ms; absent: it
   * need not look, for it takes back what it may have been granted.
   */
  readonly toFindItself?: number;
  /** So long nothing happens before a client counts as left waiting, ms. */
  readonly quiet: number;
}

/** In this order: two at once, a lock that no server gave, a wait for oneself, a wait in vain, a lease that is counted too long. */
export function judgeLockUnderFaults(history: readonly HistoryEvent[], key: string, patience: Patience): Judgement {
  const events = withMakers(history, key);
  const exclusion = judgeExclusion(withGrantedLeases(events, acquisitionsOf(events, key)), key);
  if (exclusion.outcome === 'violated') return exclusion;
  return (
    unfounded(events, key) ??
    (patience.toFindItself === undefined ? undefined : waitedForItself(events, key, patience.toFindItself * 1e6)) ??
    judgeStranded(events, key, patience.quiet) ??
    judgeValidity(events, key) ??
    exclusion
  );
}

/** A lock that no server gave, or that is kept after its release; and no fault explains it. */
function unfounded(events: readonly HistoryEvent[], key: string): Judgement | undefined {
  const judgement = judgeLock(events, key, judgeExclusion);
  if (judgement.outcome !== 'violated') return undefined;
  if (!events.some(({ type }) => type === 'fault')) return judgement;
  const operations = operationsOf(events);
  const op = judgement.operations.at(-1) ?? -1;
  const accused = operations.get(op);
  if (!accused?.completion) return undefined;
  if (accused.invoke.operation === 'acquire') {
    const { invoke, completion } = accused;
    return wasItsOwn(events, key, invoke.process, invoke.time, completion.time) ? undefined : judgement;
  }
  // A release that lost a reply, or that sends nothing since the lease is over by its own clock, leaves the key to its lease.
  const commands = childrenOf(operations, op);
  const answered = commands.length > 0 && commands.every(({ completion }) => completion?.type === 'ok');
  return answered && accused.completion.value !== false ? judgement : undefined;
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
function waitedForItself(events: readonly HistoryEvent[], key: string, patience: number): Judgement | undefined {
  const operations = operationsOf(events);
  const states = indexStates(events, key);
  const disturbances = disturbancesByProcess(events);
  const wrong = findUnknownGrants(events, key)
    .filter(isSelfWait)
    .find(({ process, unanswered, grantedAt }) => {
      const heard = operations.get(unanswered.op)?.completion?.time;
      if (heard === undefined) return false;
      const gone = states.find({ from: grantedAt }, ({ time, owner }) => time > grantedAt && owner !== process);
      const wait = { from: heard, to: gone?.time ?? grantedAt };
      return longestPeace(wait, disturbances(process).filter(wait)) >= patience;
    });
  return wrong && selfWaitViolation(operations, key, wrong);
}
