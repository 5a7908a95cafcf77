/**
 * Determines from the history alone whether two processes ever held a lock at the same time.
 *
 * A hold interval begins when an `acquire` call completes with `ok`. The interval ends as soon as the process calls
 * `release` for the key, the lease expires or the process exits. During the interval, the process is entitled to assume
 * exclusive access. Overlapping intervals are therefore a violation regardless of network behavior.
 *
 * An `acquire` call with an unknown outcome (`info`, or no completion) is ignored, because the call never reported
 * success. Intervals from the same process may overlap, which allows reentrant locks.
 */
import type { Completion, HistoryEvent } from '../../../../common/protocol/history.ts';
import { memoized } from '../../../../common/run-model/interval-index.ts';

/** A period in which a process held the lock: the half-open interval [from, to), in ns since the start of the run. */
export interface Hold {
  readonly process: string;
  /** The ID of the `acquire` call that obtained the lock. */
  readonly op: number;
  readonly from: number;
  readonly to: number;
  /** Why the hold ended: a release, lease expiration, process exit or the end of the history. */
  readonly end: 'release' | 'lease' | 'death' | 'history';
}

/**
 * Two overlapping hold intervals. `second` began before `first` ended. `from` and `to` are the bounds of the overlap,
 * in ns.
 */
export interface Overlap {
  readonly first: Hold;
  readonly second: Hold;
  readonly from: number;
  readonly to: number;
}

/** The result of analyzing a lock's hold intervals for mutual exclusion. */
export interface Exclusion {
  readonly key: string;
  /** The earliest overlap. If several overlaps begin at the same time, the shortest overlap is reported. */
  readonly violation: Overlap | undefined;
  /** All holds, ordered by start time. */
  readonly holds: readonly Hold[];
  /** Number of acquires that reported success. */
  readonly acquisitions: number;
  /** Number of `acquire` calls with an unknown outcome. */
  readonly unknown: number;
}

type OpenHold = { -readonly [field in keyof Hold]: Hold[field] };

interface Owner {
  /** Holds that have not ended yet. */
  open: OpenHold[];
  /** When the process exited, or Infinity while it is running. */
  diedAt: number;
}

/**
 * Checks that no two processes held `key` at the same time. Takes O(n) for chronologically ordered events and O(n log
 * n) otherwise. A million operations take well under a second.
 */
export function analyzeHolds(events: readonly HistoryEvent[], key: string): Exclusion {
  const { holds, acquisitions, unknown } = collectHolds(events, key);
  return { key, violation: firstOverlap(holds), holds, acquisitions, unknown };
}

/** Like {@link analyzeHolds}, but ignores leases: a client believes that it holds the lock until it calls `release`. */
export function analyzeBelievedHolds(events: readonly HistoryEvent[], key: string): Exclusion {
  const believed = events.map((event) => {
    if (event.type !== 'ok' || event.lease === undefined) return event;
    const { lease: _, ...won } = event;
    return won;
  });
  return analyzeHolds(believed, key);
}

function collectHolds(events: readonly HistoryEvent[], key: string): Omit<Exclusion, 'key' | 'violation'> {
  const all: OpenHold[] = [];
  const ownerOf = memoized((_process: string): Owner => ({ open: [], diedAt: Number.POSITIVE_INFINITY }));
  const pending = new Set<number>();
  let acquisitions = 0;
  let unknown = 0;
  let lastTime = 0;

  for (const event of events) {
    if (event.time > lastTime) lastTime = event.time;
    switch (event.type) {
      case 'invoke':
        if (event.key !== key) break;
        if (event.operation === 'acquire') pending.add(event.op);
        else if (event.operation === 'release') endHolds(ownerOf(event.process), event.time, 'release');
        break;
      case 'ok':
      case 'fail':
      case 'info':
        if (event.operation !== 'acquire' || !pending.delete(event.op)) break;
        if (event.type === 'info') unknown++;
        if (event.type !== 'ok') break;
        acquisitions++;
        all.push(beginHold(ownerOf(event.process), event));
        break;
      case 'fault':
        if (event.fault !== 'kill') break;
        if (event.phase === 'begin') endProcess(ownerOf(event.target), event.time);
        else ownerOf(event.target).diedAt = Number.POSITIVE_INFINITY;
        break;
      case 'life':
        if (event.phase === 'exit') endProcess(ownerOf(event.of), event.time);
        else if (event.phase === 'start') ownerOf(event.of).diedAt = Number.POSITIVE_INFINITY;
        break;
    }
  }
  for (const hold of all) endHold(hold, lastTime, 'history');
  // The holds are usually in order already, in which case sorting takes linear time.
  const holds = all.filter(({ from, to }) => from < to).sort((a, b) => a.from - b.from);
  return { holds, acquisitions, unknown: unknown + pending.size };
}

function beginHold(owner: Owner, acquired: Completion): OpenHold {
  const lease = acquired.lease ? acquired.lease.from + acquired.lease.length : Number.POSITIVE_INFINITY;
  const hold: OpenHold = { process: acquired.process, op: acquired.op, from: acquired.time, to: lease, end: 'lease' };
  // A client's last events can arrive after its crash has been recorded.
  if (owner.diedAt < hold.to) endHold(hold, owner.diedAt, 'death');
  else owner.open.push(hold);
  return hold;
}

function endProcess(owner: Owner, time: number): void {
  endHolds(owner, time, 'death');
  owner.diedAt = Math.min(owner.diedAt, time);
}

function endHolds(owner: Owner, time: number, end: Hold['end']): void {
  for (const hold of owner.open) endHold(hold, time, end);
  owner.open.length = 0;
}

function endHold(hold: OpenHold, time: number, end: Hold['end']): void {
  if (time >= hold.to) return;
  hold.to = time;
  hold.end = end;
}

function firstOverlap(holds: readonly Hold[]): Overlap | undefined {
  /**
   * Among the hold intervals seen so far, `longest` ends last. `longestOfOthers` is the last-ending interval that
   * belongs to a different process.
   */
  let longest: Hold | undefined;
  let longestOfOthers: Hold | undefined;
  for (const hold of holds) {
    const competing = longest?.process === hold.process ? longestOfOthers : longest;
    if (competing !== undefined && competing.to > hold.from) return shortestAt(holds, hold.from);
    if (longest === undefined || hold.to > longest.to) {
      if (longest?.process !== hold.process) longestOfOthers = longest;
      longest = hold;
    } else if (longest.process !== hold.process && (longestOfOthers === undefined || hold.to > longestOfOthers.to)) {
      longestOfOthers = hold;
    }
  }
  return undefined;
}

/** Returns the shortest overlap that begins at `time`. */
function shortestAt(holds: readonly Hold[], time: number): Overlap | undefined {
  const active = holds.filter((hold) => hold.from <= time && hold.to > time).sort((a, b) => a.to - b.to);
  for (const [i, a] of active.entries()) {
    for (const b of active.slice(i + 1)) {
      if (a.process === b.process || Math.max(a.from, b.from) !== time) continue;
      const [first, second] = holds.indexOf(a) < holds.indexOf(b) ? [a, b] : [b, a];
      return { first, second, from: time, to: a.to };
    }
  }
  return undefined;
}
