/**
 * Applies a lab's explanation of a run to its verdict. The rule that explains a failure decides its cause, evidence,
 * line and advice, and the checker's own are only defaults. No rule changes the outcome.
 */

import * as v from 'valibot';
import type { HistoryEvent, ServerState, Verdict } from '../common/protocol/history.ts';
import { type ComparedValue, type MissingCall, type RunSummary, runSummary } from '../common/protocol/run-summary.ts';
import type { Operation } from '../common/run-model/model-types.ts';
import { type RunModel, runModelOf } from '../common/run-model/run-model.ts';
import { joinSentences, type Text } from '../common/text/text.ts';
import type { Outcome } from '../engine/run/outcome.ts';

/** A verdict, or a checker's result that will become one. */
type Result = Outcome & Pick<Verdict, 'summary'>;

/** A run that passed or failed. The client's ID is omitted, so that a summary can rely only on what happened. */
export interface CheckedRun {
  /** The events, sorted by time. */
  readonly events: readonly HistoryEvent[];
  readonly model: RunModel;
  readonly verdict: Result;
}

/** An event that supports an explanation. An operation stands for its invocation. */
export type Evidence = HistoryEvent | Operation | undefined;

/** A sentence, with any events that support it. */
export type Claim = Text & { readonly evidence?: readonly Evidence[] };

export const claim = (sentence: Text, ...evidence: readonly Evidence[]): Claim => ({ ...sentence, evidence });

/** Why a run ended as it did. {@link RunSummary} describes the fields. Undefined list entries are ignored. */
export interface Explanation {
  /** Defaults to the checker's sentence. */
  readonly consequence?: Claim | undefined;
  /** Defaults to the checker's cause. */
  readonly reason?: Claim | readonly (Claim | undefined)[] | undefined;
  /** The command or operation that caused a failure. Defaults to the one that the checker blamed. */
  readonly culprit?: Operation | undefined;
  /** What to change. Give it only if the history proves the mistake, because the diagnosis then looks no further. */
  readonly advice?: Text | undefined;
  readonly decisive: Evidence;
  /** The evidence that the claims do not already carry. */
  readonly evidence?: readonly Evidence[];
  readonly missing?: readonly MissingCall[];
  readonly values?: readonly (ComparedValue | undefined)[];
  readonly lucky?: boolean;
  readonly sideBySide?: RunSummary['sideBySide'];
}

/** Explains a run, or one subject in it, such as an order. Returns undefined if the history does not match the rule. */
export type Rule<Run, Subject = void> = (run: Run, subject: Subject) => Explanation | undefined;

/** Returns undefined if the history does not support a better explanation than the verdict's own. */
export type Summarizer = Rule<CheckedRun>;

/** Applies the first rule that matches any of the subjects. */
export function firstMatch<Run, Subject>(
  run: Run,
  rules: readonly Rule<Run, Subject>[],
  subjects: readonly Subject[],
): (Explanation & { readonly subject: Subject }) | undefined {
  for (const rule of rules) {
    for (const subject of subjects) {
      const explanation = rule(run, subject);
      if (explanation) return { ...explanation, subject };
    }
  }
  return undefined;
}

/** Returns the reports that a process was waiting for a database lock between two times, in nanoseconds. */
export const lockWaits = ({ model }: CheckedRun, process: string, from = 0, to = Infinity): ServerState[] =>
  model.statesOf(`waiting/${process}`).filter(({ value, time }) => value && time > from && time < to);

const indexOf = (cited: Evidence): number | undefined => cited && ('invoke' in cited ? cited.invoke : cited).index;

/** Throws if the lab cannot interpret the history. */
export function applySummary<V extends Result>(summarize: Summarizer, events: readonly HistoryEvent[], verdict: V): V {
  const explanation = summarize({ events, verdict, model: runModelOf(events) });
  if (!explanation) return verdict;
  const { consequence, culprit, advice, decisive, missing = [], values = [], lucky, sideBySide } = explanation;
  const claims = [explanation.reason].flat().filter((one) => one !== undefined);
  const cause = claims.length > 0 ? joinSentences(claims) : verdict.cause;
  const isFailure = verdict.outcome === 'violated';
  if (!isFailure && claims.length === 0) return verdict;
  const cited = new Set([explanation, consequence, ...claims].flatMap((one) => one?.evidence ?? []).map(indexOf));
  cited.delete(indexOf(decisive));
  const summary = v.parse(runSummary, {
    consequence: consequence ?? verdict.sentence,
    explanation: cause ?? verdict.sentence,
    ...(lucky && { lucky }),
    ...(decisive && { decisive: indexOf(decisive) }),
    evidence: [...cited].filter((index) => index !== undefined).sort((a, b) => a - b),
    missing,
    values: values.filter((value) => value !== undefined),
    ...(sideBySide && { sideBySide }),
  });
  if (!isFailure) return { ...verdict, summary };
  const blamed = culprit && { guilty: culprit.invoke.op, line: culprit.invoke.line ?? culprit.completion?.line };
  return { ...verdict, summary, cause, ...blamed, ...(advice && { advice }) };
}

/** Returns the verdict unchanged if it is undecided or already has a summary. */
export function withSummary<V extends Result>(
  summarize: Summarizer | undefined,
  events: readonly HistoryEvent[],
  verdict: V,
): V {
  const isDecided = verdict.outcome === 'violated' || (verdict.outcome === 'holds' && !verdict.incomplete);
  if (!summarize || !isDecided || verdict.summary) return verdict;
  try {
    return applySummary(summarize, events, verdict);
  } catch {
    // The learner's code can store and return values of any shape. The verdict is still valid without a summary.
    return verdict;
  }
}
