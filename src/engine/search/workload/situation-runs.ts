/** Plans the runs that lead to a situation. */
import { type FaultCase, type FaultCasePlan, type Injection, injectionsAt } from '../fault-case-plan.ts';
import { findPoints, hasEffect, type InjectionPoint } from '../injection-points.ts';
import type { ObservedRun } from '../run-trace.ts';
import { scriptOf } from './generate-scripts.ts';
import type { Script } from './script.ts';
import type { Workload } from './workload.ts';

/** Returns the scripts that find each situation's injection points, or reach the situation if it needs no fault. */
export function situationScripts(workload: Workload): Script[] {
  return Object.entries(workload.situations ?? {}).map(([situation, { before = [], during }]) => ({
    ...scriptOf(workload, [...before, 'inject', ...during]),
    id: `situation-${situation}`,
    situation,
  }));
}

/** Plans a situation's faults at the injection points that its script reached without faults. */
export function situationFaults(
  workload: Workload,
  { id, steps, situation: name = '' }: Script,
  { events, window }: ObservedRun,
  plan: FaultCasePlan,
): Injection[] {
  const situation = workload.situations?.[name];
  if (!situation) return [];
  const { faults = [], after = [], others, process } = situation;
  const each = faults.flatMap((one) => {
    if (typeof one !== 'string') return one;
    const own = plan.each.filter(({ id, nth }) => id === one && nth === undefined);
    return own.map(({ targets, ...rest }): FaultCase => {
      const appliesAt = (point: InjectionPoint): boolean =>
        rest.appliesAt?.(point) !== false && (rest.meanwhile !== undefined || hasEffect(point));
      return { ...rest, ...(targets && !process && { targets }), appliesAt };
    });
  });
  const reversed = others?.toReversed();
  const orders = String(others) === String(reversed) ? [others] : [others, reversed];
  const points = findPoints(events, process ? [{ process }] : plan.visited, window);
  const selected = points.filter((point) => situation.at?.(point) ?? true);
  return injectionsAt(selected, { ...plan, each }).flatMap((one) =>
    (one.fault.meanwhile?.includes('others') ? orders : [undefined]).map((order) => ({
      ...one,
      script: { ...scriptOf(workload, [...steps, ...after], order), id },
    })),
  );
}
