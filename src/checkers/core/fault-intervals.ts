/** When faults stood in a process's way: what it did or left undone then says nothing of its code. */
import type { HistoryEvent } from '../../protocol/history.ts';

/** ns of the run; Infinity: to its end. */
export interface Interval {
  readonly from: number;
  readonly to: number;
}

/** Every fault on the process, on its links or on a service. */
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

/** The longest part of a stretch, ns, in which none of the disturbances was. */
export function longestFaultFree({ from, to }: Interval, disturbances: readonly Interval[]): number {
  let longest = 0;
  let at = from;
  for (const disturbance of disturbances.toSorted((a, b) => a.from - b.from)) {
    longest = Math.max(longest, Math.min(disturbance.from, to) - at);
    at = Math.max(at, disturbance.to);
  }
  return Math.max(longest, to - at);
}
