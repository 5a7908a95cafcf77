/** A test plan: servers, processes, a workload, faults and checkers. Each part can be replaced without changing the others. */

import { unlessAborted } from '../common/platform/timeouts.ts';
import type { HistoryEvent } from '../common/protocol/history.ts';
import type { CheckResult } from './checkers/core/check-result.ts';
import type { ProcessLayout } from './processes/process-spec.ts';
import type { ServerSpec } from './servers/server-spec.ts';
import type { Stage } from './stage/stage.ts';
import { withoutTimeSkips } from './time/checked-history.ts';

export interface TestPlan extends ProcessLayout, PlanSteps<Stage> {
  readonly servers: readonly ServerSpec[];
  /** Prefixes of the keys and tables whose changes are recorded. */
  readonly watch: readonly string[];
}

/** The parts of a plan that do not depend on how its processes are started. `S` controls the running system. */
export interface PlanSteps<S> {
  /**
   * Invokes operations on the processes. If faults must occur in an exact order, the workload can inject them directly
   * through `stage`.
   */
  workload(stage: S): Promise<void>;
  readonly faults: readonly FaultInjector<S>[];
  /**
   * The first checker must always return a result. Later checkers may return undefined if they have nothing to report.
   */
  readonly checkers: readonly [Checker, ...Checker<CheckResult | undefined>[]];
}

/**
 * A fault injector is started before the workload and stopped afterward, even if the workload throws. The engine then
 * heals any remaining faults.
 */
export type FaultInjector<S = Stage> = (stage: S) => Promise<{ stop(): Promise<void> }>;

/** Runs a plan's workload with its fault injectors. */
export async function runWorkload<S>(plan: PlanSteps<S>, stage: S, signal: AbortSignal): Promise<void> {
  const injectors: { stop(): Promise<void> }[] = [];
  try {
    for (const start of plan.faults) injectors.push(await start(stage));
    await unlessAborted(signal, plan.workload(stage));
  } finally {
    await Promise.all(injectors.map((injector) => injector.stop()));
  }
}

/** A pure function of a history whose events are sorted by time. */
export type Checker<Result = CheckResult> = (events: readonly HistoryEvent[]) => Result;

/**
 * Runs the checkers and returns the first violation. If there is no violation, returns the first inconclusive result.
 * If every check passes, returns the first checker's result.
 */
export function runCheckers([first, ...others]: TestPlan['checkers'], history: readonly HistoryEvent[]): CheckResult {
  const events = withoutTimeSkips(history);
  let result = first(events);
  for (const checker of others) {
    if (result.outcome === 'violated') break;
    const next = checker(events);
    if (next && next.outcome !== 'holds' && next.outcome !== result.outcome) result = next;
  }
  return result;
}
