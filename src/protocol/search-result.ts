/** What comes of a search for faults that break a client's code. */
import * as v from 'valibot';
import type { SceneInfo } from './catalogue.ts';
import { verdict } from './history.ts';
import {
  countOutcomes,
  describePoint,
  isFullyTested,
  listFaultGroups,
  type PointResult,
  pointResult,
  unreachedPoints,
} from './injection-results.ts';
import { type Text, text } from './text.ts';
import { bilingual } from './text-schema.ts';

const count = v.pipe(v.number(), v.integer(), v.minValue(0));

/** The scene that a search makes of what it has found. */
export const searchSceneId = 'break';

/** Longest that a search may be asked to take, and how long it takes unless it is said, s. */
export const searchSeconds = { most: 3600, usual: 60 } as const;

/**
 * How far a search goes, where that is not as far as its time does. whole: it takes more time if that is needed to try every place.
 * complete: like whole, and it also takes the time to run every interleaving.
 * brief: it ends with the first run that breaks the code, which is kept as it is, and leaves nothing to chance.
 */
export const searchExtents = ['whole', 'complete', 'brief'] as const;
export type SearchExtent = (typeof searchExtents)[number];

const common = {
  /** What was tried at each place; absent where the lab or an earlier find leaves no room for that. */
  places: v.optional(v.array(pointResult)),
  /**
   * The orders of the first `commands` of each of two rivals; absent where a lab has none. Those that are neither `played` nor
   * `untried` come to the same as one that was played.
   */
  orders: v.optional(v.object({ commands: count, all: count, played: count, untried: count })),
  /** With it, the search tries the same schedules in the same order. */
  seed: count,
  /** Schedules that were run until the code broke, or until the time was over. */
  tries: count,
  /** ms; without what shrinking and playing back took. */
  ms: v.number(),
};

export const searchResult = v.variant('found', [
  v.object({
    found: v.literal(false),
    ...common,
    /** Those of the lab's situations that no run has brought about, in words; absent where there is none. */
    untriedSituations: v.optional(v.array(bilingual)),
  }),
  v.object({
    found: v.literal(true),
    ...common,
    /** The schedule that broke the code, and the fewest of its faults that still do; each fault in words. None: it breaks by itself. */
    schedule: v.array(bilingual),
    shrunk: v.array(bilingual),
    /** The shrunk schedule for a program; `src/engine/search/fault-schedule.ts` says what it is made of. */
    faults: v.array(v.looseObject({ kind: v.string(), target: v.string() })),
    /** How often it was played back, and how often it broke the code then. It stops at the first. */
    playbacks: v.object({ of: count, failed: count }),
    verdict,
    /** The history of what the verdict is on: an absolute path. */
    file: v.string(),
  }),
]);
export type SearchResult = v.InferOutput<typeof searchResult>;

/** Whether the search found a failure, or tested every injection point, scripted scenario and interleaving. */
export function isComplete(result: SearchResult): boolean {
  if (result.found) return true;
  const { places, orders, untriedSituations } = result;
  return places !== undefined && isFullyTested(places) && !orders?.untried && !untriedSituations?.length;
}

/** What came of a search, in a few sentences. Of what was found, its verdict comes first. */
export function searchSummary(result: SearchResult): Text {
  const { tries } = result;
  const seconds = Math.round(result.ms / 1000);
  if (!result.found) {
    const held = result.places ? coverageSummary(result.places, result, seconds) : randomSummary(tries, seconds);
    const left = result.untriedSituations;
    if (!left) return held;
    return text(
      `${held.en} Not tried, since no run came to it: ${joinSentences(left, 'en')}`,
      `${held['zh-cn']}下面的情形没能跑出来，不算试过：${joinSentences(left, 'zh-cn')}`,
    );
  }
  const { verdict, shrunk, playbacks } = result;
  const en = shrunk.length === 0 ? 'It breaks without any fault.' : `This is enough: ${joinSentences(shrunk, 'en')}`;
  const zh = shrunk.length === 0 ? '不加任何故障就会出错。' : `只需：${joinSentences(shrunk, 'zh-cn')}`;
  const seen = replaySummary(playbacks);
  return text(
    [terminated(verdict.sentence.en, '.'), `Found after ${schedulesOf(tries)}.`, en, seen.en].filter(Boolean).join(' '),
    [terminated(verdict.sentence['zh-cn'], '。'), `试了 ${tries} 种故障组合后找到。`, zh, seen['zh-cn']].join(''),
  );
}

/** A verdict can end with an error message that has no final punctuation. */
function terminated(sentence: string, period: string): string {
  return /[.!?。！？]$/.test(sentence) ? sentence : sentence + period;
}

function schedulesOf(tries: number): string {
  return `${tries} ${tries === 1 ? 'schedule' : 'schedules'}`;
}

function randomSummary(tries: number, seconds: number): Text {
  return text(
    `${schedulesOf(tries)} in ${seconds} s, none broke it. That is no proof.`,
    `${seconds} 秒内试了 ${tries} 种故障组合，都没有攻破。但这不是证明。`,
  );
}

/** What was tried, and what not: whoever reads 'it holds' is to know how far. */
function coverageSummary(places: readonly PointResult[], { tries, orders }: SearchResult, seconds: number): Text {
  const { trials, unknown, untried, unreached } = countOutcomes(places);
  const count = places.length;
  const where = `${count} ${count === 1 ? 'place' : 'places'} between two commands`;
  const all = places.flatMap((point) => point.trials);
  if (untried > 0) {
    const done = trials - untried;
    const left = listFaultGroups(all.filter(({ outcome }) => outcome === 'untried'));
    return text(
      `Nothing broke it so far: ${done} of ${trials} trials at ${where} were over after ${seconds} s. Not yet tried everywhere: ${left.en}. Give it more time for the rest.`,
      `目前还没有攻破：两条命令之间共 ${count} 处、${trials} 项试验，${seconds} 秒内做完了 ${done} 项。还没试完的有：${left['zh-cn']}。时间给长一些，才能试完。`,
    );
  }
  const [unstruck, ...more] = unreachedPoints(places);
  if (unstruck) {
    const { en, 'zh-cn': zh } = describePoint(unstruck);
    const others = more.length > 0 ? text(` and ${more.length} more`, `等 ${more.length + 1} 处`) : text('', '');
    return text(
      `Nothing broke it so far, but not all ${where} were tried: '${en}'${others.en} did not come up again when a fault was waiting there. That is a matter of timing; search once more.`,
      `目前还没有攻破，但两条命令之间的 ${count} 处没有试全：故障等在“${zh}”${others['zh-cn']}时，代码没有再经过那里。这取决于时机，请再搜索一次。`,
    );
  }
  const kinds = listFaultGroups(all);
  // One run had no fault.
  const others = Math.max(0, tries - trials - 1);
  const ordered = orders ? interleavingSummary(orders) : text('', '');
  const open = unknown > 0 ? text(` ${unknown} proved nothing.`, `其中 ${unknown} 项没有得出结论。`) : text('', '');
  const missed =
    unreached > 0
      ? text(
          ` In ${unreached} the code took another way, and was not struck.`,
          `有 ${unreached} 项试验里代码走了别的分支，故障没有触发。`,
        )
      : text('', '');
  return text(
    `It holds: ${where}, tried with ${kinds.en}. None of these ${trials} trials broke it, nor did ${others} more runs.${open.en}${missed.en}${ordered.en}`,
    `守住了：两条命令之间共 ${count} 处，试过了${kinds['zh-cn']}。一共 ${trials} 项试验，另外又跑了 ${others} 次，都没有攻破。${open['zh-cn']}${missed['zh-cn']}${ordered['zh-cn']}`,
  );
}

function interleavingSummary({ commands, all, untried }: NonNullable<SearchResult['orders']>): Text {
  const some =
    untried > 0 ? text(`${all - untried} of the`, `试了其中 ${all - untried} 种`) : text('all', '全都试过了');
  return text(
    ` That covers ${some.en} ${all} orders in which two can send their first ${commands} commands.`,
    `两边同时开工，各自的前 ${commands} 条命令有 ${all} 种先后顺序，${some['zh-cn']}。`,
  );
}

/** How often what was found was seen again; nothing where that was at once. */
function replaySummary({ of, failed }: { readonly of: number; readonly failed: number }): Text {
  if (of === failed) return text('', '');
  if (failed === 0) {
    return text(
      `It depends on timing: none of ${of} playbacks broke it again, so the run in which it broke is shown.`,
      `这取决于时机：重放 ${of} 次都没有再次出错，因此显示的是当时出错的那次运行。`,
    );
  }
  return text(
    `It depends on timing: ${failed} of ${of} playbacks broke it.`,
    `这取决于时机：重放 ${of} 次，其中 ${failed} 次出错。`,
  );
}

export function joinSentences(sentences: readonly Text[], language: keyof Text): string {
  return sentences.map((sentence) => sentence[language]).join(language === 'en' ? ' ' : '');
}

/**
 * The scene of a schedule that was found, for the list of a lab's scenes.
 * @param faults in words; undefined where only the timeline tells them
 */
export function failureSceneInfo(processes: readonly string[], faults?: readonly Text[]): SceneInfo {
  return {
    id: searchSceneId,
    title: text('What broke it', '是什么攻破了它'),
    text: sceneText(faults),
    processes: [...processes],
  };
}

/** The same scene where it is one trial of a search, which need not break anything. */
export function faultCaseSceneInfo(processes: readonly string[], faults: readonly Text[]): SceneInfo {
  return {
    ...failureSceneInfo(processes),
    title: text('What was tried', '试过的故障'),
    text: text(joinSentences(faults, 'en'), joinSentences(faults, 'zh-cn')),
  };
}

function sceneText(faults: readonly Text[] | undefined): Text {
  if (!faults) return text('Found by a search. Its faults are on the timeline.', '由搜索找到，故障见时间线。');
  if (faults.length > 0)
    return text(`Found by a search. ${joinSentences(faults, 'en')}`, `由搜索找到。${joinSentences(faults, 'zh-cn')}`);
  return text('All do their work, and nothing disturbs them.', '所有客户端各做各的事，没有任何干扰。');
}
