/** Derives what step mode shows from the view. */
import type { Verdict } from '../../src/common/protocol/history.ts';
import type { View } from '../../src/common/protocol/panel-state.ts';
import { foundChallengeText } from '../../src/common/protocol/step/found-failure.ts';
import { foundChallengeId, type MoveKind, parseMove } from '../../src/common/protocol/step/moves.ts';
import type { ChallengeInfo, StepState } from '../../src/common/protocol/step/step-state.ts';
import { isUntested } from '../../src/common/verdicts/scene-evidence.ts';

/** Returns the displayed position. There is none until the selected challenge has started. */
export function positionIn({ step, page, challenge }: View): StepState | undefined {
  return step && page === 'challenge' && challenge === step.challenge.id ? step : undefined;
}

export const isStepMode = (view: View): boolean => view.page === 'challenge';

export type Goal = Pick<ChallengeInfo, 'id' | 'title' | 'setup' | 'hint'>;

/** Returns the selected challenge, whether or not it has started. */
export function challengeIn(view: View): Goal | undefined {
  if (!isStepMode(view)) return undefined;
  const known = [...(view.lab?.challenges ?? []), { id: foundChallengeId, ...foundChallengeText }];
  return positionIn(view)?.challenge ?? known.find(({ id }) => id === view.challenge);
}

export const kindOf = (move: string): MoveKind => parseMove(move)?.kind ?? 'run';

/** Returns the process or key that a move affects. */
export function subjectOf(move: string): string {
  const { kind, target = '' } = parseMove(move) ?? {};
  return kind === 'expire' ? target : target.replace(/>.*/s, '');
}

/** Returns whether the position is on the code in which the fault search found a failure. */
export const isFound = ({ challenge, client }: StepState): boolean =>
  challenge.id === foundChallengeId && client === challenge.client;

/** Returns the next move of a found failure, unless the learner has departed from its moves. */
export function suggestedMove(step: StepState | undefined): string | undefined {
  if (!step || step.end || !isFound(step)) return undefined;
  const { solution } = step.challenge;
  const next = step.played.every(({ move }, i) => move === solution[i]) ? solution[step.played.length] : undefined;
  const offered = [step, ...step.actors, ...step.actors.flatMap(({ steps }) => steps)].flatMap(({ moves }) => moves);
  return offered.find((move) => move === next);
}

/** 'other' is a violation that is not the goal. A pass is 'missed' on the flawed code, and 'protected' on any other. */
export type Ending = 'reached' | 'other' | 'missed' | 'protected' | 'aborted';

export function endingOf({ end, client, challenge }: StepState, verdict: Verdict | undefined): Ending | undefined {
  if (!end || !verdict) return undefined;
  if (verdict.outcome === 'violated') return end.reached ? 'reached' : 'other';
  if (verdict.outcome !== 'holds' || isUntested(verdict)) return 'aborted';
  return client === challenge.client ? 'missed' : 'protected';
}
