/** Assembles the summary of a run in a service lab. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { ComparedValue, RunSummary } from '../../../common/protocol/run-summary.ts';
import type { Text } from '../../../common/protocol/text.ts';
import type { CheckedRun } from '../../summarize-run.ts';
import { checkerCause, toSummary } from '../summaries/explanation.ts';

/** A part of an explanation, with the events that support it. */
export interface Claim {
  readonly text: Text;
  readonly evidence: readonly (HistoryEvent | undefined)[];
}

export function claim(text: Text, ...evidence: readonly (HistoryEvent | undefined)[]): Claim {
  return { text, evidence };
}

/** Returns the checker's own explanation, for findings that no specific rule covers. */
export function checkerClaim(run: CheckedRun): Claim {
  return claim(checkerCause(run));
}

/** Undefined claims and values are omitted from the summary. */
export interface Explanation extends Partial<Pick<RunSummary, 'lucky' | 'missing'>> {
  readonly claims: readonly (Claim | undefined)[];
  readonly decisive: HistoryEvent | undefined;
}

export function summaryOf(
  consequence: Text,
  { claims, ...rest }: Explanation,
  values: readonly (ComparedValue | undefined)[],
): RunSummary {
  const sentences = claims.map((one) => one?.text);
  const evidence = claims.flatMap((one) => one?.evidence ?? []);
  return toSummary(
    consequence,
    { ...rest, sentences, evidence },
    values.filter((value) => value !== undefined),
  );
}
