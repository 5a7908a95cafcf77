/** Assembles a summary from sentences and the events that support them. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { ComparedValue, MissingCall, RunSummary } from '../../../common/protocol/run-summary.ts';
import type { Text } from '../../../common/protocol/text.ts';
import { joinSentences } from '../../../engine/checkers/core/message-formatting.ts';
import type { CheckedRun } from '../../summarize-run.ts';

/** Why a run ended as it did. Undefined list entries are ignored. */
export interface Explanation {
  readonly sentences: readonly (Text | undefined)[];
  readonly decisive: HistoryEvent | undefined;
  readonly evidence: readonly (HistoryEvent | undefined)[];
  readonly missing?: readonly MissingCall[];
  readonly lucky?: boolean;
}

export function toSummary(consequence: Text, explanation: Explanation, values: ComparedValue[]): RunSummary {
  const { sentences, decisive, evidence, missing = [], lucky } = explanation;
  const indexes = new Set(evidence.flatMap((event) => (event && event !== decisive ? event.index : [])));
  return {
    consequence,
    explanation: joinSentences(sentences.filter((sentence) => sentence !== undefined)),
    ...(lucky && { lucky }),
    ...(decisive && { decisive: decisive.index }),
    evidence: [...indexes].sort((a, b) => a - b),
    missing: [...missing],
    values,
  };
}

/** The checker's own explanation, for failures that no rule recognizes. */
export function checkerCause({ verdict }: CheckedRun): Text {
  return verdict.cause ?? verdict.sentence;
}
