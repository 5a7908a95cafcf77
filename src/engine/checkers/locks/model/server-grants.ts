/**
 * Matches each `acquire` call to the lock that the server actually granted. Client code can misreport the state of its
 * lock. This module therefore reads ownership, lease durations and releases from the observed server state.
 */

import { sourceOf } from '../../../../common/faults/faults.ts';
import type { Completion, HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import { type IntervalIndex, indexByGroup } from '../../../../common/run-model/interval-index.ts';
import { leaseEndOf } from '../../../../common/run-model/lease-ends.ts';
import type { Operations, RunOperation } from '../../../../common/run-model/model-types.ts';
import {
  type Completed,
  childrenOf,
  observerLag,
  successfulAcquires,
} from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { asOneServer } from '../quorum/majority-view.ts';

/** Maximum delay before a grant is observed on a busy machine, in ns. */
export const maxGrantLag = 700e6;

/** A period in which the server stored the key for one client. Times are in ns since the start of the run. */
export interface Grant {
  readonly state: ServerState;
  /**
   * The lease's expiration time, or Infinity if there is no lease. Deleting the key early does not change this time.
   */
  leaseEnd: number;
  /**
   * The reported time and cause of the key's deletion or replacement. Undefined if the key was never deleted or
   * overwritten.
   */
  gone: { readonly at: number; readonly cause: string } | undefined;
  /** The last time that the key was observed with this owner. */
  seen: number;
  /** The grant that overwrote this one while the key still existed. */
  replacedBy?: Grant;
}

export interface Acquisition extends Completed {
  /** The matching server grant, or undefined if the server never granted the lock for this call. */
  readonly grant: Grant | undefined;
}

/** Pairs each successful `acquire` call for `key` with the matching server grant. */
export function acquisitionsOf(events: readonly HistoryEvent[], key: string): Acquisition[] {
  const run = runModelOf(events);
  const grants = grantsOf(run.statesOf(key));
  const free = new Set(grants);
  const hasSessions = grants.some(({ state }) => state.session);
  const acquiresOf = operationsByProcess(run.operations, 'acquire', key);
  const grantedAt = ({ state }: Grant): number => state.time;
  const byOwner = indexByGroup(grants, ({ state }) => state.owner, grantedAt);
  const bySession = indexByGroup(grants, ({ state }) => state.session, grantedAt);
  const acquisitions = successfulAcquires(run.operations, key).map((operation) => {
    const { process, time } = operation.invoke;
    const next = acquiresOf(process).find({ from: time }, ({ from }) => from > time)?.from;
    const response = hasSessions ? lastResponseOf(run.operations, operation.op) : undefined;
    const until = next ?? Number.POSITIVE_INFINITY;
    const isOwn = (grant: Grant): boolean => free.has(grant) && grant.state.owner === process;
    // Look first for a grant to the client's latest session. Fall back to any grant to the same process, and then to a
    // grant with no known owner.
    const grant =
      (response?.session === undefined ? undefined : grantFor(operation, bySession(response.session), until, isOwn)) ??
      grantFor(operation, byOwner(process), until, isOwn) ??
      grantFor(operation, byOwner(null), until, (grant) => free.has(grant));
    if (grant) {
      free.delete(grant);
      // A client receives no notification when its abandoned session ends. The client therefore continues to act as the
      // lock holder.
      if (isOfOldSession(grant, response)) grant.leaseEnd = Number.POSITIVE_INFINITY;
      else if (grant.leaseEnd === Number.POSITIVE_INFINITY)
        grant.leaseEnd = leaseByClock(operation.completion, grant.state);
    }
    return { invoke: operation.invoke, completion: operation.completion, grant };
  });
  // A forced expiry has an exact time, however late the observer reports it.
  for (const { target, from } of run.faults.filter(({ kind }) => kind === 'expire-session')) {
    const grant = byOwner(sourceOf(target)).findLast({ to: from });
    if (grant?.gone && grant.gone.at >= from) grant.leaseEnd = from;
  }
  const winners = new Map(acquisitions.map((acquisition) => [acquisition.grant, acquisition]));
  for (const [i, grant] of grants.entries()) {
    if (grant.gone?.cause !== 'expired') continue;
    // The expiration may have been observed late, but it necessarily happened before the next acquisition.
    const next = grants[i + 1] && winners.get(grants[i + 1]);
    grant.leaseEnd = Math.min(grant.leaseEnd, next?.completion.time ?? Number.POSITIVE_INFINITY);
  }
  return acquisitions;
}

/** Returns the last successful server response received during an `acquire` call. */
export function lastResponseOf(operations: Operations, acquire: number): Completion | undefined {
  const won = operations.get(acquire)?.completion?.time ?? 0;
  return childrenOf(operations, acquire).findLast(
    ({ completion }) => completion?.type === 'ok' && completion.time <= won,
  )?.completion;
}

/**
 * Returns whether an `acquire` call relied on a znode from an earlier session. This happens when the call completes in
 * a new session before the old session has ended.
 */
export function isOfOldSession({ state, gone }: Grant, response: Completion | undefined): boolean {
  if (!state.session || !response?.session || gone?.cause !== 'closeSession') return false;
  return response.session !== state.session && response.time < gone.at;
}

/**
 * Returns the lease expiration time recorded for the client. This time is used when the server does not enforce the
 * lease. For example, a lock may store a timestamp that clients compare with the server's clock. The recorded lease
 * lasts as long as the client requested. Returns Infinity for a session-based lock, which lasts until its session ends.
 */
function leaseByClock({ lease }: Completion, { session }: ServerState): number {
  return lease && !session ? lease.from + lease.length : Number.POSITIVE_INFINITY;
}

/**
 * Returns a copy of the history that uses the leases granted by the server instead of the leases reported by clients.
 * An `acquire` call with no matching grant is left unchanged.
 */
export function withGrantedLeases(
  events: readonly HistoryEvent[],
  acquisitions: readonly Acquisition[],
): HistoryEvent[] {
  const byOp = new Map(acquisitions.map((acquisition) => [acquisition.invoke.op, acquisition]));
  return events.map((event) => {
    const grant = event.type === 'ok' && event.operation === 'acquire' ? byOp.get(event.op)?.grant : undefined;
    if (!grant) return event;
    const { lease: _, ...won } = event as Completion;
    const from = grant.state.time;
    const length = Math.max(0, grant.leaseEnd - from);
    return Number.isFinite(length) ? { ...won, lease: { from, length } } : won;
  });
}

/** Returns the majority's view with a sample after each acquisition, which shows the latest end that its lease had. */
export function sampledMajority(all: readonly HistoryEvent[], key: string, servers: readonly string[]): HistoryEvent[] {
  const events = asOneServer(all, key, servers);
  const states = runModelOf(events).statesOf(key);
  const samples = acquisitionsOf(events, key).flatMap(({ grant, completion }): ServerState | [] => {
    const [from = Infinity, to = Infinity] = [grant?.state.time, grant?.gone?.at];
    const ends = states.filter(({ time, value }) => value !== null && time >= from && time < to).map(leaseEndOf);
    const time = Math.max(completion.time, from) + 1;
    const left = Math.max(...ends) - time;
    return grant && time < to && left > 0 && left < Infinity ? { ...grant.state, cause: 'seen', time, left } : [];
  });
  return [...events, ...samples].sort((a, b) => a.time - b.time);
}

/** Converts a key's server states into a sequence of grants. */
function grantsOf(states: readonly ServerState[]): Grant[] {
  const grants: Grant[] = [];
  let current: Grant | undefined;
  let value: string | null = null;
  for (const state of states) {
    const written = state.value !== null && (state.value !== value || !/^(seen|p?expire|persist)$/.test(state.cause));
    if (current && (written || state.value === null)) {
      current.gone ??= { at: state.time, cause: state.cause };
      // Treat the end of a session as a lease expiration. Subtract the observer lag, because the session ended before
      // it was reported.
      if (state.cause === 'closeSession') current.leaseEnd = Math.min(current.leaseEnd, state.time - observerLag);
    }
    if (written) {
      const grant = { state, leaseEnd: 0, gone: undefined, seen: state.time };
      if (current) current.replacedBy = grant;
      current = grant;
      grants.push(current);
    } else if (state.value === null) {
      current = undefined;
      // A read can find the key missing before the notification of its expiration arrives.
      const last = grants.at(-1);
      if (last?.gone?.cause === 'seen' && state.cause === 'expired') last.gone = { ...last.gone, cause: 'expired' };
    }
    if (current) {
      // Extending or shortening an active lease only changes its expiration time. No new grant is created.
      current.leaseEnd = leaseEndOf(state);
      current.seen = state.time;
    }
    value = state.value;
  }
  return grants;
}

/**
 * Returns the server grant that matches an `acquire` call. The grant must have been made during the call, allowing for
 * `maxGrantLag`. Grants to other processes are ignored.
 * @param next the start time of the process's next `acquire` call, in ns. Later grants belong to that call.
 */
function grantFor(
  { invoke, completion }: Completed,
  grants: IntervalIndex<Grant>,
  next: number,
  isEligible: (grant: Grant) => boolean,
): Grant | undefined {
  const possible = { from: invoke.time, to: completion.time + maxGrantLag };
  // If the lock was granted, lost and granted again, use the last grant. The observer may report that grant after the
  // `acquire` call returns.
  const before = grants.findLast({ from: invoke.time, to: completion.time }, isEligible);
  const after = grants.find(
    { from: completion.time, to: Math.min(next, possible.to) },
    (grant) => isEligible(grant) && grant.state.time > completion.time && grant.state.time < next,
  );
  const wasLost = before?.gone !== undefined && before.gone.at < completion.time;
  return (wasLost ? after : undefined) ?? before ?? grants.find(possible, isEligible);
}

/** Returns a process's first `acquire` call after `time`. It scans all such calls. */
export function nextAcquire(run: RunModel, process: string, time: number): RunOperation | undefined {
  return run.named('acquire').find((one) => one.process === process && one.from > time);
}
