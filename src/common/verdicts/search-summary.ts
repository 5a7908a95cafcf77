/** Describes the result of a fault search. */
import type { SceneInfo } from '../protocol/catalogue.ts';
import {
  countOutcomes,
  countPoints,
  describePoint,
  listFaultGroups,
  type PointResult,
  unreachedPoints,
} from '../protocol/injection-results.ts';
import { isComplete, type SearchResult, solvesExercise } from '../protocol/search-result.ts';
import { faultCaseSceneId, searchSceneId } from '../protocol/search-scenes.ts';
import { counted, joinSentences, type Text, text } from '../text/text.ts';
import { describeReplays } from './diagnosis.ts';
import { headlineOf } from './headline.ts';
import { unconfirmedFailure } from './scene-evidence.ts';

/** Summarizes a search in a few sentences. If the search found a failure, its headline comes first. */
export function searchSummary(result: SearchResult): Text {
  return summarize(result, isComplete(result));
}

/** Like {@link searchSummary}, but a search passes if it solves the exercise. */
export function exerciseSearchSummary(result: SearchResult): Text {
  return summarize(result, solvesExercise(result));
}

export function untestedSituations(result: SearchResult): Text | undefined {
  if (result.found || !result.untriedSituations) return undefined;
  const left = joinSentences(result.untriedSituations);
  return text(`Not tested: ${left.en}`, `以下情形未能测试：${left['zh-cn']}`);
}

function summarize(result: SearchResult, passed: boolean): Text {
  const { tries } = result;
  const seconds = Math.round(result.ms / 1000);
  if (!result.found) {
    const [doubt] = result.unconfirmed ?? [];
    if (doubt) {
      const { en, 'zh-cn': zh } = unconfirmedFailure({ sentence: doubt });
      return text(`Undecided after ${counted(tries, 'run')}. ${en}`, `未定：运行 ${tries} 次，没有得出结论。${zh}`);
    }
    const summary = result.places
      ? coverageSummary(result.places, result, seconds, passed)
      : randomSummary(tries, seconds);
    const parts = [untestedSituations(result), summary];
    // The cause comes first, and a time limit also causes the untested situations.
    if (countOutcomes(result.places ?? []).untried > 0) parts.reverse();
    return joinSentences([!passed && text('Undecided.', '未定。'), ...parts]);
  }
  const { verdict, shrunk, requests, playbacks } = result;
  const headline = headlineOf(verdict);
  return joinSentences([
    text(terminated(headline.en, '.'), terminated(headline['zh-cn'], '。')),
    text(`Found after ${counted(tries, 'run')}.`, `运行 ${tries} 次后找到。`),
    shrunk.length === 0
      ? joinSentences([text('The code fails even without faults.', '不注入任何故障也会出错。'), requests])
      : joinSentences([text('Minimal reproduction:', '最小复现：'), requests, ...shrunk]),
    // A diagnosis reports its own replays.
    !verdict.diagnosis && replaySummary(playbacks),
  ]);
}

/** Adds a final period if needed, because a verdict can end with an unpunctuated error message. */
function terminated(sentence: string, period: string): string {
  return /[.!?。！？]$/.test(sentence) ? sentence : sentence + period;
}

function randomSummary(tries: number, seconds: number): Text {
  return text(
    `No failure found after ${counted(tries, 'run')} in ${seconds} s. This does not prove that the code is correct.`,
    `${seconds} 秒内运行了 ${tries} 次，都没有攻破。但这不能证明代码正确。`,
  );
}

/** Summarizes the coverage of a search that found no failure, including anything that was left untested. */
function coverageSummary(places: readonly PointResult[], result: SearchResult, seconds: number, passed: boolean): Text {
  const { tries, orders, timeNotSkipped } = result;
  const { trials, unknown, untried, unreached } = countOutcomes(places);
  const count = countPoints(places);
  const where = counted(count, 'injection point');
  const cases = counted(trials, 'fault case');
  const all = places.flatMap((point) => point.trials);
  if (untried > 0) {
    const done = trials - untried;
    const left = listFaultGroups(all.filter(({ outcome }) => outcome === 'untried'));
    return text(
      `No failure found so far: ran ${done} of ${cases} at ${where} in ${seconds} s. Not yet fully tested: ${left.en}. Increase the time limit to test the rest.`,
      `目前还没有攻破：共 ${count} 个注入点、${trials} 个故障用例，${seconds} 秒内完成了 ${done} 个。尚未测完的有：${left['zh-cn']}。请增加时间上限，以测完其余用例。`,
    );
  }
  const [firstUnreached, ...more] = unreachedPoints(places);
  if (firstUnreached) {
    const { en, 'zh-cn': zh } = describePoint(firstUnreached);
    const others = more.length > 0 ? text(` or ${counted(more.length, 'other point')}`, `等位置`) : text('', '');
    return text(
      `No failure found so far, but ${more.length + 1} of ${where} could not be tested: the code did not reach '${en}'${others.en} during fault injection. This depends on timing, so run the search again.`,
      `目前还没有攻破，但 ${count} 个注入点中有 ${more.length + 1} 个未能测试：注入故障时，代码没有经过“${zh}”${others['zh-cn']}。这取决于时序，请再搜索一次。`,
    );
  }
  const kinds = listFaultGroups(all.filter(({ outcome }) => outcome === 'holds'));
  // Do not count the fault-free run.
  const others = Math.max(0, tries - trials - 1);
  const additional =
    others > 0 ? text(`, or in ${counted(others, 'additional run')}`, `，另外运行了 ${others} 次`) : text('', '');
  const opening = passed ? text('Passed: no', '通过：') : text('No', '');
  const summary = text(
    `${opening.en} failure in ${cases} at ${where}${additional.en}. Faults tested: ${kinds.en}.`,
    `${opening['zh-cn']}在 ${count} 个注入点测试了 ${trials} 个故障用例${additional['zh-cn']}，都没有攻破。测试的故障：${kinds['zh-cn']}。`,
  );
  const open = text(
    `${counted(unknown, 'case')} ${unknown === 1 ? 'was' : 'were'} inconclusive.`,
    `有 ${unknown} 个用例没有得出结论。`,
  );
  const missed = text(
    `In ${counted(unreached, 'case')}, the code took a different path, so the fault was not injected.`,
    `有 ${unreached} 个用例中代码走了别的分支，故障没有触发。`,
  );
  const timeless = text(
    'Long delays were not tested, because time cannot be skipped on external servers or for code that reads certain server clocks.',
    '长时间延迟未经测试：使用外部服务器，或代码读取了某些服务器时钟时，无法跳过时间。',
  );
  const ordered = orders && interleavingSummary(orders);
  return joinSentences([summary, unknown > 0 && open, unreached > 0 && missed, ordered, timeNotSkipped && timeless]);
}

function interleavingSummary({ commands, all, untried }: NonNullable<SearchResult['orders']>): Text {
  const some =
    untried > 0 ? text(`${all - untried} of the`, `已覆盖其中 ${all - untried} 种`) : text('all', '已全部覆盖');
  return text(
    `The search covered ${some.en} ${all} interleavings of two concurrent clients (the first ${counted(commands, 'command')} of each).`,
    `两个并发客户端各自的前 ${commands} 条命令共有 ${all} 种交错顺序，${some['zh-cn']}。`,
  );
}

/** Describes how reliably the failure reproduced. */
function replaySummary({ of, failed }: { readonly of: number; readonly failed: number }): Text {
  if (of === failed) return describeReplays({ of, failed });
  if (failed === 0) {
    return text(
      `The failure depends on timing and did not recur in ${counted(of, 'replay')}, so the original run is shown.`,
      `这个问题取决于时序：重放 ${of} 次都没有复现，因此显示的是最初出错的那次运行。`,
    );
  }
  return text(
    `The failure depends on timing: it recurred in ${failed} of ${of} replays.`,
    `这个问题取决于时序：重放 ${of} 次，复现了 ${failed} 次。`,
  );
}

/**
 * Returns the scene list entry for a failing schedule.
 * @param faults The fault descriptions, or undefined if the faults are shown only on the timeline.
 */
export function failureSceneInfo(processes: readonly string[], faults?: readonly Text[]): SceneInfo {
  return {
    id: searchSceneId,
    title: text('What broke it', '是什么攻破了它'),
    text: sceneText(faults),
    processes: [...processes],
  };
}

/** Returns the scene list entry for replaying a single fault case, whether it passed or failed. */
export function faultCaseSceneInfo(processes: readonly string[], faults?: readonly Text[]): SceneInfo {
  return {
    ...failureSceneInfo(processes),
    id: faultCaseSceneId,
    title: text('Fault replay', '故障重放'),
    ...(faults && { text: joinSentences(faults) }),
  };
}

function sceneText(faults: readonly Text[] | undefined): Text {
  if (!faults)
    return text('Found by the fault search. The timeline shows the injected faults.', '由搜索找到，故障见时间线。');
  if (faults.length > 0) return joinSentences([text('Found by the fault search.', '由搜索找到。'), ...faults]);
  return text(
    'All clients run their normal workload, with no faults injected.',
    '所有客户端正常运行，不注入任何故障。',
  );
}
