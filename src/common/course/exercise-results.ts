/**
 * Decides which results apply to the learner's current code. A revision, such as `redis-lock.ts@3fa9c1d2e4b5`,
 * identifies one version of one exercise file.
 */
import type { LabInfo, SceneInfo } from '../protocol/catalogue.ts';
import { mine } from '../protocol/client-ids.ts';
import type { ExerciseProgress, ExerciseResult } from '../protocol/panel-messages.ts';
import type { View } from '../protocol/panel-state.ts';
import { isSearchScene, searchSceneId } from '../protocol/search-scenes.ts';
import { text } from '../text/text.ts';

type RunResult = View['results'][number];
/** A result as displayed. It is `stale` if it was not earned by the current code. */
export type ShownResult = RunResult & { readonly stale?: boolean };

export const staleLabel = text('stale', '已过期');
export const failureRemains = text(
  'The same code failed earlier. That failure still counts until you change the code.',
  '同一份代码之前失败过。在修改代码之前，那次失败仍然有效。',
);

export function fileOfRevision(revision: string): string {
  return revision.replace(/@\w+$/, '');
}

export function isCurrentFailure(saved: ExerciseResult | undefined): boolean {
  return saved?.outcome === 'failed' && !saved.stale;
}

/** Returns the scenes that the learner's code must pass. */
export function exerciseScenes({ scenes }: LabInfo): SceneInfo[] {
  return scenes.filter(({ id, beyond, extra }) => !beyond && !extra && !isSearchScene(id));
}

/** Returns the outcome that the current code has earned in a scene or the fault search. */
export function currentOutcome(
  progress: ExerciseProgress | undefined,
  scene: string,
): ExerciseResult['outcome'] | undefined {
  const saved = progress?.results?.[scene];
  return saved?.stale ? undefined : saved?.outcome;
}

export function isChecking(progress: ExerciseProgress | undefined): boolean {
  return progress?.check !== undefined && !progress.check.ended;
}

/**
 * Returns whether the current code has passed every scene and a complete fault search. A scene whose fault the code does
 * not trigger counts neither for nor against it. The answer is false while a check runs.
 */
export function isSolved(lab: LabInfo, progress: ExerciseProgress | undefined): boolean {
  const scenes = exerciseScenes(lab).map(({ id }) => currentOutcome(progress, id));
  if (isChecking(progress) || scenes.some((outcome) => outcome !== 'passed' && outcome !== 'untested')) return false;
  return lab.searched ? currentOutcome(progress, searchSceneId) === 'passed' : scenes.includes('passed');
}

/** Returns whether a run used different code than the learner has now. */
export function isStale({ client, revision }: RunResult, progress: ExerciseProgress | undefined): boolean {
  return client === mine && progress?.revision !== undefined && revision !== progress.revision;
}

/** Returns the name of the file that earned a result, unless it is the current exercise file. */
export function otherFileOf({ revision }: RunResult, progress: ExerciseProgress | undefined): string | undefined {
  if (!revision || !progress?.revision) return undefined;
  const file = fileOfRevision(revision);
  return file === fileOfRevision(progress.revision) ? undefined : file;
}

/** Converts a saved result to the form of a run's result. */
export function asShownResult(scene: string, { outcome, stale }: ExerciseResult): ShownResult {
  const expected = outcome !== 'failed';
  const untested = outcome === 'untested';
  return { scene, client: mine, outcome: expected ? 'holds' : 'violated', expected, untested, stale };
}

/**
 * Returns the results to display for a lab's latest runs. The current code's saved failure overrides a later pass, and
 * its saved result replaces a run of other code. Runs of another file are left out.
 */
export function shownResults(results: readonly RunResult[], progress: ExerciseProgress | undefined): ShownResult[] {
  return results.flatMap((result): ShownResult | [] => {
    if (result.client !== mine) return result;
    const saved = progress?.results?.[result.scene];
    const stale = isStale(result, progress);
    const keepsFailure = saved?.outcome === 'failed' && saved.stale === stale;
    if (saved && (keepsFailure || (stale && !saved.stale))) return asShownResult(result.scene, saved);
    return otherFileOf(result, progress) ? [] : { ...result, stale };
  });
}

/** Returns the result that refers to a run's history file. */
export function resultOfRun(results: readonly RunResult[], run: string): RunResult | undefined {
  return results.find(({ file, failure }) => [file, failure].some((path) => path?.endsWith(`${run}.jsonl`)));
}
