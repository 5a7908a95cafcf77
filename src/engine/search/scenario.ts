import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import type { Text } from '../../protocol/text.ts';
import type { Stage } from '../stage/stage.ts';

/** A scripted scenario that no single fault produces, such as two concurrent requests or a very late duplicate. */
export interface Scenario {
  /** Stable, kebab-case and unique within a lab. Tests select scenarios by ID. */
  readonly id: string;
  /** What happens, in a sentence. */
  readonly description: Text;
  /** Comes to its end whatever the clients do. */
  run(stage: Stage): Promise<void>;
  /** Whether a run came too late for the moment that it is about; it is played once more then, with the machine to itself. */
  missed?(events: readonly HistoryEvent[]): boolean;
  /** What is asked beyond what the workload's judge asks; undefined: nothing is wrong. */
  check?(events: readonly HistoryEvent[]): CheckResult | undefined;
}
