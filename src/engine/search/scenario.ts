import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Text } from '../../common/text/text.ts';
import type { CheckResult } from '../checkers/core/check-result.ts';
import type { Stage } from '../stage/stage.ts';

/**
 * A scenario scripts a situation that a single fault cannot produce, such as two concurrent requests or a duplicate
 * that arrives very late.
 */
export interface Scenario {
  /** A kebab-case ID that is unique within the lab. Keep it stable, because tests select scenarios by ID. */
  readonly id: string;
  /** A one-sentence description of the scenario. */
  readonly description: Text;
  /** Runs the scenario. Must finish regardless of how the clients behave. */
  run(stage: Stage): Promise<void>;
  /**
   * Returns whether the run missed the timing window that the scenario tests. If so, the scenario is retried once with
   * no other runs in progress.
   */
  missed?(events: readonly HistoryEvent[]): boolean;
  /** Checks additional invariants that are specific to this scenario. Returns undefined if there is no violation. */
  check?(events: readonly HistoryEvent[]): CheckResult | undefined;
}
