/**
 * Finds the periods when a process was affected by faults. Checkers use these periods to avoid mistaking an injected
 * fault for a bug.
 */
import type { HistoryEvent } from '../protocol/history.ts';
import { runModelOf } from './run-model.ts';

/** A time range, in ns since the start of the run. `to` is Infinity if the range extends to the end of the run. */
export interface Interval {
  readonly from: number;
  readonly to: number;
}

/** Returns the intervals of all faults that target the process, its links or any service. */
export function faultIntervalsOf(events: readonly HistoryEvent[], process: string): Interval[] {
  const { operations, faults } = runModelOf(events);
  const clients = new Set([...operations.values()].map((operation) => operation.process));
  const isService = (target: string): boolean => !clients.has(target) && !target.includes('>');
  return faults
    .filter(({ target }) => target === process || target.startsWith(`${process}>`) || isService(target))
    .map(({ from, to }) => ({ from, to }));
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
