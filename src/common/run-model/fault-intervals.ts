/**
 * Finds the periods when a process was affected by faults. Checkers use these periods to avoid mistaking an injected
 * fault for a bug.
 */
import type { HistoryEvent } from '../protocol/history.ts';

/** A time range, in ns since the start of the run. `to` is Infinity if the range extends to the end of the run. */
export interface Interval {
  readonly from: number;
  readonly to: number;
}

/** Returns the intervals of all faults that target the process, its links or any service. */
export function faultIntervalsOf(events: readonly HistoryEvent[], process: string): Interval[] {
  const clients = new Set(events.flatMap((event) => (event.type === 'invoke' ? [event.process] : [])));
  const found = new Map<number, { from: number; to: number }>();
  for (const event of events) {
    if (event.type !== 'fault') continue;
    const { target, phase, id, time } = event;
    // A target that is neither a client nor a link is a service.
    const concerns =
      target === process || target.startsWith(`${process}>`) || !(clients.has(target) || target.includes('>'));
    if (!concerns) continue;
    if (phase === 'begin') found.set(id, { from: time, to: Number.POSITIVE_INFINITY });
    else (found.get(id) ?? { to: 0 }).to = time;
  }
  return [...found.values()];
}

/** Returns the length of the longest fault-free part of an interval, in ns. */
export function longestFaultFree({ from, to }: Interval, faults: readonly Interval[]): number {
  let longest = 0;
  let at = from;
  for (const fault of faults.toSorted((a, b) => a.from - b.from)) {
    longest = Math.max(longest, Math.min(fault.from, to) - at);
    at = Math.max(at, fault.to);
  }
  return Math.max(longest, to - at);
}
