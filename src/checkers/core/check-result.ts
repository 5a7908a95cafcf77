import type { HistoryEvent, Verdict } from '../../protocol/history.ts';
import type { Text } from '../../protocol/text.ts';

/** What a checker concludes: the part of a verdict that follows from the history alone. */
export interface CheckResult
  extends Pick<Verdict, 'sentence' | 'cause' | 'operations' | 'guilty' | 'line' | 'interval' | 'figures'> {
  readonly outcome: 'holds' | 'violated' | 'unknown';
  /** What was found, in the field's words: 'held-by-two'. One finding has one name in all labs, however its sentence is put. */
  readonly name: string;
}

export type LockChecker = (events: readonly HistoryEvent[], key: string) => CheckResult;

export function passed(name: string, sentence: Text, operations: number[] = []): CheckResult {
  return { outcome: 'holds', name, sentence, operations };
}

export function inconclusive(name: string, sentence: Text, operations: number[] = []): CheckResult {
  return { outcome: 'unknown', name, sentence, operations };
}
