/** The client and server state of a run at a given time. */

import type { FaultInterval, RunOperation } from '../../src/common/run-model/model-types.ts';
import { lastIndex, latestAt, startTime } from '../../src/common/run-model/sorted-lists.ts';
import type { RunModel } from './run-model.ts';
import type { ClientLane, FaultSpan, Hold, KeyLane } from './run-types.ts';

/**
 * A client's state from its own point of view:
 * - absent: not started
 * - idle: started, but has not requested a lock
 * - waiting: trying to acquire the lock
 * - holds: holding the lock within its lease
 * - believes: still acting as the holder after its lease or session has expired
 * - releasing: waiting for `release` to return
 * - unreleased: `release` has failed
 * - released: has released the lock
 * - lost: found out on release that it no longer held the lock
 * - done: exited on its own
 * - killed: terminated by force
 */
export type Belief = 'absent' | 'idle' | 'waiting' | 'holds' | 'believes' | ReleaseBelief | 'done' | 'killed';
type ReleaseBelief = 'releasing' | 'unreleased' | 'released' | 'lost';

export interface ClientState {
  readonly process: string;
  readonly belief: Belief;
  readonly hold: Hold | undefined;
  /** Number of acquisition attempts during the current wait. */
  readonly attempts: number;
  /** The client's current freeze or pause. */
  readonly frozen: FaultSpan | undefined;
  /** Active faults on the client's links. */
  readonly links: readonly FaultInterval[];
  /**
   * Present when the client believes that it holds a lock, but a majority of the servers report another owner. The `of`
   * field is the total number of servers of that kind, and the `service` field names the first such server.
   */
  readonly contradicted: { readonly service: string; readonly of: number; readonly owner: string } | undefined;
}

export interface KeyState {
  readonly value: string;
  readonly owner: string | null;
  readonly since: number;
  /** The lease's remaining time and total duration, in nanoseconds. Undefined if the key has no lease. */
  readonly lease: { readonly left: number; readonly length: number } | undefined;
}

/** Returns whether an interval contains time `t`. */
export function covers(interval: { readonly from: number; readonly to: number | undefined }, t: number): boolean {
  return interval.from <= t && (interval.to === undefined || t < interval.to);
}

/** Returns a client's state at `t` nanoseconds. */
export function clientAt(model: RunModel, lane: ClientLane, t: number): ClientState {
  const latest = latestAt(lane.holds, t);
  const hold = latest && (latest.until === undefined || t < latest.until) ? latest : undefined;
  const acquire = latestAt(lane.acquires, t);
  const waiting = acquire && covers(acquire, t) ? acquire : undefined;
  let belief: Belief = 'absent';
  if (lane.deaths.some(({ time, back }) => time <= t && t < back)) belief = 'killed';
  else if (lane.exit && t >= lane.exit.time) belief = lane.exit.killed ? 'killed' : 'done';
  else if (hold) belief = hold.leaseEnd !== undefined && t >= hold.leaseEnd ? 'believes' : 'holds';
  else if (waiting) belief = 'waiting';
  else if (latest?.release) belief = releaseAt(latest.release, t);
  else if (lane.ready !== undefined && t >= lane.ready) belief = 'idle';
  return {
    process: lane.process,
    belief,
    hold,
    attempts: waiting ? attemptsBetween(lane, waiting.from, t) : 0,
    frozen: belief === 'killed' || belief === 'done' ? undefined : lane.frozen.findLast((s) => covers(s, t)),
    links: lane.links.filter((s) => covers(s, t)),
    contradicted: hold ? otherOwner(model, hold, t) : undefined,
  };
}

function releaseAt(release: RunOperation, t: number): ReleaseBelief {
  if (covers(release, t)) return 'releasing';
  if (release.outcome !== 'ok') return 'unreleased';
  return release.reply === false ? 'lost' : 'released';
}

/** Returns a key's state at `t` nanoseconds, or undefined if the key does not exist at that time. */
export function keyAt(lane: KeyLane, t: number): KeyState | undefined {
  const span = latestAt(lane.spans, t);
  if (!span || !covers(span, t)) return undefined;
  const lease = latestAt(span.leases, t);
  return {
    value: span.value,
    owner: span.owner,
    since: span.from,
    lease: lease && { left: Math.max(0, lease.from + lease.left - t), length: lease.length },
  };
}

/**
 * Counts a client's unsuccessful and pending lock attempts. Commands that successfully read or join a queue are
 * excluded.
 */
function attemptsBetween({ commands }: ClientLane, since: number, t: number): number {
  const sent = commands.slice(lastIndex(commands, since - 1, startTime) + 1, lastIndex(commands, t, startTime) + 1);
  return sent.filter(({ outcome, reply }) => outcome !== 'ok' || reply === null || reply === 0).length;
}

/**
 * Returns the lock's actual owner if the server reports a different client than `hold.process`. If there are several
 * servers, a majority must agree on the owner.
 */
function otherOwner(model: RunModel, hold: Hold, t: number): ClientState['contradicted'] {
  for (const [kind, alike] of Map.groupBy(model.services, (lane) => lane.kind)) {
    const rows = alike.flatMap(({ keys }) => keys.filter(({ key }) => key === hold.key));
    const owners = Map.groupBy(rows, (row) => keyAt(row, t)?.owner);
    for (const [owner, own] of owners) {
      const isOther = owner && owner !== hold.process && own.length > alike.length / 2;
      if (isOther) return { service: alike[0]?.service ?? kind, of: alike.length, owner };
    }
  }
  return undefined;
}
