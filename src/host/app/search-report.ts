/** Summarizes the search of one scenario for the panel. */
import type { AppReport } from '../../protocol/app/panel-report.ts';
import type { AppSearchResult } from '../../protocol/app/results.ts';
import { isComplete, searchSummary } from '../../protocol/search-result.ts';
import { type Text, text } from '../../protocol/text.ts';

/** A search that was canceled or left cases untested does not count as passed. */
export function outcomeOf({ search, interrupted }: AppSearchResult): AppReport['searches'][number]['outcome'] {
  if (search.found) return 'violated';
  return isComplete(search) && !interrupted ? 'holds' : 'unknown';
}

export function summaryOf({ search, interrupted }: AppSearchResult): Text {
  const { tries } = search;
  const runs = `${tries} ${tries === 1 ? 'run' : 'runs'}`;
  if (search.found) return text(`Found after ${runs}.`, `运行 ${tries} 次后找到。`);
  if (!interrupted) return searchSummary(search);
  return text(
    `Incomplete: the search was canceled after ${runs}, none of which failed.`,
    `搜索未完成：运行 ${tries} 次后被取消，此前没有发现问题。`,
  );
}
