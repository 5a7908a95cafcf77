import type { HistoryEvent, Verdict } from '../../../common/protocol/history.ts';
import type { Text } from '../../../common/text/text.ts';

/** What a failure is about, besides its `operations`. Code reads these fields, and never the verdict's wording. */
export type Subjects = Pick<Verdict, 'ids' | 'keys' | 'actor'>;

/** A checker's result: the part of a verdict that depends only on the history. */
export interface CheckResult
  extends Subjects,
    Pick<Verdict, 'sentence' | 'cause' | 'operations' | 'guilty' | 'line' | 'interval' | 'figures'> {
  readonly outcome: 'holds' | 'violated' | 'unknown';
  /** Identifier of the finding, such as 'held-by-two'. It is the same in every lab, regardless of the wording. */
  readonly name: string;
  /** What to change, if the history proves the mistake. The diagnosis then keeps this advice and `line`. */
  readonly advice?: Text | undefined;
}

export type LockChecker = (events: readonly HistoryEvent[], key: string) => CheckResult;

export function passed(name: string, sentence: Text, operations: number[] = []): CheckResult {
  return { outcome: 'holds', name, sentence, operations };
}

export function inconclusive(name: string, sentence: Text, operations: number[] = []): CheckResult {
  return { outcome: 'unknown', name, sentence, operations };
}

/** The cause of a violation and the evidence for it. */
export type Proof = Partial<Omit<CheckResult, 'outcome' | 'name' | 'sentence'>>;

export function violated(name: string, sentence: Text, { cause, operations = [], ...proof }: Proof = {}): CheckResult {
  return { outcome: 'violated', name, sentence, ...(cause && { cause }), operations, ...proof };
}
