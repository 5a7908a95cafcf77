/** Turns a built-in or workspace lab into test plans for the engine. */

import { resolve, sep } from 'node:path';
import { libraryIn } from '../common/course/library-list.ts';
import { labsFolder } from '../common/platform/package-paths.ts';
import { mine } from '../common/protocol/client-ids.ts';
import { isSearchScene, searchSceneId } from '../common/protocol/search-scenes.ts';
import { sceneOfChallenge } from '../common/protocol/step/moves.ts';
import { runCheckers, type TestPlan } from '../engine/plan.ts';
import type { RunRequest } from '../engine/run/run.ts';
import type { Schedule } from '../engine/search/fault-schedule.ts';
import { applySchedule, type SearchPlan } from '../engine/search/search-plan.ts';
import type { Challenge } from './challenge.ts';
import { explainVerdict } from './explain-verdict.ts';
import { isExpected, type Lab, type Scene } from './lab.ts';
import type { LabSearch } from './lab-search.ts';
import type { Code } from './lookup.ts';

/** @param code runs in every process that has no file of its own */
function planOf(lab: Lab, scene: Scene, code: Code): TestPlan {
  const { watch, sharing, allowBlocking, content } = scene;
  return {
    servers: lab.services.map((one) => (content && one.content ? { ...one, content: content(one.content) } : one)),
    watch,
    processes: scene.processes.map((process) => {
      const fixture = process.file !== undefined;
      const file = fixture ? resolve(labsFolder, process.file) : code.file;
      const trusted = (fixture || code.id !== mine) && file.startsWith(labsFolder + sep);
      // A library's client runs from the cache, where its source lines would be of no use.
      return { ...process, file, fixture, trusted, hooks: !libraryIn(lab.id, code.id) };
    }),
    sharing,
    allowBlocking,
    skipsTime: isSearchScene(scene.id),
    sourceRoot: labsFolder,
    workload: (stage) => scene.run(stage),
    faults: [],
    checkers: [(events) => scene.check(events)],
  };
}

/** Returns a scene's plan, along with the labels for its history and the outcome that the lab expects. */
export function runRequestOf(lab: Lab, scene: Scene, code: Code, faultless?: boolean): Omit<RunRequest, 'signal'> {
  return {
    plan: planOf(lab, scene, code),
    label: { lab: lab.id, scene: scene.id, client: code.id },
    scripted: !isSearchScene(scene.id),
    isExpected: (outcome) => isExpected(scene, { client: code.id, faultless }, outcome),
    explain: (run) => explainVerdict(lab, run, scene, code),
    faultless,
  };
}

export function searchPlanOf(lab: Lab, search: LabSearch, code: Code): SearchPlan {
  return {
    ...planOf(lab, scheduledScene(search), code),
    workload: search.workload,
    space: search,
  };
}

/**
 * Turns a fault schedule from a lab's search into a scene, so that it can be replayed. Every client is expected to
 * pass.
 */
export function scheduledScene(search: LabSearch, schedule: Schedule = { seed: 0, faults: [] }): Scene {
  const { processes, sharing, watch, content, check } = search;
  const tested = processes.flatMap(({ name, file }) => (file === undefined ? name : []));
  const parts = applySchedule({ workload: search.workload, checkers: [check], space: search }, tested, schedule);
  return {
    id: searchSceneId,
    processes,
    sharing,
    watch,
    expect: {},
    run: parts.workload,
    content,
    check: (events) => runCheckers(parts.checkers, events),
  };
}

/** Returns a challenge's processes and checker as a scene. Step mode supplies the workload. */
export function challengeScene({ id, processes, watch, content, check, client, found }: Challenge): Scene {
  const mayFail = found ? undefined : client;
  return { id: sceneOfChallenge(id), processes, watch, content, check, expect: {}, mayFail, run: async () => {} };
}
