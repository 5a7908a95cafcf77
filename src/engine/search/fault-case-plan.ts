/** Turns a workload's fault cases into one planned fault for each injection point that they apply to. */

import { isModule } from '../../platform/programming-languages.ts';
import { type FaultCaseId, faultCases, faultKindOf } from '../../protocol/fault-cases.ts';
import type { FaultEnd, PlannedFault } from './fault-schedule.ts';
import type { InjectionPoint, PointFilter } from './injection-points.ts';
import type { Trigger } from './triggers.ts';

export interface FaultCase {
  readonly id: FaultCaseId;
  /** The processes, servers or links ('A>redis') that the fault may be injected into. Default: all. */
  readonly targets?: readonly string[];
  /** Excludes injection points where another case has the same effect. */
  appliesAt?(point: InjectionPoint): boolean;
  /** When the fault ends. Its trigger refers to the process at the injection point. Default: never. */
  readonly until?: Omit<FaultEnd, 'moment' | 'sever'> & { readonly moment?: Omit<Trigger, 'process'> };
}

/** Which injection points a search tests, and with which fault cases. */
export interface FaultCasePlan {
  readonly visited: readonly PointFilter[];
  readonly each: readonly FaultCase[];
}

/** One fault case at one injection point. */
export interface Injection {
  readonly point: InjectionPoint;
  readonly caseId: FaultCaseId;
  readonly fault: PlannedFault;
  /** The earlier fault that leads the code to this point. */
  readonly behind?: PlannedFault;
}

/** Plans every case at every point, ordered by case, so that a search that ends early has still visited each point. */
export function injectionsAt(points: readonly InjectionPoint[], { each }: FaultCasePlan): readonly Injection[] {
  const first = points.filter((point, i) => points.findIndex(({ process }) => process === point.process) === i);
  return each.flatMap((faultCase) =>
    (faultCases[faultCase.id].wholeRun ? first : points).flatMap((point) => {
      const fault = faultAt(point, faultCase);
      return fault ? [{ point, caseId: faultCase.id, fault }] : [];
    }),
  );
}

/** Plans the follow-up cases at points that the code reaches only after the fault `behind`. */
export function injectionsAfter(
  behind: PlannedFault,
  points: readonly InjectionPoint[],
  plan: FaultCasePlan,
): readonly Injection[] {
  const each = plan.each.filter(({ id }) => faultCases[id].followUp);
  return injectionsAt(points, { ...plan, each }).map((attempt) => ({ ...attempt, behind }));
}

/**
 * Returns the cases that apply to this file. Programs in other languages use the system clock, which cannot be skewed.
 */
export function casesForFile(plan: FaultCasePlan, file: string): FaultCasePlan {
  return isModule(file) ? plan : { ...plan, each: plan.each.filter(({ id }) => !id.startsWith('clock-')) };
}

/** Returns undefined if the case does not apply at this point. */
function faultAt(point: InjectionPoint, faultCase: FaultCase): PlannedFault | undefined {
  const { id, targets, until } = faultCase;
  const { on, sever, wholeRun } = faultCases[id];
  const { process, service, side } = point;
  const kind = faultKindOf(id);
  const target = { client: process, server: service, link: `${process}>${service}` }[on];
  if (on === 'link' && side === 'before') return undefined;
  if (targets?.includes(target) === false || faultCase.appliesAt?.(point) === false) return undefined;
  if (wholeRun) return { kind, target, from: { when: 'start', process, nth: 1 } };
  // A link fault is reported after its command, but must begin before the command is sent.
  const at: InjectionPoint = on === 'link' ? { ...point, side: 'before' } : point;
  const from: Trigger = { when: 'crash-point', process, nth: 1, at };
  if (!until) return { kind, target, from };
  const { moment, ...limits } = until;
  const end = { ...limits, ...(moment && { moment: { ...moment, process } }), ...(sever && { sever }) };
  return { kind, target, from, until: end };
}
