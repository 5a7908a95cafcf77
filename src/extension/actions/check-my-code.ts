/** Check My Code: replays the last failure, then runs the scenes and the fault search. It ends at a failure. */

import { currentOutcome, exerciseScenes, isSolved } from '../../common/course/exercise-results.ts';
import type { SceneInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { searchSceneId } from '../../common/protocol/search-scenes.ts';
import { reportOf } from '../../common/text/errors.ts';
import { isInconclusiveFromLoad } from '../../common/verdicts/scene-evidence.ts';
import { readRunResponse } from '../processes/message-validation.ts';
import { configuredSeconds, explicitSeconds, searchForFaults } from './break-my-code.ts';
import type { Host, Target } from './host.ts';
import { resolveLab } from './lab-actions.ts';
import { type Check, runCheck } from './run-check.ts';
import { setLatestHistory } from './run-scene.ts';

export async function checkMyCode(host: Host, target: Target = {}): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  const wasSolved = isSolved(lab, host.session.progressOf(lab.id));
  const [scenes, seconds] = [exerciseScenes(lab), configuredSeconds()];
  await runCheck(host, lab, async (check) => {
    const { results, revision } = host.session.progressOf(lab.id) ?? {};
    // The published progress can lag behind the latest edit.
    const failedEarlier = (id: string): boolean =>
      results?.[id]?.outcome === 'failed' && (results[id].stale || revision !== check.attempt.revision);
    const first = scenes.filter(({ id }) => failedEarlier(id));
    const rest = scenes.filter(({ id }) => !failedEarlier(id));
    if ((await runScenes(host, check, 'replay', first)).some(preventsSearch)) return;
    if (failedEarlier(searchSceneId)) {
      if (await searchForFaults(host, lab, check, { seconds, extent: 'replay' }).catch(ignoreLoadError)) return;
    }
    const verdicts = await runScenes(host, check, 'scenes', rest);
    const progress = host.session.progressOf(lab.id);
    const hasFailed = scenes.some(({ id }) => currentOutcome(progress, id) === 'failed');
    if (!lab.searched || hasFailed || verdicts.some(preventsSearch)) return;
    // If only a scene was missing, the learner does not wait for the same search again.
    if (!wasSolved && currentOutcome(progress, searchSceneId) === 'passed') return;
    await searchForFaults(host, lab, check, { seconds, extent: explicitSeconds() ? 'whole' : 'systematic' });
  });
}

/** Leaves code that cannot be loaded to the scenes, which report the error in the panel. */
function ignoreLoadError(error: unknown): void {
  if (!['does-not-compile', 'does-not-fit'].includes(reportOf(error).code)) throw error;
}

/** Returns whether a run failed, or could not load the code. */
function preventsSearch(verdict: Verdict): boolean {
  return !verdict.expected && verdict.outcome !== 'unknown' && !isInconclusiveFromLoad(verdict);
}

/** Runs the scenes in parallel, and records each result as it arrives. */
async function runScenes(host: Host, check: Check, phase: 'replay' | 'scenes', all: SceneInfo[]): Promise<Verdict[]> {
  const { attempt, code, signal, show } = check;
  const pending = new Set(all.map(({ id }) => id));
  const report = (): void => {
    const note = phase === 'replay' ? all.find(({ id }) => pending.has(id))?.title : undefined;
    show({ phase, note, pending: [...pending], count: { done: all.length - pending.size, total: all.length } });
  };
  if (all.length > 0) report();
  const runs = [...pending].map(async (scene) => {
    const request = { method: 'run', scene, client: mine, ...code, aside: true } as const;
    const { verdict, file } = readRunResponse(await host.process.request(request, { signal }));
    await attempt.recordRun(scene, verdict, false);
    pending.delete(scene);
    report();
    await setLatestHistory(host, file);
    return verdict;
  });
  // No run may report after the check has ended.
  await Promise.allSettled(runs);
  return Promise.all(runs);
}
