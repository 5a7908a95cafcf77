/**
 * A brute-force oracle for mutual exclusion. The oracle applies the definition directly and shares no code with the
 * checker. Some `acquire` calls have unknown outcomes, so the oracle tries every combination of success and failure.
 * For each combination, it counts the lock holders at every moment.
 */
import type { HistoryEvent } from '../../../../../src/common/protocol/history.ts';

interface Grant {
  readonly process: string;
  readonly key: string;
  /** Index of the event that granted the lock. */
  readonly at: number;
  readonly from: number;
  readonly leaseEnd: number;
}

/**
 * Records whether a process holds the lock at each sampled moment. Samples are half a time unit apart, so they cover
 * both the event times and the gaps between events.
 */
interface Held {
  readonly process: string;
  readonly moments: readonly boolean[];
}

export interface OracleVerdict {
  /**
   * Whether two processes definitely held the lock at the same time. The overlap must occur even if every `acquire`
   * call with an unknown outcome failed.
   */
  readonly violated: boolean;
  /** The start time and duration of the earliest overlap. If several overlaps start together, the shortest is used. */
  readonly first: { readonly from: number; readonly shortest: number } | undefined;
}

export function judgeSlowly(events: readonly HistoryEvent[], key: string): OracleVerdict {
  const { certain, possible } = grantsOf(events, key);
  const held = certain.map((grant) => hold(events, grant));
  const maybe = possible.map((grant) => hold(events, grant));
  for (let assignment = 0; assignment < 2 ** maybe.length; assignment++) {
    const happened = maybe.filter((_, i) => (assignment >> i) & 1);
    if (overlappingMoments([...held, ...happened]).length === 0) return { violated: false, first: undefined };
  }
  const [from = Number.NaN] = overlappingMoments(held);
  let shortest = Number.POSITIVE_INFINITY;
  for (const [i, a] of held.entries()) {
    for (const b of held.slice(i + 1)) {
      const together = overlappingMoments([a, b]);
      if (together[0] === from) shortest = Math.min(shortest, together.length / 2);
    }
  }
  return { violated: true, first: { from: from / 2, shortest } };
}

function overlappingMoments(held: readonly Held[]): number[] {
  const overlapping: number[] = [];
  for (let moment = 0; moment < (held[0]?.moments.length ?? 0); moment++) {
    const holders = new Set(held.filter((h) => h.moments[moment]).map((h) => h.process));
    if (holders.size > 1) overlapping.push(moment);
  }
  return overlapping;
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
  const lastTransition = before.findLast((e) => isExit(e, grant.process) || isStart(e, grant.process));
  if (lastTransition !== undefined && isExit(lastTransition, grant.process)) return false;
  const after = events.slice(grant.at + 1);
  return !after.some((e) => e.time <= moment && (isRelease(e, grant) || isExit(e, grant.process)));
}

function isRelease(event: HistoryEvent, grant: Grant): boolean {
  if (event.type !== 'invoke' || event.operation !== 'release') return false;
  return event.process === grant.process && event.key === grant.key;
}

function isExit(event: HistoryEvent, process: string): boolean {
  if (event.type === 'fault') return event.fault === 'kill' && event.phase === 'begin' && event.target === process;
  return event.type === 'life' && event.phase === 'exit' && event.of === process;
}

function isStart(event: HistoryEvent, process: string): boolean {
  if (event.type === 'fault') return event.fault === 'kill' && event.phase === 'end' && event.target === process;
  return event.type === 'life' && event.phase === 'start' && event.of === process;
}

/**
 * Returns the `acquire` calls for `key` in two groups: calls that definitely succeeded, and calls that may have
 * succeeded.
 */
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
      // Assume the longest possible hold, which starts when the request was sent.
      possible.push({ process, key, at: invokedAt, from: event.time, leaseEnd: Number.POSITIVE_INFINITY });
    }
  }
  return { certain, possible };
}
