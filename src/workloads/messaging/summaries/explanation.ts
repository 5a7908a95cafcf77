/** The building blocks of the messaging labs' summaries. */
import { joinSentences } from '../../../checkers/core/message-formatting.ts';
import type { Operation } from '../../../checkers/core/operations.ts';
import type { CheckedRun } from '../../../course/summarize-run.ts';
import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import type { ComparedValue, MissingCall, RunSummary } from '../../../protocol/run-summary.ts';
import { type Text, text } from '../../../protocol/text.ts';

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

/** Names an order with its customer, such as "Ann's order-1". */
export function orderName({ id, customer }: { readonly id: string; readonly customer: string }): Text {
  const name = customer.charAt(0).toUpperCase() + customer.slice(1);
  return text(`${name}'s ${id}`, `${name} 的 ${id}`);
}

/** Returns a command's SQL, or an empty string if the command is not a statement. */
export function sqlOf({ invoke: { operation, value } }: Operation): string {
  return operation === 'postgres.query' && Array.isArray(value) ? String(value[0]).trim() : '';
}

/** Returns when a row was written. The observer reports the row later, after the commit. */
export function writtenAt({ since, time }: ServerState): number {
  return since ?? time;
}

export function inSameTransaction(a: ServerState, b: ServerState): boolean {
  return a.service === b.service && a.transaction === b.transaction;
}
