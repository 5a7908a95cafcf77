/**
 * Judges a lock from the history alone: did two processes ever hold it at once?
 *
 * A hold begins when its process is told (the `ok` of its acquire), and ends at the earliest of: the process's next
 * release of the key being invoked, the end of the lease, the end of the process. So it is the time in which the
 * process may rightly believe that it is alone, never more, and two holds that overlap are a violation whatever the
 * network did. An acquire without a certain outcome (`info`, or no completion) may have happened or not: nobody was
 * told of it, so it proves nothing and hides nothing. A process beside itself (a re-entrant acquire) is no violation.
 */
import type { Completion, HistoryEvent } from '../../../protocol/history.ts';

/** A time in which a process held the lock: from `from` up to, not including, `to`; ns of the run. */
export interface Hold {
  readonly process: string;
  /** The acquire that won it. */
  readonly op: number;
  readonly from: number;
  readonly to: number;
  /** What ended it: a release, the lease, the end of the process, or only the end of the history. */
  readonly end: 'release' | 'lease' | 'death' | 'history';
}

/** Two holds at once: `second` began while `first` was held; both were held from `from` to `to`, ns of the run. */
export interface Overlap {
  readonly first: Hold;
  readonly second: Hold;
  readonly from: number;
  readonly to: number;
}

export interface Exclusion {
  readonly key: string;
  /** The smallest proof: of the overlaps that begin first, the shortest. */
  readonly violation: Overlap | undefined;
  /** Every hold, by its beginning. */
  readonly holds: readonly Hold[];
  /** Acquires that a client was told it had won. */
  readonly acquisitions: number;
  /** Acquires of which nobody knows whether they happened. */
  readonly unknown: number;
}

type OpenHold = { -readonly [field in keyof Hold]: Hold[field] };

interface Owner {
  /** Holds that nothing has ended yet. */
  open: OpenHold[];
  /** When the process ended; Infinity while it lives. */
  diedAt: number;
}

/**
 * Checks that no two processes held `key` at once. O(n) for events in the order of time, O(n log n) otherwise;
 * a million operations take well under a second.
 */
export function analyzeHolds(events: readonly HistoryEvent[], key: string): Exclusion {
  const { holds, acquisitions, unknown } = collectHolds(events, key);
  return { key, violation: firstOverlap(holds), holds, acquisitions, unknown };
}

function collectHolds(events: readonly HistoryEvent[], key: string): Omit<Exclusion, 'key' | 'violation'> {
  const all: OpenHold[] = [];
  const owners = new Map<string, Owner>();
  const pending = new Set<number>();
  let acquisitions = 0;
  let unknown = 0;
  let lastTime = 0;

  const ownerOf = (process: string): Owner => {
    const known = owners.get(process);
    if (known !== undefined) return known;
    const owner: Owner = { open: [], diedAt: Number.POSITIVE_INFINITY };
    owners.set(process, owner);
    return owner;
  };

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
  for (const owner of owners.values()) endHolds(owner, lastTime, 'history');
  return { holds: inOrder(all), acquisitions, unknown: unknown + pending.size };
}

function beginHold(owner: Owner, won: Completion): OpenHold {
  const lease = won.lease ? won.lease.from + won.lease.length : Number.POSITIVE_INFINITY;
  const hold: OpenHold = { process: won.process, op: won.op, from: won.time, to: lease, end: 'lease' };
  // What a client sent in its last instant is read after its death was written down.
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

/** By beginning, without those that were over before they began. Events nearly always come in order: then no sort. */
function inOrder(all: readonly OpenHold[]): readonly Hold[] {
  const holds: Hold[] = [];
  let sorted = true;
  for (const hold of all) {
    if (hold.to <= hold.from) continue;
    const last = holds.at(-1);
    if (last !== undefined && last.from > hold.from) sorted = false;
    holds.push(hold);
  }
  return sorted ? holds : holds.sort((a, b) => a.from - b.from);
}

function firstOverlap(holds: readonly Hold[]): Overlap | undefined {
  /** Of the holds so far the one that lasts longest, and the longest of any other process than that one's. */
  let longest: Hold | undefined;
  let beside: Hold | undefined;
  for (const hold of holds) {
    const rival = longest?.process === hold.process ? beside : longest;
    if (rival !== undefined && rival.to > hold.from) return shortestAt(holds, hold.from);
    if (longest === undefined || hold.to > longest.to) {
      if (longest?.process !== hold.process) beside = longest;
      longest = hold;
    } else if (longest.process !== hold.process && (beside === undefined || hold.to > beside.to)) {
      beside = hold;
    }
  }
  return undefined;
}

/** The shortest of the overlaps that begin at `time`. */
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
