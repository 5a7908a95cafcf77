/** Expands each of a workload's fault cases into planned faults, one per applicable injection point. */

import { type FaultCaseId, faultCases, faultKindOf } from '../../common/faults/faults.ts';
import { isModule } from '../../common/workspace/programming-languages.ts';
import type { FaultEnd, PlannedFault } from './fault-schedule.ts';
import { hasEffect, type InjectionPoint, type PointFilter } from './injection-points.ts';
import type { Trigger } from './triggers.ts';
import type { Script } from './workload/script.ts';

export interface FaultCase extends Pick<PlannedFault, 'meanwhile' | 'crowd' | 'unsent' | 'failover'> {
  readonly id: FaultCaseId;
  readonly repeats?: PlannedFault['repeats'];
  /** The processes, servers or links ('A>redis') that the fault may be injected into. Default: all. */
  readonly targets?: readonly string[];
  /** Returns the servers whose links from the process get the fault together. Default: only the command's server. */
  servers?(point: InjectionPoint): readonly string[];
  /** Returns false to skip an injection point where another fault case would have the same effect. */
  appliesAt?(point: InjectionPoint): boolean;
  /** Returns true if the case runs at this point only when coverage suggests it. */
  guidedAt?(point: InjectionPoint): boolean;
  /** The execution of the command that gets the fault, for commands in a loop. Default: the first. */
  readonly nth?: number;
  /** Whether the case also runs at later executions of a write that differ in their arguments or result. */
  readonly revisits?: boolean;
  /** Returns the script to use at this point instead of the base script. */
  script?(point: InjectionPoint): Script | undefined;
  /**
   * The condition that ends the fault. If the condition has a trigger, it matches events from the process that reached
   * the injection point. By default, the fault never ends.
   */
  readonly until?: Omit<FaultEnd, 'moment' | 'sever'> & { readonly moment?: Omit<Trigger, 'process'> };
}

/** The injection points and fault cases that a search tests. */
export interface FaultCasePlan {
  readonly visited: readonly PointFilter[];
  readonly each: readonly FaultCase[];
  /**
   * An operation whose outcome recovery must determine. Every pause in it is also followed by a crash, and every crash
   * by an outage during recovery, because the same recovery code must reach a different decision each time.
   */
  readonly recovered?: string | undefined;
  /** A process whose recovery can take over an operation that is still running. See `outagesAfterTakeover`. */
  readonly standby?: string | undefined;
}

/** A fault case paired with the injection point where it will be tested. */
export interface Injection {
  readonly point: InjectionPoint;
  readonly caseId: FaultCaseId;
  readonly fault: PlannedFault;
  /** The fault that must be injected first for the code to reach this injection point. */
  readonly behind?: PlannedFault | undefined;
  readonly script?: Script | undefined;
  /** The execution of the command, if this case is additional to the one at its first execution. */
  readonly visit?: number;
}

/** Pairs each fault case with every injection point where it applies. The result is ordered by fault case. */
export function injectionsAt(
  points: readonly InjectionPoint[],
  { each }: FaultCasePlan,
  which: 'systematic' | 'guided' = 'systematic',
): readonly Injection[] {
  const first = points.filter((point, i) => points.findIndex(({ process }) => process === point.process) === i);
  return each.flatMap((faultCase) =>
    (faultCases[faultCase.id].wholeRun ? first : points).flatMap((point) => {
      const fault = faultAt(point, faultCase);
      if (!fault || (faultCase.guidedAt?.(point) ?? false) !== (which === 'guided')) return [];
      return [{ point, caseId: faultCase.id, fault, script: faultCase.script?.(point) }];
    }),
  );
}

/** Plans the cases that are marked with {@link FaultCase.revisits}. One line often sends several kinds of command. */
export function laterVisits(points: readonly InjectionPoint[], plan: FaultCasePlan): readonly Injection[] {
  const cases = plan.each.filter(({ revisits, nth }) => revisits && nth === undefined);
  return points.filter(hasEffect).flatMap((point) =>
    (point.variants ?? []).flatMap((visit) =>
      injectionsAt([point], { ...plan, each: cases.map((one) => ({ ...one, nth: visit })) }).map((one) => ({
        ...one,
        visit,
      })),
    ),
  );
}

/**
 * Returns the fault cases that apply to a source file. Clock skew applies only to JavaScript and TypeScript, because
 * programs in other languages read the system clock directly.
 */
export function casesForFile(plan: FaultCasePlan, file: string): FaultCasePlan {
  return isModule(file) ? plan : { ...plan, each: plan.each.filter(({ id }) => !id.startsWith('clock-')) };
}

/** Returns the fault to inject, or undefined if the fault case does not apply at this injection point. */
function faultAt(point: InjectionPoint, faultCase: FaultCase): PlannedFault | undefined {
  const { id, targets, until, meanwhile, crowd, unsent, failover } = faultCase;
  const { on, sever, wholeRun, error } = faultCases[id];
  const { process, service, side } = point;
  const kind = faultKindOf(id);
  const target = { client: process, server: service, link: `${process}>${service}` }[on];
  if (on === 'link' && side === 'before') return undefined;
  if (targets?.includes(target) === false || faultCase.appliesAt?.(point) === false) return undefined;
  if (wholeRun) return { kind, target, from: { when: 'start', process, nth: 1 } };
  // Search results list a link fault at the injection point after the command. However, the fault must be injected
  // before the command is sent.
  const at: InjectionPoint = on === 'link' || unsent ? { ...point, side: 'before' } : point;
  const from: Trigger = { when: 'crash-point', process, nth: faultCase.nth ?? 1, at };
  if (!until) return { kind, target, from };
  const { moment, ...limits } = until;
  const end = { ...limits, ...(moment && { moment: { ...moment, process } }), ...(sever && { sever }) };
  const [first = target, ...also] = faultCase.servers?.(point).map((server) => `${process}>${server}`) ?? [];
  return {
    kind,
    target: first,
    ...(also.length > 0 && { also }),
    from,
    until: end,
    ...(error && { error }),
    ...(meanwhile && { meanwhile }),
    ...(unsent && { unsent }),
    ...(failover && { failover }),
    ...(crowd && { crowd }),
    ...(faultCase.repeats && { repeats: faultCase.repeats }),
  };
}
