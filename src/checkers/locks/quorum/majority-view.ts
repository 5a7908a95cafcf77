/**
 * A lock that a majority of independent servers grants, as if it were granted by one: their states of the key, taken
 * together, become the states of one more server, which has the key for whoever a majority has it for, until so many of
 * their leases are over that no majority is left. What judges a lock on one server then judges this one.
 */
import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { statesOf } from '../../core/operations.ts';

/** A lease that moves by less is the same one, read again, ns. */
const same = 20e6;
/** A server tells of the end of a lease within so long, if it can tell at all, ns. */
const lag = 150e6;

/** Two servers are heard over two connections: what one says first may have happened so much later, ns. */
const skew = 100e6;

/** What one server keeps under the key. */
export interface Vote {
  readonly value: string;
  readonly owner: string | null;
  /** When its lease is over, ns of the run; Infinity: it has none. */
  readonly leaseEnd: number;
}

/** How many of `count` servers are a majority. */
export function quorumOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** How people call several servers at once: 'redis-1…5'. */
export function groupName(servers: readonly string[]): string {
  return `${servers[0]}…${servers.length}`;
}

/** The history with one state of the group in place of its servers' states of the key, wherever what a majority says changes. */
export function asOneServer(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): readonly HistoryEvent[] {
  const told = majorityStates(statesOf(events, key), key, servers);
  const others = events.filter((event) => event.type !== 'state' || event.key !== key);
  return [...others, ...told].sort((a, b) => a.time - b.time || a.index - b.index);
}

function majorityStates(states: readonly ServerState[], key: string, servers: readonly string[]): ServerState[] {
  const votes = new Map<string, Vote>();
  /** Votes that were given back a moment ago, and when. */
  const returned = new Map<string, { readonly vote: Vote; readonly at: number }>();
  const told: ServerState[] = [];
  /** As it was told last. */
  let before: Vote | undefined;

  const report = (time: number, index: number, cause: string): void => {
    const now = majorityOf(votes, servers);
    const group = { type: 'state', index, time, service: groupName(servers), key } as const;
    const passes = now === undefined || ownerOf(now) !== (before && ownerOf(before));
    const moves = now !== undefined && before !== undefined && Math.abs(now.leaseEnd - before.leaseEnd) > same;
    if (before && passes) told.push({ ...group, value: null, owner: null, left: null, cause });
    if (now && passes) told.push({ ...group, ...stateOf(now, time), cause: cause === 'seen' ? cause : 'set' });
    else if (now && moves) told.push({ ...group, ...stateOf(now, time), cause: 'pexpire' });
    if (passes || moves) before = now;
  };

  for (const state of states) {
    if (!servers.includes(state.service)) continue;
    const { service, time, index, value, owner, left, cause } = state;
    // A server that is down says nothing of a lease that is over.
    for (const [silent, vote] of [...votes].sort(([, a], [, b]) => a.leaseEnd - b.leaseEnd)) {
      if (vote.leaseEnd + lag > time || silent === service) continue;
      votes.delete(silent);
      report(vote.leaseEnd, index, 'expired');
    }
    const vote = votes.get(service);
    if (value === null) {
      votes.delete(service);
      if (vote && cause === 'del') returned.set(service, { vote, at: time });
      report(time, index, cause);
      continue;
    }
    votes.set(service, { value, owner, leaseEnd: left === null ? Number.POSITIVE_INFINITY : time + left });
    returned.delete(service);
    // Who gives the lock back as soon as it has it may be heard to do so on one server before it is heard to get it on another.
    const late = [...returned].filter(([, { vote, at }]) => vote.value === value && time - at <= skew);
    if (majorityOf(votes, servers) === undefined && late.length > 0) {
      for (const [server, { vote: before }] of late) votes.set(server, before);
      if (majorityOf(votes, servers)) {
        report(time, index, cause);
        for (const [server] of late) returned.delete(server);
      }
      for (const [server] of late) votes.delete(server);
      report(time, index, 'del');
    } else {
      report(time, index, cause);
    }
  }
  return told;
}

function stateOf({ value, owner, leaseEnd }: Vote, time: number): Pick<ServerState, 'value' | 'owner' | 'left'> {
  const left = Number.isFinite(leaseEnd) ? Math.max(0, Math.round(leaseEnd - time)) : null;
  return { value, owner, left };
}

/** Whom a majority has the key for, and when it ceases to be one. */
function majorityOf(votes: ReadonlyMap<string, Vote>, servers: readonly string[]): Vote | undefined {
  const quorum = quorumOf(servers.length);
  const byOwner = Map.groupBy(votes.values(), ownerOf);
  for (const own of byOwner.values()) {
    const ends = own.map(({ leaseEnd }) => leaseEnd).sort((a, b) => b - a);
    const [vote, leaseEnd] = [own[0], ends[quorum - 1]];
    if (vote && leaseEnd !== undefined) return { ...vote, leaseEnd };
  }
  return undefined;
}

/** A client may have a value of its own for each server. */
function ownerOf({ owner, value }: Vote): string {
  return owner ?? value;
}
