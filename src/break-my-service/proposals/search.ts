/** Searches a scenario that may have proposed invariants, and says what its result rests on. */
import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import { isComplete } from '../../common/protocol/search-result.ts';
import { type Text, text } from '../../common/text/text.ts';
import { searchResultOf } from '../report/search-result.ts';
import { finalAttempts } from '../run/invariants.ts';
import type { CaseRun } from '../run/run-case.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import { type SearchLimits, searchScenario } from '../search/search-scenario.ts';
import { requireSharedSession } from '../search/shared-session.ts';
import type { Scenario } from '../service-file/config.ts';
import { proposalsOf } from '../service-file/invariant-lists.ts';
import { describeResponse } from '../system/http.ts';

/** @param beforeCrashes receives the result so far */
export async function searchWithProposals(
  runner: ScenarioRunner,
  limits: SearchLimits,
  beforeCrashes?: (partial: AppSearchResult) => Promise<void>,
): Promise<AppSearchResult> {
  const { signal } = runner.deployment.sandbox;
  const scenario = runner.deployment.scenario(runner.scenario);
  runner.behavior.checksProposals = true;
  const first = await searchScenario(
    runner,
    limits,
    beforeCrashes && (async (partial) => beforeCrashes(await searchResultOf(runner, partial, limits.seed))),
  );
  if (!first.failure && !signal.aborted) {
    await runner.recover();
    await requireSharedSession(runner);
  }
  const result = await searchResultOf(runner, first, limits.seed);
  const run = first.failure?.run;
  if (proposalsOf(scenario).length === 0 || (run && !run.violation?.proposed)) return result;
  result.notes.unshift(...(run ? outcomeNotes(run) : []), ...reviewNotes(runner, scenario));
  if (!run || !scenario.canFailBuild) return result;
  // The first search stopped early, so a violation of an accepted invariant may remain to be found.
  runner.behavior.checksProposals = false;
  const rest = await searchScenario(runner, limits, beforeCrashes && (() => beforeCrashes(result)));
  const second = await searchResultOf(runner, rest, limits.seed);
  const hasPassed = !second.search.found && !second.interrupted && isComplete(second.search);
  if (!hasPassed) return { ...second, notes: [run.verdict.sentence, ...second.notes] };
  const others = second.notes.filter(({ en }) => !result.notes.some((note) => note.en === en));
  return { ...result, notes: [...result.notes, ...others] };
}

/** Serial runs do not show how a service reports an error, so a failure may have been counted as a success. */
function outcomeNotes({ stage, violation }: CaseRun): Text[] {
  const { response } = finalAttempts(stage).find((attempt) => stage.hasFailedCommand(attempt)) ?? {};
  if (violation?.calls?.tooMany) return [];
  if (!response || (response.status ?? 500) >= 400 || violation?.query?.includes('{count.') === false) return [];
  const shown = describeResponse(response);
  return [
    text(
      `The response after the fault counted as a success (${shown}). If it reports a failure, describe that in "outcome".`,
      `故障之后的响应被计为成功（${shown}）。如果它表示失败，请用 "outcome" 加以说明。`,
    ),
  ];
}

function reviewNotes({ deployment }: ScenarioRunner, scenario: Scenario): Text[] {
  const { file } = deployment.sandbox.app;
  const names = proposalsOf(scenario).map(({ name }) => name);
  return [
    text(`Proposed invariants: ${names.join('; ')}.`, `建议的不变量：${names.join('；')}。`),
    text(
      `Review them in ${file}, and delete any that your service need not keep. They can fail a build after you accept them, in the editor or with --accept. If the seed data or the requests change, set "proposed" to {} to get new ones.`,
      `请在 ${file} 中审阅，并删除服务无需满足的条目。在编辑器中或用 --accept 接受之后，它们才会导致构建失败。如果初始数据或请求有变，请把 "proposed" 设为 {} 以重新生成。`,
    ),
  ];
}
