/** Adds a lab's summary to a verdict. A summary explains the verdict and never changes it. */
import * as v from 'valibot';
import type { HistoryEvent, Unrecorded, Verdict } from '../common/protocol/history.ts';
import { type RunSummary, runSummary } from '../common/protocol/run-summary.ts';

/** A run that passed or failed. The client's ID is omitted, so that a summary can rely only on what happened. */
export interface CheckedRun {
  /** The events, sorted by time. */
  readonly events: readonly HistoryEvent[];
  readonly verdict: Unrecorded<Verdict>;
}

/** Returns undefined if the history does not support a better explanation than the verdict's own. */
export type Summarizer = (run: CheckedRun) => RunSummary | undefined;

export function withSummary<V extends Unrecorded<Verdict>>(
  summarize: Summarizer | undefined,
  events: readonly HistoryEvent[],
  verdict: V,
): V {
  const isDecided = verdict.outcome === 'violated' || (verdict.outcome === 'holds' && !verdict.incomplete);
  if (!summarize || !isDecided) return verdict;
  try {
    const summary = summarize({ events, verdict });
    return summary ? { ...verdict, summary: v.parse(runSummary, summary) } : verdict;
  } catch {
    // The learner's code can store and return values of any shape. The verdict is still valid without a summary.
    return verdict;
  }
}
