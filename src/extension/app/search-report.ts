/** Summarizes searches for the panel. */
import type { AppReport } from '../../common/protocol/app/panel-report.ts';
import type { JobResult } from '../../common/protocol/app/process-messages.ts';
import { type AppSearchResult, untestedScenarios } from '../../common/protocol/app/results.ts';
import { isComplete } from '../../common/protocol/search-result.ts';
import { type Text, text } from '../../common/text/text.ts';
import { searchSummary } from '../../common/verdicts/search-summary.ts';

/** Returns the searches that have a result, with a note about any requested scenarios that have none. */
export function searchesOf(scenarios: readonly string[], jobs: readonly JobResult[]): AppSearchResult[] {
  const searches = jobs.flatMap((job) => (job.kind === 'search' ? job.result : []));
  const missing = scenarios.filter((name) => !searches.some(({ scenario }) => scenario === name));
  if (missing.length === 0) return searches;
  const note = untestedScenarios(missing);
  return searches.map((search) => ({ ...search, notes: [note, ...search.notes] }));
}

/** A search that was canceled or left cases untested does not count as passed. */
export function outcomeOf({ search, interrupted }: AppSearchResult): AppReport['searches'][number]['outcome'] {
  if (search.found) return search.verdict.finding?.proposed ? 'proposed' : 'violated';
  return isComplete(search) && !interrupted ? 'holds' : 'unknown';
}

export function summaryOf({ search, interrupted }: AppSearchResult): Text {
  const { tries } = search;
  const runs = `${tries} ${tries === 1 ? 'run' : 'runs'}`;
  if (search.found) return text(`Found after ${runs}.`, `运行 ${tries} 次后找到。`);
  if (!interrupted) return searchSummary(search);
  return text(`Canceled after ${runs}, none of which failed.`, `运行 ${tries} 次后被取消，此前没有发现问题。`);
}
