import type { Judgement } from '../../checkers/judgement.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import type { Scene } from '../lab.ts';
import type { Stage } from '../stage.ts';
import type { Race } from './race.ts';
import type { Random } from './random.ts';
import type { FaultRange, PlannedFault } from './schedule.ts';
import type { Situation } from './situation.ts';
import type { Trials } from './trial.ts';

/** What a lab gives to a search for faults that break a client's code. */
export interface Workload extends Pick<Scene, 'processes' | 'sharing' | 'watch'> {
  /** What may be placed; nothing from which the pattern does not promise to protect. */
  readonly faults: readonly FaultRange[];
  /** Processes of the lab's own that {@link play} or the race strikes by itself, whatever the schedule. */
  readonly struck?: readonly string[];
  /** Processes that may crash when a connection of theirs has broken: nobody waits for their answer, and they are started again. */
  readonly supervised?: readonly string[];
  /** What is played first, once each. */
  readonly situations?: readonly Situation[];
  /** What is tried then, at each place between two commands. */
  readonly trials?: Trials;
  /** What is tried next, in every order of its commands. */
  readonly race?: Race;
  /**
   * Has all clients do their part. It goes on when an operation fails, when its outcome is unknown and when a client dies,
   * and it comes to its end whatever the clients do.
   * @param random seeded: the same in each run of a schedule
   * @param faults those that are going to come. Without any there is time for what takes long, and for what happens when nobody is in the way
   */
  play(stage: Stage, random: Random, faults: readonly PlannedFault[]): Promise<void>;
  /** Judges what happened. A right client is never called wrong, whatever faults struck it. */
  judge(events: readonly HistoryEvent[]): Judgement;
}
