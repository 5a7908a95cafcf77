/** Records and looks up the results of each revision of the learner's code. */
import { fileOfRevision } from '../../common/course/exercise-results.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import type { ExerciseProgress, ExerciseResult } from '../../common/protocol/panel-messages.ts';
import { type SearchResult, solvesExercise } from '../../common/protocol/search-result.ts';
import { isSearchScene, searchSceneId } from '../../common/protocol/search-scenes.ts';
import { isFailure, isUntested } from '../../common/verdicts/scene-evidence.ts';
import { byHand, type LabProgress, withPass, withSearchPass, withUntested } from './progress.ts';

type Outcome = ExerciseResult['outcome'];
type Outcomes = Record<string, Outcome>;
type Revisions = NonNullable<LabProgress['results']>;

/** Holds the results of releases that did not record which code earned them. These results are always stale. */
const unknownRevision = 'unknown';
const revisionsPerFile = 10;
/** A revision's outcome can only be replaced by a later entry in this list. */
const precedence: readonly (Outcome | undefined)[] = [undefined, 'untested', 'passed', 'failed'];

/** Returns the results by revision, oldest first. Migrates progress that was saved without revisions. */
function revisionsOf({ results, scenes, untested = [], places }: LabProgress): Revisions {
  if (results) return results;
  const passed = Object.keys(scenes).filter((scene) => scenes[scene] !== byHand);
  if (places !== undefined) passed.push(searchSceneId);
  const entries = [...untested.map((scene) => [scene, 'untested']), ...passed.map((scene) => [scene, 'passed'])];
  return entries.length > 0 ? { [unknownRevision]: Object.fromEntries(entries) } : {};
}

function mergeOutcomes(known: Outcomes | undefined, added: Outcomes): Outcomes {
  const stronger = Object.entries(added).filter(
    ([scene, outcome]) => precedence.indexOf(outcome) > precedence.indexOf(known?.[scene]),
  );
  return known && stronger.length === 0 ? known : { ...known, ...Object.fromEntries(stronger) };
}

/** Combines the results from both sides of a merge conflict. */
export function mergeResults(ours: LabProgress, theirs: LabProgress): Pick<LabProgress, 'results'> {
  if (!ours.results && !theirs.results) return {};
  const results = { ...revisionsOf(theirs) };
  for (const [id, outcomes] of Object.entries(revisionsOf(ours))) results[id] = mergeOutcomes(results[id], outcomes);
  return { results };
}

/** Drops a file's old revisions, except for those that hold the most recent result of some scene. */
function pruned(revisions: Revisions, file: string): Revisions {
  const own = Object.keys(revisions).filter((id) => fileOfRevision(id) === file);
  const latest = new Map(own.flatMap((id) => Object.keys(revisions[id] ?? {}).map((scene) => [scene, id] as const)));
  const kept = new Set([...own.slice(-revisionsPerFile), ...latest.values()]);
  return Object.fromEntries(Object.entries(revisions).filter(([id]) => fileOfRevision(id) !== file || kept.has(id)));
}

function withOutcome(lab: LabProgress, revision: string, scene: string, outcome: Outcome): LabProgress {
  const { [revision]: known, ...others } = revisionsOf(lab);
  const outcomes = mergeOutcomes(known, { [scene]: outcome });
  if (outcomes === known) return lab;
  const after = { ...lab, results: pruned({ ...others, [revision]: outcomes }, fileOfRevision(revision)) };
  if (outcome === 'failed') return after;
  if (outcome === 'untested') return withUntested(after, scene);
  return scene === searchSceneId ? withSearchPass(after, new Date()) : withPass(after, scene, new Date());
}

/** Records a run. A replay from the fault search can fail the search, but cannot pass it. */
export function withVerdict(lab: LabProgress, revision: string, scene: string, verdict: Verdict): LabProgress {
  const isReplay = isSearchScene(scene);
  if (isFailure(verdict) && !verdict.expected) {
    return withOutcome(lab, revision, isReplay ? searchSceneId : scene, 'failed');
  }
  if (isReplay || verdict.outcome !== 'holds' || !verdict.expected) return lab;
  return withOutcome(lab, revision, scene, isUntested(verdict) ? 'untested' : 'passed');
}

/** Records a fault search, unless it ended early without finding a failure. */
export function withSearch(lab: LabProgress, revision: string, search: SearchResult): LabProgress {
  if (!search.found && !solvesExercise(search)) return lab;
  return withOutcome(lab, revision, searchSceneId, search.found ? 'failed' : 'passed');
}

/** Returns the progress to display. Scenes that `revision` has not run show the same file's last result as stale. */
export function progressAt(lab: LabProgress, revision: string | undefined): Omit<ExerciseProgress, 'lab'> {
  const { hints, solutionSeen } = lab;
  const scenes = Object.fromEntries(
    Object.entries(lab.scenes).map(([scene, value]) => [scene, value === byHand ? 'marked' : 'passed'] as const),
  );
  if (revision === undefined) return { scenes, hints, solutionSeen };
  const revisions = revisionsOf(lab);
  const own = Object.keys(revisions).filter((id) => fileOfRevision(id) === fileOfRevision(revision));
  const entries = [unknownRevision, ...own, revision].flatMap((id) =>
    Object.entries(revisions[id] ?? {}).map(
      ([scene, outcome]) => [scene, { outcome, stale: id !== revision }] as const,
    ),
  );
  return { scenes, hints, solutionSeen, revision, results: Object.fromEntries(entries) };
}
