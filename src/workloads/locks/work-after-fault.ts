/** Whoever gets the lock in the wake of a fault works for long, so that what the fault has left comes due meanwhile. */
import type { Stage } from '../../engine/stage/stage.ts';

/** How long work takes at the least, ms. */
export interface MinimumWork {
  /** Of one who got in while another stood still, or waited for a reply that is held: that one goes on, and does what it was about to. */
  readonly duringStall: number;
  /** Of one who got in with another session than before: what it took of the old one is gone before its work is done. */
  readonly afterNewSession: number;
}

/** Watches a run from now on. What it returns tells how long a process has to work under the lock that it has just got, ms. */
export function trackMinimumWork(
  stage: Pick<Stage, 'listen'>,
  { duringStall: beside, afterNewSession }: MinimumWork,
): (process: string) => number {
  /** Processes, and their links. */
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
    if (operation === 'acquire' && [...stalled].some((one) => one.split('>')[0] !== process)) prolong(process, beside);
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
