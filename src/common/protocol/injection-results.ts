/** The injection points that a search has tested, with the outcome of each fault case. */
import * as v from 'valibot';
import { faultCaseIds, faultCases } from '../faults/faults.ts';
import { publishedCaseNames } from '../faults/published-faults.ts';
import { type Text, text } from '../text/text.ts';
import { sourceLine } from './history.ts';
import { bilingual } from './text-schema.ts';

/** An injection point and the outcome of each fault case tested there. */
export const pointResult = v.object({
  process: v.string(),
  /** The operation that issues the command, such as 'release'. */
  during: v.string(),
  /** Whether the fault is injected before the command is sent or after its response arrives. */
  side: v.picklist(['before', 'after']),
  /** The command's display name, such as 'COMMIT'. */
  command: v.string(),
  line: v.optional(sourceLine),
  /** Present if the faults target a later execution of the command, counted from 1. */
  visit: v.optional(v.number()),
  /**
   * A description of the fault that must occur before the code can reach this injection point. That fault is injected
   * first, followed by the fault case being tested.
   */
  behind: v.optional(bilingual),
  /**
   * Set if no fault was injected here and the normal workload does not reach this point. Such a point can depend on
   * timing that the search cannot repeat, so it is reported but does not make the search incomplete.
   */
  incidental: v.optional(v.boolean()),
  trials: v.array(
    v.object({
      name: v.picklist(publishedCaseNames),
      /**
       * 'untried': the search ran out of time. 'unknown': the run was inconclusive. 'unreached': the code took a
       * different path.
       */
      outcome: v.picklist(['holds', 'broke', 'unknown', 'untried', 'unreached']),
      /** The verdict message. Present only if the code failed under this fault. */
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

/**
 * Returns the injection points where no fault could be injected, because the code took a different path in every fault
 * case. Code locations that were tested in another process are excluded.
 */
export function unreachedPoints(places: readonly PointResult[]): readonly PointResult[] {
  const isInjected = ({ trials }: PointResult): boolean => trials.some(({ outcome }) => outcome !== 'unreached');
  return places.filter(
    (point) =>
      !isInjected(point) && !point.incidental && !places.some((other) => isSameCode(point, other) && isInjected(other)),
  );
}

/** Returns whether two injection points refer to the same code location in different processes. */
function isSameCode(a: PointResult, b: PointResult): boolean {
  const codeOf = ({ during, side, command, visit, line }: PointResult): string =>
    JSON.stringify([during, side, command, visit, line?.file, line?.line]);
  return a.process !== b.process && a.line !== undefined && codeOf(a) === codeOf(b);
}

/**
 * Returns whether every injection point was tested, which is required to complete an exercise. A fault case with an
 * inconclusive result is treated as untested.
 */
export function isFullyTested(places: readonly PointResult[]): boolean {
  const { unknown, untried } = countOutcomes(places);
  return unknown + untried + unreachedPoints(places).length === 0;
}

/** Marks the failed fault cases as inconclusive, for a search that could not confirm any failure. */
export function withoutFailures(places: readonly PointResult[]): PointResult[] {
  return places.map((point) => ({
    ...point,
    trials: point.trials.map((trial) => (trial.outcome === 'broke' ? { name: trial.name, outcome: 'unknown' } : trial)),
  }));
}

/** Counts the distinct injection points. A point has a separate result for each first fault and later execution. */
export function countPoints(places: readonly PointResult[]): number {
  const keyOf = ({ process, during, side, command, line }: PointResult): string =>
    JSON.stringify([process, during, side, command, line]);
  const [usual, others] = [true, false].map((is) =>
    places.filter(({ behind, visit }) => (!behind && !visit) === is).map(keyOf),
  ) as [string[], string[]];
  return usual.length + new Set(others.filter((key) => !usual.includes(key))).size;
}

/** Formats the fault categories as a list, such as 'crashes, pauses and clock skew'. */
export function listFaultGroups(trials: PointResult['trials']): Text {
  const ids = faultCaseIds.filter((id) => trials.some(({ name }) => name === faultCases[id].name));
  const kinds = [...new Set(ids.map((id) => faultCases[id].group))];
  const en = new Intl.ListFormat('en-GB').format(kinds.map((kind) => kind.en));
  return text(en, kinds.map((kind) => kind['zh-cn']).join('、'));
}

/** Describes the fault that is injected before the code reaches an injection point. */
export function describePrecondition(behind: Text): Text {
  return text(`After this fault: ${behind.en}`, `在这个故障之后：${behind['zh-cn']}`);
}

/** Returns a short description of an injection point's location. */
export function describePoint(point: Pick<PointResult, 'during' | 'side' | 'command' | 'visit'>): Text {
  const { during, side } = point;
  const command = point.visit ? `${point.command} #${point.visit}` : point.command;
  if (side === 'before') return text(`${during}, before ${command}`, `${during}：发出 ${command} 之前`);
  return text(`${during}, after ${command}`, `${during}：${command} 之后`);
}
