/** Defines a test plan and the fault schedules to explore. Applying a schedule produces an ordinary test plan. */

import type { CheckResult } from '../checkers/core/check-result.ts';
import { checkContract } from '../checkers/core/contract.ts';
import { checkModel } from '../checkers/core/model/check-model.ts';
import { type Checker, runCheckers, type TestPlan } from '../plan.ts';
import { namesOf } from '../processes/process-spec.ts';
import type { Stage } from '../stage/stage.ts';
import { failIfAlwaysThrows } from './always-throws.ts';
import type { FaultCasePlan } from './fault-case-plan.ts';
import type { FaultRange, Schedule } from './fault-schedule.ts';
import type { Race } from './interleavings.ts';
import type { PartitionPlan } from './partitions.ts';
import { runInterleaving } from './run-interleaving.ts';
import type { Scenario } from './scenario.ts';
import type { Workload } from './workload/workload.ts';
import { type RunSetup, WorkloadRun } from './workload/workload-run.ts';

export interface SearchSpace {
  /** Scripted scenarios, for behavior that no general mechanism produces. */
  readonly scenarios?: readonly Scenario[];
  /** The fault cases to run at each injection point. */
  readonly faultCases?: FaultCasePlan;
  /** A race between two clients. The search tests the possible interleavings of their commands. */
  readonly race?: Race;
  readonly partitions?: PartitionPlan;
  /** Links on which the code may give up, which leaves its work to recovery. Each is cut for a whole workload. */
  readonly bestEffort?: readonly string[];
  /** The faults that random schedules may inject. List only faults that the code must tolerate. */
  readonly faults: readonly FaultRange[];
  /** Fixture processes into which the workload injects faults directly. */
  readonly faultTargets?: readonly string[];
  /** Processes that may crash after losing a connection, and are then restarted. */
  readonly supervised?: readonly string[];
  /** Set to false to run only the workload's base script. */
  readonly generateScripts?: boolean;
}

export interface SearchPlan extends Omit<TestPlan, 'workload'> {
  readonly workload: Workload;
  readonly space: SearchSpace;
}

/** Returns the names of the processes that run the code under test. */
export function testedIn({ processes }: Pick<SearchPlan, 'processes'>): string[] {
  return namesOf(processes.filter(({ fixture }) => !fixture));
}

/**
 * Returns the workload and checkers for one schedule.
 * @param tested The processes that run the code under test.
 */
export function applySchedule(
  { workload, checkers: own, space: { race, supervised = [] } }: Pick<SearchPlan, 'workload' | 'checkers' | 'space'>,
  tested: readonly string[],
  schedule: Schedule,
  onWindow?: RunSetup['onWindow'],
): Pick<TestPlan, 'workload' | 'checkers'> {
  const { faults, scenario, order, script } = schedule;
  const checkers: TestPlan['checkers'] = [
    ...own,
    (events) => workload.model && checkModel(workload.model, events),
    (events) => checkContract(events, workload.contract),
  ];
  if (scenario) {
    const check: Checker<CheckResult | undefined> = (events) => {
      const result = scenario.check?.(events);
      return result?.outcome === 'violated' ? result : undefined;
    };
    return { workload: (stage) => scenario.run(stage), checkers: [...checkers, check] };
  }
  const check: Checker = (events) => runCheckers(checkers, events);
  const execute = (stage: Stage): Promise<void> => {
    const run = new WorkloadRun(stage, { workload, check, tested, supervised, onWindow }, schedule);
    if (race && order) return run.run(() => runInterleaving(stage, race, order, run));
    return faults.length > 0 || script ? run.run() : failIfAlwaysThrows(stage, () => run.run());
  };
  return { workload: execute, checkers };
}

/**
 * Returns the test plan for one run in a search. Fixtures share a single process unless they are the target of a fault.
 * This optimization is skipped for scenarios, because a scenario may inject a fault into any fixture.
 */
export function scheduledPlan(plan: SearchPlan, schedule: Schedule, onWindow?: RunSetup['onWindow']): TestPlan {
  const targets = [...(plan.space.faultTargets ?? []), ...schedule.faults.map(({ target }) => target)];
  const spared = plan.processes.filter(({ name, fixture }) => fixture && !targets.includes(name));
  const sharing = schedule.scenario ? plan.sharing : [namesOf(spared)];
  return { ...plan, ...applySchedule(plan, testedIn(plan), schedule, onWindow), sharing, skipsTime: true };
}
