/** Summarizes the searches of Break My Service. */
import type { AppReport } from '../protocol/app/panel-report.ts';
import type { JobResult } from '../protocol/app/process-messages.ts';
import { type AppSearchResult, isUnconfirmed, untestedScenarios } from '../protocol/app/results.ts';
import { isComplete } from '../protocol/search-result.ts';
import { counted, joinSentences, type Text, text } from '../text/text.ts';
import { crashesUntested, partialSummary, replaying, retraction } from './partial-search.ts';
import { searchResultKinds } from './search-result-kinds.ts';
import { searchSummary } from './search-summary.ts';
import type { ResultKind } from './three-results.ts';

/** Returns each scenario's latest result. After the session, they have a note about any scenarios that have none. */
export function searchesOf(scenarios: readonly string[], jobs: readonly JobResult[], isOver = true): AppSearchResult[] {
  const results = jobs.flatMap((job) => (job.kind === 'search' ? job.result : []));
  const searches = scenarios.flatMap((name): AppSearchResult | [] => {
    const [last, previous] = results.filter(({ scenario }) => scenario === name).reverse();
    if (!last) return [];
    // An error can end a search before its replays.
    const isCut = isOver && isUnconfirmed(last);
    const note = retraction(isCut ? last : previous, last);
    return note ? { ...last, notes: [note, ...last.notes], ...(isCut && { interrupted: true }) } : last;
  });
  const missing = scenarios.filter((name) => !searches.some(({ scenario }) => scenario === name));
  if (missing.length === 0 || !isOver) return searches;
  const note = untestedScenarios(missing);
  return searches.map((search) => ({ ...search, notes: [note, ...search.notes] }));
}

/** A search that was canceled or left cases untested does not count as passed. */
export function outcomeOf({
  search,
  interrupted,
  awaitsCrashes,
}: AppSearchResult): AppReport['searches'][number]['outcome'] {
  if (search.found && search.verdict.finding?.unconfirmed) return 'unconfirmed';
  if (search.found) return search.verdict.finding?.proposed ? 'proposed' : 'violated';
  return isComplete(search) && !interrupted && !awaitsCrashes ? 'holds' : 'unknown';
}

export const resultOf = (result: AppSearchResult): ResultKind => searchResultKinds[outcomeOf(result)];

export function summaryOf(result: AppSearchResult): Text {
  const { search, awaitsCrashes } = result;
  if (!search.found) return partialSummary(result) ?? searchSummary(search);
  if (isUnconfirmed(result) && !result.interrupted) return replaying;
  const found = text(`Found after ${counted(search.tries, 'run')}.`, `运行 ${search.tries} 次后找到。`);
  return joinSentences([found, awaitsCrashes && crashesUntested]);
}
