/** Waits for background processes to work off their messages, so that whatever remains can be reported as lost. */
import { setTimeout as delay } from 'node:timers/promises';
import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { isDisruptive } from '../../../engine/search/injection-points.ts';
import { twelveHours } from '../../../engine/search/workload/workload.ts';
import type { Stage } from '../../../engine/stage/stage.ts';

/** After each `round` without progress, time skips by up to `skip`, so that backoffs and claims expire. In milliseconds. */
const [round, skip] = [500, 60_000];
const pollInterval = 10;

/** The settings of a workload that does its own waiting. The last two hours of the horizon are for its skips. */
export const draining = { horizon: twelveHours - 120 * skip, eventual: false } as const;

interface DrainOptions {
  /** How long the code may make no progress, in real milliseconds. */
  readonly stallTimeout?: number;
  /** Prompts the system to make progress. Runs at the start of each round. */
  nudge?(): Promise<unknown>;
}

/**
 * Returns true once no work remains. Returns false if the amount stops decreasing, or if a new fault holds the work up.
 * @param remaining Counts the outstanding work in the latest server state.
 */
export async function drain(stage: Stage, remaining: () => number, options: DrainOptions = {}): Promise<boolean> {
  const { stallTimeout = 4000, nudge } = options;
  const faults = (): number => stage.history().filter(isDisruptive).length;
  const known = faults();
  await stage.refreshState();
  for (let least = remaining(), since = performance.now(); remaining() > 0; ) {
    await nudge?.();
    for (const end = performance.now() + round; remaining() > 0 && performance.now() < end; )
      await delay(pollInterval, undefined, { signal: stage.signal });
    if (remaining() < least) {
      [least, since] = [remaining(), performance.now()];
      continue;
    }
    const allowed = stage.canSkipTimers ? stallTimeout + 2 * longestBlock(stage.history()) : Number.POSITIVE_INFINITY;
    if (faults() > known || performance.now() - since > Math.min(allowed, stage.bounds.limit)) return false;
    await stage.skipTime({ maxSkip: skip });
  }
  return true;
}

/** Returns the longest timeout of a blocking Redis read, in milliseconds. A time skip does not end such a read. */
function longestBlock(events: readonly HistoryEvent[]): number {
  return events.reduce((longest, event) => {
    const isRead = event.type === 'invoke' && event.operation.startsWith('redis.xread');
    return isRead ? Math.max(longest, Number(/\bblock,(\d+)/i.exec(String(event.value))?.[1] ?? 0)) : longest;
  }, 0);
}
