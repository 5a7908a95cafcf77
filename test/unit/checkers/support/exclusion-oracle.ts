/**
 * Mutual exclusion judged the slow and obvious way, straight from the definition, sharing nothing with the checker:
 * for every way the unknown acquires can have gone, look at every moment and count who holds the lock.
 */
import type { HistoryEvent } from '../../../../src/protocol/history.ts';

interface Grant {
  readonly process: string;
  readonly key: string;
  /** Position in the history at which it took effect. */
  readonly at: number;
  readonly from: number;
  readonly leaseEnd: number;
}

/** A grant and, for each moment of the run, whether it is held then. Moments are half units of time: times, and between them. */
interface Held {
  readonly process: string;
  readonly moments: readonly boolean[];
}

export interface OracleVerdict {
  /** Whichever of the unknown acquires happened, there is a moment with two holders. */
  readonly violated: boolean;
  /** When two first held the lock, and the least time that a pair which began then held it together. */
  readonly first: { readonly from: number; readonly shortest: number } | undefined;
}

export function judgeSlowly(events: readonly HistoryEvent[], key: string): OracleVerdict {
  const { certain, possible } = grantsOf(events, key);
  const held = certain.map((grant) => hold(events, grant));
  const maybe = possible.map((grant) => hold(events, grant));
  for (let assignment = 0; assignment < 2 ** maybe.length; assignment++) {
    const happened = maybe.filter((_, i) => (assignment >> i) & 1);
    if (crowdedMoments([...held, ...happened]).length === 0) return { violated: false, first: undefined };
  }
  const [from = Number.NaN] = crowdedMoments(held);
  let shortest = Number.POSITIVE_INFINITY;
  for (const [i, a] of held.entries()) {
    for (const b of held.slice(i + 1)) {
      const together = crowdedMoments([a, b]);
      if (together[0] === from) shortest = Math.min(shortest, together.length / 2);
    }
  }
  return { violated: true, first: { from: from / 2, shortest } };
}

function crowdedMoments(held: readonly Held[]): number[] {
  const crowded: number[] = [];
  for (let moment = 0; moment < (held[0]?.moments.length ?? 0); moment++) {
    const holders = new Set(held.filter((h) => h.moments[moment]).map((h) => h.process));
    if (holders.size > 1) crowded.push(moment);
  }
  return crowded;
}

function hold(events: readonly HistoryEvent[], grant: Grant): Held {
  const moments: boolean[] = [];
  for (let moment = 0; moment < 2 * (events.at(-1)?.time ?? 0); moment++)
    moments.push(isHeld(events, grant, moment / 2));
  return { process: grant.process, moments };
}

function isHeld(events: readonly HistoryEvent[], grant: Grant, moment: number): boolean {
  if (moment < grant.from || moment >= grant.leaseEnd) return false;
  const before = events.slice(0, grant.at);
  const lastTurn = before.findLast((e) => isDeath(e, grant.process) || isBirth(e, grant.process));
  if (lastTurn !== undefined && isDeath(lastTurn, grant.process)) return false;
  const after = events.slice(grant.at + 1);
  return !after.some((e) => e.time <= moment && (isRelease(e, grant) || isDeath(e, grant.process)));
}

function isRelease(event: HistoryEvent, grant: Grant): boolean {
  if (event.type !== 'invoke' || event.operation !== 'release') return false;
  return event.process === grant.process && event.key === grant.key;
}

function isDeath(event: HistoryEvent, process: string): boolean {
  if (event.type === 'fault') return event.fault === 'kill' && event.phase === 'begin' && event.target === process;
  return event.type === 'life' && event.phase === 'exit' && event.of === process;
}

function isBirth(event: HistoryEvent, process: string): boolean {
  if (event.type === 'fault') return event.fault === 'kill' && event.phase === 'end' && event.target === process;
  return event.type === 'life' && event.phase === 'start' && event.of === process;
}

/** Acquires of the key: those that certainly happened, and those that may have. */
function grantsOf(events: readonly HistoryEvent[], key: string): { certain: Grant[]; possible: Grant[] } {
  const certain: Grant[] = [];
  const possible: Grant[] = [];
  for (const [invokedAt, event] of events.entries()) {
    if (event.type !== 'invoke' || event.operation !== 'acquire' || event.key !== key) continue;
    const { process, op } = event;
    const at = events.findIndex((e) => 'op' in e && e.op === op && e.type !== 'invoke');
    const completion = events[at];
    if (completion?.type === 'ok') {
      const leaseEnd = completion.lease ? completion.lease.from + completion.lease.length : Number.POSITIVE_INFINITY;
      certain.push({ process, key, at, from: completion.time, leaseEnd });
    } else if (completion?.type !== 'fail') {
      // If it happened, then from the moment it was sent: that is the most it can have been.
      possible.push({ process, key, at: invokedAt, from: event.time, leaseEnd: Number.POSITIVE_INFINITY });
    }
  }
  return { certain, possible };
}
