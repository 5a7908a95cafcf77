/** Defines the properties ("claims") that are checked when a lab is verified. */

import type { Verdict } from '../../common/protocol/history.ts';
import { HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';

export const claims = [
  'readable',
  'guides',
  'exercise',
  'solution',
  'outcome',
  'cause',
  'answer',
  'places',
  'reset',
] as const;

/** A claim about a lab, and whether verification confirmed it. */
export interface Claim {
  /**
   * - readable: The lab's files are valid.
   * - guides: The English and Chinese guides match.
   * - exercise: The starter code fails at least one scene.
   * - solution: The solution passes.
   * - outcome: A client has its expected outcome.
   * - cause: A scene has no violation when its faults are disabled.
   * - answer: A correct sample solution passes every scene, and an incorrect one fails at least one.
   * - places: Correct code passes the fault search, and every sample solution in `answers/searched` fails it.
   * - reset: A reset restores the servers to their initial state.
   */
  readonly claim: (typeof claims)[number];
  readonly scene?: string;
  readonly client?: string;
  readonly proven: boolean;
  /** Set if the claim is neither proven nor refuted, because the machine was or may have been too slow. */
  readonly inconclusive?: true;
  /** Whether the fault search reached a conclusion. This field and `seed` are set only for claims about a search. */
  readonly complete?: boolean;
  readonly seed?: number;
  /** Present if a scene that the claim relies on did not run as planned. */
  readonly incomplete?: Verdict['incomplete'];
  /** The headline of the run whose verdict `sentence` reports, if there is one. */
  readonly headline?: Text;
  readonly sentence: Text;
  /** Absolute path to the history file that provides the evidence for this result. */
  readonly history?: string;
}

/**
 * Waits for a sample solution to be verified. If the sample's patch cannot be applied, reports a verification failure
 * instead of throwing.
 */
export async function refuteIfPatchFails(
  about: Pick<Claim, 'claim' | 'client'>,
  claim: Promise<Claim>,
): Promise<Claim> {
  try {
    return await claim;
  } catch (error) {
    if (!(error instanceof HumanError) || error.code !== 'unfit-answer') throw error;
    const { text: cause, next = text('', '') } = error;
    return { ...about, proven: false, sentence: text(`${cause.en} ${next.en}`, cause['zh-cn'] + next['zh-cn']) };
  }
}
