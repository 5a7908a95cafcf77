/**
 * Presents a quorum lock as a lock on one virtual server, so that the single-server checkers can be reused. A client
 * owns the key on the virtual server while it owns the key on a majority of the real servers. Its lease ends when too
 * few unexpired leases remain to form a majority.
 */
import type { HistoryEvent, ServerState } from '../../../../common/protocol/history.ts';
import { statesOf } from '../../../../common/run-model/operations.ts';

/** Tolerance in ns. A smaller change in a lease's end is measurement noise, not a renewal. */
const leaseTolerance = 20e6;
/** Maximum delay before a running server reports an expiration, in ns. */
const lag = 150e6;

/**
 * Events from different servers may be observed out of order by up to this many nanoseconds, because each server is
 * observed over a separate connection.
 */
const skew = 100e6;

/** The state of the lock's key on one server. */
export interface Vote {
  readonly value: string;
  readonly owner: string | null;
  /** When the lease expires, in ns since the start of the run. Infinity if there is no lease. */
  readonly leaseEnd: number;
}

/** Returns the size of a majority of `count` servers. */
export function quorumOf(count: number): number {
  return Math.floor(count / 2) + 1;
}

/** Returns the display name for a group of servers, such as 'redis-1…5'. */
export function groupName(servers: readonly string[]): string {
  return `${servers[0]}…${servers.length}`;
}

/**
 * Returns a copy of the history in which the servers appear as one virtual server for `key`. The virtual server emits a
 * state event whenever the quorum lock's owner or lease changes.
 */
export function asOneServer(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): readonly HistoryEvent[] {
  const groupStates = majorityStates(statesOf(events, key), key, servers);
  const others = events.filter((event) => event.type !== 'state' || event.key !== key);
  return [...others, ...groupStates].sort((a, b) => a.time - b.time || a.index - b.index);
}

function majorityStates(states: readonly ServerState[], key: string, servers: readonly string[]): ServerState[] {
  const votes = new Map<string, Vote>();
  /** For each server, the most recently released lock key and the time of its release. */
  const released = new Map<string, { readonly vote: Vote; readonly at: number }>();
  const groupStates: ServerState[] = [];
  /** The last state emitted for the virtual server. */
  let before: Vote | undefined;

  const report = (time: number, index: number, cause: string): void => {
    const now = majorityOf(votes, servers);
    const group = { type: 'state', index, time, service: groupName(servers), key } as const;
    const passes = now === undefined || ownerOf(now) !== (before && ownerOf(before));
    const moves =
      now !== undefined && before !== undefined && Math.abs(now.leaseEnd - before.leaseEnd) > leaseTolerance;
    if (before && passes) groupStates.push({ ...group, value: null, owner: null, left: null, cause });
    if (now && passes) groupStates.push({ ...group, ...stateOf(now, time), cause: cause === 'seen' ? cause : 'set' });
    else if (now && moves) groupStates.push({ ...group, ...stateOf(now, time), cause: 'pexpire' });
    if (passes || moves) before = now;
  };

  for (const state of states) {
    if (!servers.includes(state.service)) continue;
    const { service, time, index, value, owner, left, cause } = state;
    // A server that is down cannot report that a lease has expired.
    for (const [silent, vote] of [...votes].sort(([, a], [, b]) => a.leaseEnd - b.leaseEnd)) {
      if (vote.leaseEnd + lag > time || silent === service) continue;
      votes.delete(silent);
      report(vote.leaseEnd, index, 'expired');
    }
    const vote = votes.get(service);
    if (value === null) {
      votes.delete(service);
      if (vote && cause === 'del') released.set(service, { vote, at: time });
      report(time, index, cause);
      continue;
    }
    votes.set(service, { value, owner, leaseEnd: left === null ? Number.POSITIVE_INFINITY : time + left });
    released.delete(service);
    // If a client releases the lock immediately, one server's release may be observed before another server's grant.
    const late = [...released].filter(([, { vote, at }]) => vote.value === value && time - at <= skew);
    if (majorityOf(votes, servers) === undefined && late.length > 0) {
      for (const [server, { vote: before }] of late) votes.set(server, before);
      if (majorityOf(votes, servers)) {
        report(time, index, cause);
        for (const [server] of late) released.delete(server);
      }
      for (const [server] of late) votes.delete(server);
      report(time, index, 'del');
    } else {
      report(time, index, cause);
    }
  }
  return groupStates;
}

function stateOf({ value, owner, leaseEnd }: Vote, time: number): Pick<ServerState, 'value' | 'owner' | 'left'> {
  const left = Number.isFinite(leaseEnd) ? Math.max(0, Math.round(leaseEnd - time)) : null;
  return { value, owner, left };
}

/**
 * Returns the client that holds the key on a majority of the servers, if any. The returned lease ends when too few
 * unexpired keys remain to form a majority.
 */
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

/**
 * Returns the key's owner, or the key's value if the owner is unknown. The owner is preferred because a client may use
 * a different value on each server.
 */
function ownerOf({ owner, value }: Vote): string {
  return owner ?? value;
}
