/** Extends the critical section after a fault, so the fault's delayed effects occur while a client holds the lock. */
import type { Stage } from '../../engine/stage/stage.ts';

/** Minimum work durations in milliseconds. */
export interface MinimumWork {
  /**
   * Minimum work duration if the lock was acquired while another client was frozen or waiting for a delayed response.
   * This duration gives the stalled client time to resume and send its next command.
   */
  readonly duringStall: number;
  /**
   * Minimum work duration if the client acquired the lock in a new session. This duration ensures that any state reused
   * from the old session expires before the work ends.
   */
  readonly afterNewSession: number;
}

/**
 * Starts tracking a run. Returns a function that gives the minimum work duration, in milliseconds, for a process that
 * has just acquired the lock.
 */
export function trackMinimumWork(
  stage: Pick<Stage, 'listen'>,
  { duringStall, afterNewSession }: MinimumWork,
): (process: string) => number {
  /** Names of the processes that are frozen and the links on which responses are being held back. */
  const stalled = new Set<string>();
  const sessions = new Map<string, string>();
  const due = new Map<string, number>();
  const prolong = (process: string, ms: number): unknown => due.set(process, Math.max(ms, due.get(process) ?? 0));
  stage.listen((event) => {
    if (event.type === 'fault' && (event.fault === 'freeze' || event.fault === 'hold')) {
      if (event.phase === 'begin') stalled.add(event.target);
      else stalled.delete(event.target);
    }
    if (event.type !== 'ok') return;
    const { process, operation, session } = event;
    if (operation === 'acquire' && [...stalled].some((one) => one.split('>')[0] !== process))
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
