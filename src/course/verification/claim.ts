/** What the proof of a lab is made of. */
import { HumanError } from '../../protocol/errors.ts';
import { type Text, text } from '../../protocol/text.ts';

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

/** One thing that a lab says of itself, and whether it is so. */
export interface Claim {
  /**
   * readable: its files are in order. guides: both say the same. exercise: as given, it breaks a scene.
   * solution: it holds. outcome: a client does what is said of it. cause: without its faults a scene is not violated.
   * answer: a right one holds in every scene, a wrong one breaks in some.
   * places: a search breaks no right code, and each answer that is kept for it. reset: the servers are as they were.
   */
  readonly claim: (typeof claims)[number];
  readonly scene?: string;
  readonly client?: string;
  readonly proven: boolean;
  /** For a search: whether it reached a conclusion, and its seed. */
  readonly complete?: boolean;
  readonly seed?: number;
  readonly sentence: Text;
  /** Absolute path of the history that shows it. */
  readonly history?: string;
}

/** A claim of an answer, which is refuted where that is no change of the solution. */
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
