/** Recognizes the violations that a slow service can cause. */
import { isObservedFailure } from '../../common/protocol/app/results.ts';
import { backgroundRace } from './record/background-race.ts';
import { isFinal, type Violation } from './record/checker.ts';
import type { AppStage } from './stage.ts';

export const hasTimedOut = ({ trace }: AppStage): boolean =>
  trace.attempts.some(({ response }) => response?.status === undefined && response?.body === 'timeout');

/** Returns whether a violation is a failure to respond or to consume, or the data was checked too early. */
export function mayBeUnsettled(stage: AppStage, violation: Violation | undefined): boolean {
  if (!violation) return false;
  if (hasTimedOut(stage) || (violation.kind === 'failOn' && isObservedFailure(violation.invariant))) return true;
  const { trace, behavior, deployment } = stage;
  const { written } = deployment.config;
  const hasBackground = behavior.reaction > 0 || written.has('settle') || written.has('workers');
  return hasBackground && !isFinal(violation) && !backgroundRace(trace);
}
