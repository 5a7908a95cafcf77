/** Assembles the summary of a run in a service lab. */
import { joinSentences } from '../../checkers/core/message-formatting.ts';
import type { CheckedRun } from '../../course/summarize-run.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import type { ComparedValue, RunSummary } from '../../protocol/run-summary.ts';
import type { Text } from '../../protocol/text.ts';

/** A part of an explanation, with the events that support it. */
export interface Claim {
  readonly text: Text;
  readonly evidence: readonly (HistoryEvent | undefined)[];
}

export function claim(text: Text, ...evidence: readonly (HistoryEvent | undefined)[]): Claim {
  return { text, evidence };
}

/** Returns the checker's own explanation, for findings that no specific rule covers. */
export function checkerClaim({ verdict }: CheckedRun): Claim {
  return claim(verdict.cause ?? verdict.sentence);
}

/** Undefined claims and values are omitted from the summary. */
export interface Explanation extends Partial<Pick<RunSummary, 'lucky' | 'missing'>> {
  readonly claims: readonly (Claim | undefined)[];
  readonly decisive: HistoryEvent | undefined;
}

export function summaryOf(
  consequence: Text,
  { claims, decisive, lucky, missing = [] }: Explanation,
  values: readonly (ComparedValue | undefined)[],
): RunSummary {
  const evidence = claims.flatMap((one) => one?.evidence ?? []).flatMap((event) => event?.index ?? []);
  return {
    consequence,
    explanation: joinSentences(claims.flatMap((one) => one?.text ?? [])),
    ...(lucky && { lucky }),
    ...(decisive && { decisive: decisive.index }),
    evidence: [...new Set(evidence)].filter((index) => index !== decisive?.index).sort((a, b) => a - b),
    missing,
    values: values.filter((value) => value !== undefined),
  };
}
