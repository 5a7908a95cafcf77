/** Decides what a scene's verdict shows about the code under test. */
import type { Verdict } from './history.ts';

/** Returns whether a scene passed without one of its faults. Such a run counts neither for nor against the code. */
export function isUntested({ incomplete }: Pick<Verdict, 'incomplete'>): boolean {
  return incomplete?.reason === 'fault-not-injected';
}

/** Returns the outcome to display for a saved result. An untested scene appears as inconclusive. */
export function shownOutcome(
  result: Pick<Verdict, 'outcome'> & { readonly untested?: boolean | undefined },
): Verdict['outcome'] {
  return result.untested ? 'unknown' : result.outcome;
}

/** Abort reasons that are caused by the client's code and therefore count as failures. */
const clientFailures: ReadonlySet<string> = new Set(['threw', 'hung', 'ended-early', 'flooded', 'out-of-memory']);

export function isFailure({ outcome, reason = '' }: Pick<Verdict, 'outcome' | 'reason'>): boolean {
  return outcome === 'violated' || (outcome === 'aborted' && clientFailures.has(reason));
}
