/**
 * The server's word for what clients believe. A client's code can be wrong about its lock, or lie: whether it was granted,
 * for how long, and whether it was given back, is read from what the server said of the key, never from the client.
 */

import type { Completion, HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { operationsByProcess } from '../../core/history-indexes.ts';
import { type IntervalIndex, indexByGroup } from '../../core/interval-index.ts';
import {
  type Completed,
  childrenOf,
  type Operations,
  observerLag,
  operationsOf,
  statesOf,
  successfulAcquires,
} from '../../core/operations.ts';

/** On a busy machine what a server has granted is heard of later, ns. */
export const maxGrantLag = 700e6;
/** Redis tells what is left of a lease in whole milliseconds, of which the first and the last may be partly over, ns. */
const ttlResolution = 2e6;

/** A stretch in which the server kept the key for one who had asked for it. Times are ns of the run. */
export interface Grant {
  readonly state: ServerState;
  /** Until when it was the holder's by right, whatever became of the key; Infinity: it has no lease. */
  leaseEnd: number;
  /** When the server said that the key was free or another's, and its word for it; undefined: never. */
  gone: { readonly at: number; readonly cause: string } | undefined;
  /** The last time that the server said that it is still so. */
  seen: number;
}

export interface Acquisition extends Completed {
  /** undefined: the server granted the key to nobody whom this acquire can have been. */
  readonly grant: Grant | undefined;
}

/** Every acquire of `key` that its client calls won, with what the server says of it. */
export function acquisitionsOf(events: readonly HistoryEvent[], key: string): Acquisition[] {
  const grants = grantsOf(statesOf(events, key));
  const free = new Set(grants);
  const hasSessions = grants.some(({ state }) => state.session);
  const operations = operationsOf(events);
  const acquiresOf = operationsByProcess(operations, 'acquire', key);
  const grantedAt = ({ state }: Grant): number => state.time;
  const byOwner = indexByGroup(grants, ({ state }) => state.owner, grantedAt);
  const bySession = indexByGroup(grants, ({ state }) => state.session, grantedAt);
  const acquisitions = successfulAcquires(operations, key).map((operation) => {
    const { process, time } = operation.invoke;
    const next = acquiresOf(process).find({ from: time }, ({ invoke }) => invoke.time > time)?.invoke.time;
    const answer = hasSessions ? lastResponseOf(operations, operation.invoke.op) : undefined;
    const until = next ?? Number.POSITIVE_INFINITY;
    const isOwn = (grant: Grant): boolean => free.has(grant) && grant.state.owner === process;
    // A grant to its last session is the best match, then one to its process, then one whose owner is unknown.
    const grant =
      (answer?.session === undefined ? undefined : grantFor(operation, bySession(answer.session), until, isOwn)) ??
      grantFor(operation, byOwner(process), until, isOwn) ??
      grantFor(operation, byOwner(null), until, (grant) => free.has(grant));
    if (grant) {
      free.delete(grant);
      // The end of a session that it had left takes nothing from it that it would hear of.
      if (isOfOldSession(grant, answer)) grant.leaseEnd = Number.POSITIVE_INFINITY;
      else if (grant.leaseEnd === Number.POSITIVE_INFINITY)
        grant.leaseEnd = leaseByClock(operation.completion, grant.state);
    }
    return { ...operation, grant };
  });
  const winners = new Map(acquisitions.map((acquisition) => [acquisition.grant, acquisition]));
  for (const [i, grant] of grants.entries()) {
    if (grant.gone?.cause !== 'expired') continue;
    // Who was given the lock after a lease had run out came after its end, however late that was heard.
    const next = grants[i + 1] && winners.get(grants[i + 1]);
    grant.leaseEnd = Math.min(grant.leaseEnd, next?.completion.time ?? Number.POSITIVE_INFINITY);
  }
  return acquisitions;
}

/** The last answer that an acquire has had. */
export function lastResponseOf(operations: Operations, acquire: number): Completion | undefined {
  const won = operations.get(acquire)?.completion?.time ?? 0;
  return childrenOf(operations, acquire).findLast(
    ({ completion }) => completion?.type === 'ok' && completion.time <= won,
  )?.completion;
}

/** Whether an acquire's last answer came in another session than that of its node, while that one was not over yet. */
export function isOfOldSession({ state, gone }: Grant, answer: Completion | undefined): boolean {
  if (!state.session || !answer?.session || gone?.cause !== 'closeSession') return false;
  return answer.session !== state.session && answer.time < gone.at;
}

/**
 * The end of a lease of which the server knows nothing: a time beside the lock, say, that clients compare with its clock.
 * Then a client's word counts, for as long as it had asked for. A lock that goes with a session ends with that.
 */
function leaseByClock({ lease }: Completion, { session }: ServerState): number {
  return lease && !session ? lease.from + lease.length : Number.POSITIVE_INFINITY;
}

/** The same history, with each acquire's lease as the server gave it; a client's own word stays where the server has none. */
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

/** What the server kept, and for how long, one after the other. */
function grantsOf(states: readonly ServerState[]): Grant[] {
  const grants: Grant[] = [];
  let current: Grant | undefined;
  let value: string | null = null;
  for (const state of states) {
    const written = state.value !== null && (state.value !== value || !/^(seen|p?expire|persist)$/.test(state.cause));
    if (current && (written || state.value === null)) {
      current.gone ??= { at: state.time, cause: state.cause };
      // A session that ends takes its locks along, as a lease does; when, is heard a little later.
      if (state.cause === 'closeSession') current.leaseEnd = Math.min(current.leaseEnd, state.time - observerLag);
    }
    if (written) {
      current = { state, leaseEnd: 0, gone: undefined, seen: state.time };
      grants.push(current);
    } else if (state.value === null) {
      current = undefined;
    }
    if (current) {
      // A lease that was made longer while it ran is one lease; one that was made shorter ends sooner.
      current.leaseEnd = state.left === null ? Number.POSITIVE_INFINITY : state.time + state.left - ttlResolution;
      current.seen = state.time;
    }
    value = state.value;
  }
  return grants;
}

/**
 * The grant that an acquire has won: made while it was under way, and not for another process.
 * @param next when its process asked for the key again, ns: what was granted after that belongs to that acquire
 */
function grantFor(
  { invoke, completion }: Completed,
  grants: IntervalIndex<Grant>,
  next: number,
  isEligible: (grant: Grant) => boolean,
): Grant | undefined {
  const possible = { from: invoke.time, to: completion.time + maxGrantLag };
  // One that was granted, lost and granted again has the last, of which the server's word may come after the client's.
  const before = grants.findLast({ from: invoke.time, to: completion.time }, isEligible);
  const after = grants.find(
    { from: completion.time, to: Math.min(next, possible.to) },
    (grant) => isEligible(grant) && grant.state.time > completion.time && grant.state.time < next,
  );
  const wasLost = before?.gone !== undefined && before.gone.at < completion.time;
  return (wasLost ? after : undefined) ?? before ?? grants.find(possible, isEligible);
}
