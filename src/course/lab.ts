/** The definition of a lab and its scenes. `planOf` turns a scene into a test plan for the engine. */

import type { CheckResult } from '../checkers/core/check-result.ts';
import type { FaultInjector, TestPlan } from '../engine/plan.ts';
import type { Participant } from '../engine/processes/process-spec.ts';
import type { ServerSpec } from '../engine/servers/server-spec.ts';
import type { Stage } from '../engine/stage/stage.ts';
import type { Track } from '../protocol/catalogue.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../protocol/history.ts';
import type { DataAnnotations } from '../protocol/lab-data-annotations.ts';
import type { Text } from '../protocol/text.ts';
import type { LabSearch } from './lab-search.ts';

/** One act of a lab. */
export interface Scene extends Pick<TestPlan, 'watch' | 'sharing' | 'allowBlocking'> {
  readonly id: string;
  /** Their files are relative to the folder of labs. */
  readonly processes: readonly Participant[];
  /** What the lab says that each kind of client does here. */
  readonly expect: Readonly<Record<string, 'holds' | 'violated'>>;
  /** false: it places no fault, what comes of it is the code's own doing. */
  readonly faults?: false;
  /** It shows what no client's code can mend, and is no part of the exercise. */
  readonly beyond?: boolean;
  /** It places faults, but some of the clients that break here would break without them, too. */
  readonly brokenAnyway?: boolean;
  /** Faults that run beside {@link run}. */
  readonly injectors?: readonly FaultInjector[];
  /** Plays the scene: asks the clients, places the faults, waits for events. */
  run(stage: Stage): Promise<void>;
  /** Judges what happened; events are sorted by time. */
  check(events: readonly HistoryEvent[]): CheckResult;
}

export interface Lab {
  readonly id: string;
  /** Absolute path of its folder, where that is not in the folder of labs: the lab of a workspace. All its files are absolute, too. */
  readonly folder?: string;
  readonly track: Track;
  /** Where it stands in the course: the lower, the earlier. Ours count in tens, so that there is room between them. */
  readonly position?: number;
  readonly services: readonly ServerSpec[];
  /** The code that clients can run; `file` is relative to the folder of labs; `shown` is the one to read, where that is another. */
  readonly clients: readonly {
    readonly id: string;
    readonly title: Text;
    readonly file: string;
    readonly shown?: string;
  }[];
  /** What the learner completes, and our own answer; relative to the folder of labs. */
  readonly exercise: { readonly file: string; readonly solution: string };
  readonly scenes: readonly Scene[];
  /** What its rows and streams mean, for who draws them. Absent: nothing is said of them but what they hold. */
  readonly meanings?: DataAnnotations;
  /** What a search for faults that break a client's code is played on; absent: this lab has none. */
  readonly search?: LabSearch;
}

/**
 * Whether a run came to what its lab says of the client: of code that it says nothing of, that it holds, unless no code can;
 * of a scene without its faults, that nothing is violated.
 */
export function isExpected(
  scene: Scene,
  { client, faultless }: Pick<RunHeader, 'client' | 'faultless'>,
  outcome: Verdict['outcome'],
): boolean {
  if (faultless && !((scene.brokenAnyway || scene.faults === false) && outcome === 'violated'))
    return outcome !== 'violated';
  return outcome === (scene.expect[client] ?? (scene.beyond ? 'violated' : 'holds'));
}

/** The scenes of the exercise; first those that break a client of the lab, since they break most wrong code. */
export function hardestFirst({ scenes }: Lab): Scene[] {
  const breaks = ({ expect }: Scene): number => Number(Object.values(expect).includes('violated'));
  return scenes.filter(isInExercise).sort((a, b) => breaks(b) - breaks(a));
}

/** Whether it is a part of the exercise. */
export function isInExercise({ beyond = false }: Pick<Scene, 'beyond'>): boolean {
  return !beyond;
}
