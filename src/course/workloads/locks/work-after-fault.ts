/** Extends the critical section after a fault, so the fault's delayed effects occur while a client holds the lock. */

import { sourceOf } from '../../../common/faults/faults.ts';
import type { Stage } from '../../../engine/stage/stage.ts';

/** Minimum work durations in milliseconds. */
export interface MinimumWork {
  /**
   * The minimum work duration when another client is stalled at the time the lock is acquired. A stalled client is
   * frozen, waiting for a delayed response, or retrying an interrupted release. The extra time lets that client resume
   * and send its next command.
   */
  readonly duringStall: number;
  /**
   * The minimum work duration after a client acquires the lock in a new session. If the client has reused state from
   * its old session, that state will expire before the work ends.
   */
  readonly afterNewSession: number;
}

/**
 * Tracks a run's faults and sessions. Call the returned function when a process acquires the lock to get its minimum
 * work duration in milliseconds.
 */
export function trackMinimumWork(
  stage: Pick<Stage, 'listen'>,
  { duringStall, afterNewSession }: MinimumWork,
): (process: string) => number {
  /** Names of frozen processes and of links that are currently blocking traffic. */
  const stalled = new Set<string>();
  const releasing = new Set<string>();
  /** The processes whose current release was interrupted by a fault. */
  const retrying = new Set<string>();
  const sessions = new Map<string, string>();
  const due = new Map<string, number>();
  const prolong = (process: string, ms: number): unknown => due.set(process, Math.max(ms, due.get(process) ?? 0));
  stage.listen((event) => {
    if (event.type === 'fault' && ['freeze', 'hold', 'cut'].includes(event.fault)) {
      if (event.phase === 'begin') stalled.add(event.target);
      else stalled.delete(event.target);
      if (releasing.has(sourceOf(event.target))) retrying.add(sourceOf(event.target));
    }
    if ('operation' in event && event.operation === 'release') {
      if (event.type === 'invoke') releasing.add(event.process);
      else for (const processes of [releasing, retrying]) processes.delete(event.process);
    }
    if (event.type !== 'ok') return;
    const { process, operation, session } = event;
    if (operation === 'acquire' && [...stalled, ...retrying].some((one) => sourceOf(one) !== process))
      prolong(process, duringStall);
    if (session === undefined) return;
    if ((sessions.get(process) ?? session) !== session) prolong(process, afterNewSession);
    sessions.set(process, session);
  });
  return (process) => {
    const ms = due.get(process) ?? 0;
    due.delete(process);
    return ms;
  };
}
