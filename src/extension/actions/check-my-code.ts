/** Check My Code: runs the exercise's scenes and, if none fails, the complete fault search. */

import { currentOutcome, exerciseScenes, isSolved } from '../../common/course/exercise-results.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { searchSceneId } from '../../common/protocol/search-scenes.ts';
import { isInconclusiveFromLoad } from '../../common/verdicts/scene-evidence.ts';
import { readRunResponse } from '../processes/message-validation.ts';
import { configuredSeconds, searchForFaults } from './break-my-code.ts';
import type { Host, Target } from './host.ts';
import { resolveLab } from './lab-actions.ts';
import { type Check, runCheck } from './run-check.ts';
import { setLatestHistory } from './run-scene.ts';

export async function checkMyCode(host: Host, target: Target = {}): Promise<void> {
  const lab = await resolveLab(host, target.lab);
  if (!lab) return;
  const wasSolved = isSolved(lab, host.session.progressOf(lab.id));
  await runCheck(host, lab, async (check) => {
    const verdicts = await runScenes(host, lab, check);
    const progress = host.session.progressOf(lab.id);
    const hasFailed = exerciseScenes(lab).some(({ id }) => currentOutcome(progress, id) === 'failed');
    if (!lab.searched || hasFailed || verdicts.some(preventsSearch)) return;
    // If only a scene was missing, the learner does not wait for the same search again.
    if (!wasSolved && currentOutcome(progress, searchSceneId) === 'passed') return;
    await searchForFaults(host, lab, check, { seconds: configuredSeconds(), extent: 'whole' });
  });
}

/** Returns whether a run failed, or could not load the code. */
function preventsSearch(verdict: Verdict): boolean {
  return !verdict.expected && verdict.outcome !== 'unknown' && !isInconclusiveFromLoad(verdict);
}

/** Runs the scenes in parallel, and records each result as it arrives. */
async function runScenes(host: Host, lab: LabInfo, { attempt, code, signal, show }: Check): Promise<Verdict[]> {
  const pending = new Set(exerciseScenes(lab).map(({ id }) => id));
  const total = pending.size;
  const report = (): void =>
    show({ phase: 'scenes', pending: [...pending], count: { done: total - pending.size, total } });
  report();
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
