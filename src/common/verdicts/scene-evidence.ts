/** Decides what a scene's verdict shows about the code under test. */
import type { Verdict } from '../protocol/history.ts';
import { type Text, text } from '../text/text.ts';

/** Returns whether a scene passed without one of its faults. Such a run counts neither for nor against the code. */
export function isUntested({ incomplete }: Pick<Verdict, 'incomplete'>): boolean {
  return incomplete?.reason === 'fault-not-injected';
}

/** Returns the outcome to display for a saved result. A run that neither passed nor failed is undecided. */
export function shownOutcome(
  result: Pick<Verdict, 'outcome' | 'reason'> & { readonly untested?: boolean | undefined },
): Verdict['outcome'] {
  if (isFailure(result)) return 'violated';
  return result.outcome === 'holds' && !result.untested ? 'holds' : 'unknown';
}

/** Abort reasons that are caused by the client's code and therefore count as failures. */
const clientFailures: ReadonlySet<string> = new Set(['threw', 'hung', 'ended-early', 'flooded', 'out-of-memory']);

export function isFailure({ outcome, reason = '' }: Pick<Verdict, 'outcome' | 'reason'>): boolean {
  return outcome === 'violated' || (outcome === 'aborted' && clientFailures.has(reason));
}

/** The name of the inconclusive verdict for a failure that replays did not confirm. */
export const notReproduced = 'not-reproduced';

/** Describes a failure that replays did not confirm. */
export function unconfirmedFailure({ sentence }: Pick<Verdict, 'sentence'>): Text {
  return text(
    `Replays did not confirm this failure, which a slow machine can cause: ${sentence.en}`,
    `重放未能确认下面的失败，它可能是机器运行缓慢造成的：${sentence['zh-cn']}`,
  );
}

/** Returns whether a run says nothing about the code, because the machine was or may have been too slow. */
export function isInconclusiveFromLoad(verdict: Pick<Verdict, 'outcome' | 'reason' | 'name' | 'busy'>): boolean {
  return (
    verdict.reason === 'starved' || verdict.name === notReproduced || (verdict.busy === true && !isFailure(verdict))
  );
}

export const loadCaveat = text(
  'This result is inconclusive, and does not show that the code is wrong. Try again when the machine is less busy.',
  '这个结果没有结论，并不说明代码有错。请在机器空闲一些时重试。',
);
