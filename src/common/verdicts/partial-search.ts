/** Describes a search of the user's service that was canceled, or whose crashes are still to come. */
import { type AppSearchResult, isUnconfirmed } from '../protocol/app/results.ts';
import { listFaultGroups } from '../protocol/injection-results.ts';
import { counted, joinSentences, type Text, text } from '../text/text.ts';

export const crashesUntested: Text = text('Crashes have not been tested yet.', '尚未测试宕机。');

export const replaying: Text = text('Replaying it and locating the cause.', '正在重放并定位原因。');

/** Returns a note if a scenario's previous result was an unconfirmed finding that its next result does not confirm. */
export function retraction(previous: AppSearchResult | undefined, { search }: AppSearchResult): Text | undefined {
  if (!previous?.search.found || !isUnconfirmed(previous)) return undefined;
  const name = previous.search.verdict.finding?.invariant;
  if (search.found && search.playbacks?.failed && search.verdict.finding?.invariant === name) return undefined;
  return text(`Replays have not confirmed the earlier finding "${name}".`, `重放未能确认此前发现的问题“${name}”。`);
}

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
