/** Recognizes the violations that a slow service can cause. */
import { backgroundRace } from './background-race.ts';
import { isFinal, type Violation } from './checker.ts';
import type { AppStage } from './stage.ts';

/** Returns whether a request timed out, or background work may not have finished when the data was checked. */
export function mayBeUnsettled({ trace, behavior, deployment }: AppStage, violation: Violation | undefined): boolean {
  if (!violation) return false;
  if (trace.attempts.some(({ response }) => response?.status === undefined && response?.body === 'timeout'))
    return true;
  const { written } = deployment.config;
  const hasBackground = behavior.reaction > 0 || written.has('settle') || written.has('workers');
  return hasBackground && !isFinal(violation) && !backgroundRace(trace);
}
