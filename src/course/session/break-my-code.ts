/**
 * Break My Code: runs a lab's fault search, then replays any failure so that the learner can watch it and open its
 * history.
 */
import { rm } from 'node:fs/promises';
import type { SceneInfo } from '../../common/protocol/catalogue.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';
import { searchSceneId } from '../../common/protocol/search-scenes.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { isFailure } from '../../common/verdicts/scene-evidence.ts';
import { failureSceneInfo } from '../../common/verdicts/search-summary.ts';
import type { ObservedRun } from '../../engine/diagnosis/passing-runs.ts';
import { namesOf } from '../../engine/processes/process-spec.ts';
import type { PlanRunner } from '../../engine/run/plan-runner.ts';
import type { Schedule } from '../../engine/search/fault-schedule.ts';
import type { InjectionCoverage } from '../../engine/search/injection-coverage.ts';
import { coverageFor, type RunSearchOptions, runSearch, type SearchReport } from '../../engine/search/run-search.ts';
import { explainVerdict } from '../explain-verdict.ts';
import type { Lab, Scene } from '../lab.ts';
import { runRequestOf, scheduledScene, searchPlanOf } from '../lab-plan.ts';
import type { LabSearch } from '../lab-search.ts';
import type { Code } from '../lookup.ts';
import { withSummary } from '../summarize-run.ts';
import type { RunPresenter } from './run-presenter.ts';

export interface SearchLimits extends Pick<RunSearchOptions, 'seconds' | 'seed' | 'maxRuns' | 'extent' | 'onRun'> {
  /** Called with the partial results if the search is aborted. The search's promise is rejected afterward. */
  onAborted?(partial: SearchResult): void;
}

interface Options extends SearchLimits, Pick<RunSearchOptions, 'signal' | 'progress' | 'lastFailure' | 'knownFailure'> {
  readonly lab: Lab;
  readonly search: LabSearch;
  readonly code: Code;
  readonly revision: string | undefined;
  /** Called with the empty coverage map before the search starts. */
  onStart(map: InjectionCoverage): void;
  /** Called just before a failure is replayed. Receives the scene that reproduces the failure. */
  onFound(scene: Scene, info: SceneInfo, schedule: Schedule): void;
}

/**
 * Maximum number of attempts to reproduce a failure. Several attempts may be needed because timing varies between runs.
 */
const maxReplays = 8;

export async function breakMyCode(
  runner: PlanRunner,
  presenter: RunPresenter,
  options: Options,
): Promise<SearchResult> {
  const { lab, search, code, extent, signal } = options;
  const plan = searchPlanOf(lab, search, code);
  const label = { lab: lab.id, scene: searchSceneId, client: code.id };
  const map = coverageFor(plan);
  options.onStart(map);
  const onAborted = async (partial: SearchReport): Promise<void> =>
    options.onAborted?.(await replay(presenter, options, partial, 0));
  const report = await runSearch(runner, { ...options, plan, label, map, onAborted });
  try {
    return await replay(presenter, options, report, extent === 'brief' || options.knownFailure ? 0 : maxReplays);
  } catch (error) {
    if (signal.aborted) await onAborted(report);
    throw error;
  }
}

/**
 * Replays the failing schedule until the failure recurs. If no replay fails, shows and saves the failing run that was
 * recorded during the search.
 */
async function replay(
  presenter: RunPresenter,
  options: Options,
  report: SearchReport,
  times: number,
): Promise<SearchResult> {
  if (!report.found) return report;
  const { lab, search, code, revision, signal, progress } = options;
  const { minimized, run, passing, replays, ...result } = report;
  const scene = scheduledScene(search, minimized);
  options.onFound(
    scene,
    failureSceneInfo(namesOf(scene.processes), [result.requests ?? [], result.shrunk].flat()),
    minimized,
  );
  /** Diagnoses the run that is shown. Its replay count includes the replays that confirmed the failure. */
  const explain = <Run extends ObservedRun>(shown: Run, of: number, failed: number): Run['verdict'] =>
    explainVerdict(lab, shown, scene, code, {
      passing,
      original: run,
      replays: { of: replays.of + of, failed: replays.failed + failed },
    });
  const { en, 'zh-cn': zh } = headlineOf(withSummary(lab.summarize, run.events, run.verdict));
  for (let of = 1; of <= times; of++) {
    progress?.(
      text(`Found a failure: ${en} Replaying the failure (attempt ${of}).`, `攻破了：${zh}第 ${of} 次重放。`),
      1,
    );
    const { verdict, file } = await presenter.runLive({
      ...runRequestOf(lab, scene, code),
      signal,
      revision,
      explain: (shown) => explain(shown, of, 1),
    });
    if (!isFailure(verdict)) await rm(file, { force: true });
    signal.throwIfAborted();
    if (verdict.reason === 'cancelled') throw new HumanError('cancelled', verdict.sentence);
    if (isFailure(verdict)) return { ...result, playbacks: { of, failed: 1 }, verdict, file };
  }
  const verdict = explain(run, times, 0);
  const explained = {
    ...run,
    verdict,
    events: run.events.map((event) => (event.type === 'verdict' ? verdict : event)),
  };
  presenter.show(explained);
  const { file } = await presenter.save(explained, revision);
  return { ...result, playbacks: { of: times, failed: 0 }, verdict, file };
}
