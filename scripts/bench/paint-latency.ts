/** Calculates event-to-screen latency from the paint times recorded by the panel's test page. */
import { quantile } from './statistics.ts';

export interface Painted {
  /** One entry per paint: the total number of events drawn so far, and the paint time in epoch milliseconds. */
  readonly seen: readonly (readonly [count: number, at: number])[];
  readonly longTasks: readonly number[];
  readonly frames: number;
}

/** Returns the time in milliseconds from each timestamp to the first paint that includes its event. */
export function paintLatencies(stamps: readonly number[], seen: Painted['seen']): number[] {
  const latencies: number[] = [];
  for (const [count, at] of seen) for (const stamp of stamps.slice(latencies.length, count)) latencies.push(at - stamp);
  return latencies;
}

export function latencySummary(values: readonly number[]): string {
  const at = (share: number): string => `${quantile(values, share).toFixed(1)} ms`;
  return `p50 ${at(0.5)}, p90 ${at(0.9)}, p99 ${at(0.99)}, max ${at(1)}`;
}
