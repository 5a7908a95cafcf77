/** The state of a run at one moment: what each client believes and what each server holds. */
import type { RunModel } from './run-model.ts';
import type { ClientLane, FaultSpan, Hold, KeyLane } from './run-types.ts';
import { lastIndex, latestAt, startTime } from './sorted-lists.ts';

/**
 * absent: not started; idle: started, has asked for nothing; waiting: asks for the lock; holds: has it, within its lease;
 * believes: acts as if it had it, but the lease has run out; released; lost: was told that the lock was no longer its own;
 * done: ended by itself; killed: ended by force.
 */
export type Belief = 'absent' | 'idle' | 'waiting' | 'holds' | 'believes' | 'released' | 'lost' | 'done' | 'killed';

export interface ClientState {
  readonly process: string;
  readonly belief: Belief;
  readonly hold: Hold | undefined;
  /** Attempts so far, while it waits. */
  readonly attempts: number;
  /** The freeze or pause that it is in. */
  readonly frozen: FaultSpan | undefined;
  /** The faults on its links. */
  readonly links: readonly FaultSpan[];
  /** Another client that a server names as the owner of what this one believes to hold; or the most `of` so many alike, the first of which is `service`. */
  readonly contradicted: { readonly service: string; readonly of: number; readonly owner: string } | undefined;
}

export interface KeyState {
  readonly value: string;
  readonly owner: string | null;
  readonly since: number;
  /** Lease left and its full length, ns; undefined: no lease. */
  readonly lease: { readonly left: number; readonly length: number } | undefined;
}

/** Whether a stretch of time is under way at `t`. */
export function covers(stretch: { readonly from: number; readonly to: number | undefined }, t: number): boolean {
  return stretch.from <= t && (stretch.to === undefined || t < stretch.to);
}

/** What a client believes at `t`, ns. */
export function clientAt(model: RunModel, lane: ClientLane, t: number): ClientState {
  const latest = latestAt(lane.holds, t);
  const hold = latest && (latest.until === undefined || t < latest.until) ? latest : undefined;
  const acquire = latestAt(lane.acquires, t);
  const waiting = acquire && (acquire.to === undefined || t < acquire.to) ? acquire : undefined;
  let belief: Belief = 'absent';
  if (lane.deaths.some(({ time, back }) => time <= t && t < back)) belief = 'killed';
  else if (lane.exit && t >= lane.exit.time) belief = lane.exit.killed ? 'killed' : 'done';
  else if (hold) belief = hold.leaseEnd !== undefined && t >= hold.leaseEnd ? 'believes' : 'holds';
  else if (waiting) belief = 'waiting';
  else if (latest) belief = latest.release?.reply === false && t >= (latest.release.to ?? t + 1) ? 'lost' : 'released';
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

/** What a server holds under a key at `t`, ns; undefined: nothing, the key is free. */
export function keyAt(lane: KeyLane, t: number): KeyState | undefined {
  const span = latestAt(lane.spans, t);
  if (!span || (span.to !== undefined && t >= span.to)) return undefined;
  const lease = latestAt(span.leases, t);
  return {
    value: span.value,
    owner: span.owner,
    since: span.from,
    lease: lease && { left: Math.max(0, lease.from + lease.left - t), length: lease.left },
  };
}

/** Commands that came to nothing, or have not come to anything yet. Looking at a queue and standing in it is no attempt. */
function attemptsBetween({ commands }: ClientLane, since: number, t: number): number {
  const sent = commands.slice(lastIndex(commands, since - 1, startTime) + 1, lastIndex(commands, t, startTime) + 1);
  return sent.filter(({ outcome, reply }) => outcome !== 'ok' || reply === null || reply === 0).length;
}

/** Another whom most of the servers that could have the lock name as its owner: the one server, or a majority of them. */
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
