import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import type { Text } from '../../protocol/text.ts';
import type { Stage } from '../stage/stage.ts';

/** A scripted scenario that no single fault produces, such as two concurrent requests or a very late duplicate. */
export interface Scenario {
  /** Stable, kebab-case and unique within a lab. Tests select scenarios by ID. */
  readonly id: string;
  /** A one-sentence description of the scenario. */
  readonly description: Text;
  /** Runs the scenario. Must finish regardless of how the clients behave. */
  run(stage: Stage): Promise<void>;
  /** Returns whether the run missed the timing window that the scenario tests. If so, it is retried once, alone. */
  missed?(events: readonly HistoryEvent[]): boolean;
  /** Checks invariants in addition to those of the workload's checker. Returns undefined if none is violated. */
  check?(events: readonly HistoryEvent[]): CheckResult | undefined;
}
