/** The injection points that a search has tested, with the outcome of each fault case. */
import * as v from 'valibot';
import { faultCaseIds, faultCases } from './fault-cases.ts';
import { sourceLine } from './history.ts';
import { publishedCaseNames, publishedNames } from './published-faults.ts';
import { type Text, text } from './text.ts';
import { bilingual } from './text-schema.ts';

/** A place between two commands, and what came of each trial there. */
export const pointResult = v.object({
  process: v.string(),
  /** The operation that issues the command: 'release'. */
  during: v.string(),
  /** Before the command is sent, or after its reply has come. */
  side: v.picklist(['before', 'after']),
  /** As people call it: 'COMMIT'. */
  command: v.string(),
  line: v.optional(sourceLine),
  /** The fault without which the code does not come here, in words; each trial here follows it. */
  behind: v.optional(bilingual),
  trials: v.array(
    v.object({
      name: v.picklist(publishedCaseNames),
      /** untried: the time was over before. unknown: the run proved nothing. unreached: the code took another way in it. */
      outcome: v.picklist(['holds', 'broke', 'unknown', 'untried', 'unreached']),
      /** What broke, as its verdict says. */
      sentence: v.optional(bilingual),
    }),
  ),
});
export type PointResult = v.InferOutput<typeof pointResult>;

type Tally = Record<'trials' | 'broke' | 'unknown' | 'untried' | 'unreached', number>;

/** Counts the fault cases, in total and for each outcome other than 'holds'. */
export function countOutcomes(places: readonly PointResult[]): Readonly<Tally> {
  const all = places.flatMap(({ trials }) => trials);
  const tally = { trials: all.length, broke: 0, unknown: 0, untried: 0, unreached: 0 };
  for (const { outcome } of all) if (outcome !== 'holds') tally[outcome] += 1;
  return tally;
}

/** The places at which nothing has struck, in any process that runs their line: the code took another way in every trial. */
export function unreachedPoints(places: readonly PointResult[]): readonly PointResult[] {
  const isInjected = ({ trials }: PointResult): boolean => trials.some(({ outcome }) => outcome !== 'unreached');
  return places.filter(
    (point) => !isInjected(point) && !places.some((other) => isSameCode(point, other) && isInjected(other)),
  );
}

/** The same place of the code in two processes. */
function isSameCode(a: PointResult, b: PointResult): boolean {
  const isSameLine = a.line !== undefined && a.line.file === b.line?.file && a.line.line === b.line.line;
  return a.process !== b.process && isSameLine && describePoint(a).en === describePoint(b).en;
}

/** Whether every place was tried, as an exercise needs it. What has proved nothing has not held. */
export function isFullyTested(places: readonly PointResult[]): boolean {
  const { unknown, untried } = countOutcomes(places);
  return unknown + untried + unreachedPoints(places).length === 0;
}

/** 'death, pause and a wrong clock' */
export function listFaultGroups(trials: PointResult['trials']): Text {
  const ids = faultCaseIds.filter((id) => trials.some(({ name }) => name === publishedNames[id]));
  const kinds = [...new Set(ids.map((id) => faultCases[id].group))];
  const en = new Intl.ListFormat('en-GB').format(kinds.map((kind) => kind.en));
  return text(en, kinds.map((kind) => kind['zh-cn']).join('、'));
}

/** How the code comes to a place that is behind a fault. */
export function describePrecondition(behind: Text): Text {
  return text(`Reached only after a fault. ${behind.en}`, `出了这个故障才会走到这里：${behind['zh-cn']}`);
}

/** Where a place is, in a few words. */
export function describePoint({ during, side, command }: Pick<PointResult, 'during' | 'side' | 'command'>): Text {
  if (side === 'before') return text(`${during}, before ${command}`, `${during}：发出 ${command} 之前`);
  return text(`${during}, after ${command}`, `${during}：${command} 之后`);
}
