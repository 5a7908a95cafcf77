/** Turns a workload's fault cases into one planned fault for each injection point that they apply to. */

import { isModule } from '../../languages.ts';
import { type FaultCaseId, faultCases, faultKindOf } from '../../protocol/fault-cases.ts';
import type { Moment } from './moment.ts';
import type { Place, Visited } from './place.ts';
import type { End, PlannedFault } from './schedule.ts';

export interface Trial {
  readonly id: FaultCaseId;
  /** The processes, servers or links ('A>redis') that it may be injected into. Default: all. */
  readonly targets?: readonly string[];
  /** Excludes injection points where another case has the same effect. */
  tells?(point: Place): boolean;
  /** When the fault ends. Its trigger refers to the process at the injection point. Default: never. */
  readonly until?: Omit<End, 'moment' | 'sever'> & { readonly moment?: Omit<Moment, 'process'> };
}

/** Which injection points a search tests, and with which fault cases. */
export interface Trials {
  readonly visited: readonly Visited[];
  readonly each: readonly Trial[];
}

/** One fault case at one injection point. */
export interface Attempt {
  readonly place: Place;
  readonly caseId: FaultCaseId;
  readonly fault: PlannedFault;
  /** The earlier fault that leads the code to this point. */
  readonly behind?: PlannedFault;
}

/** Every case at every point, ordered by case, so that a search that ends early has still visited each point. */
export function attemptsAt(points: readonly Place[], { each }: Trials): readonly Attempt[] {
  const first = points.filter((point, i) => points.findIndex(({ process }) => process === point.process) === i);
  return each.flatMap((faultCase) =>
    (faultCases[faultCase.id].wholeRun ? first : points).flatMap((point) => {
      const fault = faultAt(point, faultCase);
      return fault ? [{ place: point, caseId: faultCase.id, fault }] : [];
    }),
  );
}

/** The follow-up cases at points that the code reaches only after the fault `behind`. */
export function attemptsBehind(behind: PlannedFault, points: readonly Place[], plan: Trials): readonly Attempt[] {
  const each = plan.each.filter(({ id }) => faultCases[id].followUp);
  return attemptsAt(points, { ...plan, each }).map((attempt) => ({ ...attempt, behind }));
}

/** The cases that apply to this file. Programs in other languages use the system clock, which cannot be skewed. */
export function trialsOf(plan: Trials, file: string): Trials {
  return isModule(file) ? plan : { ...plan, each: plan.each.filter(({ id }) => !id.startsWith('clock-')) };
}

/** Returns undefined if the case does not apply at this point. */
function faultAt(point: Place, faultCase: Trial): PlannedFault | undefined {
  const { id, targets, until } = faultCase;
  const { on, sever, wholeRun } = faultCases[id];
  const { process, service, side } = point;
  const kind = faultKindOf(id);
  const target = { client: process, server: service, link: `${process}>${service}` }[on];
  if (on === 'link' && side === 'before') return undefined;
  if (targets?.includes(target) === false || faultCase.tells?.(point) === false) return undefined;
  if (wholeRun) return { kind, target, from: { when: 'start', process, nth: 1 } };
  // A link fault is reported after its command, but must begin before the command is sent.
  const at: Place = on === 'link' ? { ...point, side: 'before' } : point;
  const from: Moment = { when: 'crash-point', process, nth: 1, at };
  if (!until) return { kind, target, from };
  const { moment, ...limits } = until;
  const end = { ...limits, ...(moment && { moment: { ...moment, process } }), ...(sever && { sever }) };
  return { kind, target, from, until: end };
}
