/** Defines a test plan and the fault schedules to explore. Applying a schedule produces an ordinary test plan. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { Checker, TestPlan } from '../plan.ts';
import { namesOf } from '../processes/process-spec.ts';
import type { Stage } from '../stage/stage.ts';
import { failIfAlwaysThrows } from './always-throws.ts';
import type { FaultCasePlan } from './fault-case-plan.ts';
import type { FaultRange, PlannedFault, Schedule } from './fault-schedule.ts';
import type { Race } from './interleavings.ts';
import { type Random, randomFrom } from './random.ts';
import { runInterleaving } from './run-interleaving.ts';
import type { Scenario } from './scenario.ts';
import { injectorOf } from './schedule-injector.ts';

export interface SearchSpace {
  /** Scripted scenarios. They run first, once each. */
  readonly scenarios?: readonly Scenario[];
  /** The fault cases to run at each injection point. */
  readonly faultCases?: FaultCasePlan;
  /** A race between two clients. The search tests the possible interleavings of their commands. */
  readonly race?: Race;
  /** The faults that random schedules may inject. List only faults that the code must tolerate. */
  readonly faults: readonly FaultRange[];
  /**
   * Fixture processes that are targeted by faults outside the schedule. The plan or the race injects those faults
   * directly.
   */
  readonly faultTargets?: readonly string[];
  /** Processes that may crash after losing a connection, and are then restarted. */
  readonly supervised?: readonly string[];
}

export interface SearchPlan extends Omit<TestPlan, 'workload'> {
  /**
   * Runs the workload. This method must finish even if operations fail or processes crash.
   * @param random Generates the same sequence of values each time a given schedule runs.
   * @param faults The scheduled faults. A workload can use this list to perform slow steps only in the fault-free run.
   */
  workload(stage: Stage, random: Random, faults: readonly PlannedFault[]): Promise<void>;
  readonly space: SearchSpace;
}

/**
 * Applies a schedule to a plan by adding an injector for the scheduled faults. If the schedule specifies a scenario or
 * an interleaving, replaces the workload instead.
 */
export function applySchedule(
  {
    workload,
    faults,
    checkers,
    space: { race, supervised },
  }: Pick<SearchPlan, 'workload' | 'faults' | 'checkers' | 'space'>,
  { seed, faults: scheduled, scenario, order }: Schedule,
): Pick<TestPlan, 'workload' | 'faults' | 'checkers'> {
  if (scenario) {
    const check: Checker<CheckResult | undefined> = (events) => {
      const result = scenario.check?.(events);
      return result?.outcome === 'violated' ? result : undefined;
    };
    return { workload: (stage) => scenario.run(stage), faults, checkers: [...checkers, check] };
  }
  if (race && order) return { workload: (stage) => runInterleaving(stage, race, order), faults, checkers };
  const seeded = (stage: Stage): Promise<void> => workload(stage, randomFrom(seed), scheduled);
  if (scheduled.length > 0)
    return { workload: seeded, faults: [...faults, injectorOf(scheduled, supervised)], checkers };
  return { workload: (stage) => failIfAlwaysThrows(stage, () => seeded(stage)), faults, checkers };
}

/**
 * Returns the test plan for one run in a search. Fixtures share a single process unless they are the target of a fault.
 * This optimization is skipped for scenarios, because a scenario may inject a fault into any fixture.
 */
export function scheduledPlan(plan: SearchPlan, schedule: Schedule): TestPlan {
  const targets = [...(plan.space.faultTargets ?? []), ...schedule.faults.map(({ target }) => target)];
  const spared = plan.processes.filter(({ name, fixture }) => fixture && !targets.includes(name));
  return { ...plan, ...applySchedule(plan, schedule), sharing: schedule.scenario ? plan.sharing : [namesOf(spared)] };
}
