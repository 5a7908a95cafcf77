/** The definition of a lab and its scenes. `planOf` turns a scene into a test plan for the engine. */

import type { Track } from '../common/protocol/catalogue.ts';
import { fixClient, isFixClient, solutionClient } from '../common/protocol/client-ids.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../common/protocol/history.ts';
import type { DataAnnotations } from '../common/protocol/lab-data-annotations.ts';
import type { Text } from '../common/text/text.ts';
import type { CheckResult } from '../engine/checkers/core/check-result.ts';
import type { LabRules } from '../engine/diagnosis/evidence.ts';
import type { TestPlan } from '../engine/plan.ts';
import type { Participant } from '../engine/processes/process-spec.ts';
import type { ServerSpec } from '../engine/servers/server-spec.ts';
import type { Stage } from '../engine/stage/stage.ts';
import type { Challenge } from './challenge.ts';
import type { LabSearch } from './lab-search.ts';
import type { Summarizer } from './summarize-run.ts';

/** One scripted experiment in a lab. */
export interface Scene extends Pick<TestPlan, 'watch' | 'sharing' | 'allowBlocking'> {
  readonly id: string;
  /** The scene's processes. Their file paths are relative to the labs folder. */
  readonly processes: readonly Participant[];
  /** The expected outcome, by client ID. */
  readonly expect: Readonly<Record<string, 'holds' | 'violated'>>;
  /** A client that may either pass or fail, because its outcome depends on the learner's moves. */
  readonly mayFail?: string | undefined;
  /** False if the scene injects no faults, so that the outcome depends only on the code. */
  readonly faults?: false;
  /** Whether the scene shows a problem that client code cannot fix. Such scenes are not part of the exercise. */
  readonly beyond?: boolean;
  /** Whether the scene shows something that the exercise does not ask for, so that the learner's code may fail it. */
  readonly extra?: boolean;
  /** Whether some clients fail this scene even when no faults are injected. */
  readonly brokenAnyway?: boolean;
  readonly content?: LabSearch['content'];
  /** Runs the scene by invoking client operations, injecting faults and waiting for events. */
  run(stage: Stage): Promise<void>;
  /** Checks the history. The events are sorted by time. */
  check(events: readonly HistoryEvent[]): CheckResult;
}

export interface Lab {
  readonly id: string;
  /** Absolute path of a workspace lab's folder. If it is set, all of the lab's file paths are absolute too. */
  readonly folder?: string;
  readonly track: Track;
  /** Sort position in the course, lowest first. Built-in labs use multiples of ten to leave room between them. */
  readonly position?: number;
  readonly services: readonly ServerSpec[];
  /**
   * The available client implementations. `file` is relative to the labs folder, and `shown` is an optional file to
   * display instead.
   */
  readonly clients: readonly {
    readonly id: string;
    readonly title: Text;
    readonly file: string;
    readonly shown?: string;
  }[];
  /** The client that the starter code in Java, Python and Go behaves like. That code runs in its place. */
  readonly starter?: string;
  /** The starter code and the solution, relative to the labs folder. */
  readonly exercise: { readonly file: string; readonly solution: string };
  readonly scenes: readonly Scene[];
  readonly challenges?: readonly Challenge[];
  /**
   * Annotations that describe the lab's rows and streams for the panel. Without them, only the raw contents are shown.
   */
  readonly meanings?: DataAnnotations;
  /** The fault search definition, if the lab supports Break My Code. */
  readonly search?: LabSearch;
  /** Explains a run in the terms of the lab's domain. A built-in lab exports this function from its `summary.ts`. */
  readonly summarize?: Summarizer;
  /** The diagnosis rules that know this lab's operations. A built-in lab exports them from its `diagnosis.ts`. */
  readonly rules?: LabRules | undefined;
}

/**
 * Returns whether a run had the expected outcome. A scene can declare an expected outcome for each client. Other
 * clients are expected to pass, except in scenes that are impossible to pass. When faults are disabled, a violation is
 * acceptable only in scenes that can fail without faults.
 */
export function isExpected(
  scene: Scene,
  { client, faultless }: Pick<RunHeader, 'client' | 'faultless'>,
  outcome: Verdict['outcome'],
): boolean {
  if (faultless && !((scene.brokenAnyway || scene.faults === false) && outcome === 'violated'))
    return outcome !== 'violated';
  if (outcome === 'violated' && (client === scene.mayFail || (scene.extra && !scene.expect[client]))) return true;
  // A patch promises nothing about the other scenes.
  if (outcome === 'violated' && !scene.expect[client] && isFixClient(client)) return client !== fixClient(scene.id);
  return outcome === (scene.expect[client] ?? (scene.beyond ? 'violated' : 'holds'));
}

/**
 * Returns the scenes used to test the exercise. Scenes with an expected failure come first, because those scenes are
 * most likely to expose a bug.
 */
export function hardestFirst({ scenes }: Lab): Scene[] {
  const breaks = ({ expect }: Scene): number => Number(Object.values(expect).includes('violated'));
  return scenes.filter(isInExercise).sort((a, b) => breaks(b) - breaks(a));
}

export function isInExercise({ beyond, extra }: Pick<Scene, 'beyond' | 'extra'>): boolean {
  return !beyond && !extra;
}

/** Returns the clients that a lab defines, from the least to the most robust, without the solution that `defineLab` adds. */
export function declaredClients({ clients, folder }: Pick<Lab, 'clients' | 'folder'>): Lab['clients'] {
  return clients.filter(({ id }) => folder !== undefined || id !== solutionClient);
}
