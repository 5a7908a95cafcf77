/** Describes a search of the user's service that was canceled, or whose crashes are still to come. */
import type { AppSearchResult } from '../protocol/app/results.ts';
import { listFaultGroups } from '../protocol/injection-results.ts';
import { counted, joinSentences, type Text, text } from '../text/text.ts';

export const crashesUntested: Text = text('Crashes have not been tested yet.', '尚未测试宕机。');

/** Returns undefined if the search has finished or has seen a failure. */
export function partialSummary({ search, interrupted, awaitsCrashes }: AppSearchResult): Text | undefined {
  if (search.found || search.unconfirmed?.length || !(interrupted || awaitsCrashes)) return undefined;
  const { tries, places = [] } = search;
  const runs = counted(tries, 'run');
  if (!interrupted)
    return joinSentences([
      text(`Partial result: no failure in ${runs}.`, `部分结果：已运行 ${tries} 次，没有发现问题。`),
      crashesUntested,
    ]);
  const left = listFaultGroups(places.flatMap(({ trials }) => trials).filter(({ outcome }) => outcome === 'untried'));
  return joinSentences([
    text(
      `Partial result: canceled after ${runs}, none of which failed.`,
      `部分结果：运行 ${tries} 次后被取消，此前没有发现问题。`,
    ),
    left.en !== '' && text(`Not fully tested: ${left.en}.`, `尚未测完的有：${left['zh-cn']}。`),
  ]);
}
