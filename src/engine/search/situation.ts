import type { Judgement } from '../../checkers/judgement.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import type { Text } from '../../protocol/text.ts';
import type { Stage } from '../stage.ts';

/** What no single fault at a place brings about: a process is asked twice at once, a change comes seconds late. */
export interface Situation {
  /** What happens, in a sentence. */
  readonly words: Text;
  /** Comes to its end whatever the clients do. */
  play(stage: Stage): Promise<void>;
  /** Whether a run came too late for the moment that it is about; it is played once more then, with the machine to itself. */
  missed?(events: readonly HistoryEvent[]): boolean;
  /** What is asked beyond what the workload's judge asks; undefined: nothing is wrong. */
  judge?(events: readonly HistoryEvent[]): Judgement | undefined;
}
