/** Searches a scenario that may have proposed invariants, and says what its result rests on. */
import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import { isComplete } from '../../common/protocol/search-result.ts';
import { type Text, text } from '../../common/text/text.ts';
import { conclude } from '../search/conclude.ts';
import { unaskedQuestions } from '../search/proposals/questions.ts';
import type { ScenarioRunner } from '../search/scenario-runner.ts';
import { type ScenarioSearch, type SearchLimits, searchScenario } from '../search/search-scenario.ts';
import { requireSharedSession } from '../search/shared-session.ts';
import { hasSerial, proposalsOf } from '../setup/service-file/invariant-lists.ts';
import { savedResult, unconfirmedResult } from './saving.ts';

/** @param onPartial receives the result so far */
export async function searchWithProposals(
  runner: ScenarioRunner,
  limits: SearchLimits,
  onPartial?: (partial: AppSearchResult) => Promise<void>,
): Promise<AppSearchResult> {
  const { signal } = runner.deployment.sandbox;
  const scenario = runner.deployment.scenario(runner.scenario);
  const resultOf = async (search: ScenarioSearch): Promise<AppSearchResult> =>
    savedResult(runner.deployment, await conclude(runner, search, limits.seed));
  /** @param earlier stands in for a partial result without a failure */
  const search = (earlier?: AppSearchResult): Promise<ScenarioSearch> => {
    const partialResult = async (partial: ScenarioSearch): Promise<AppSearchResult> =>
      partial.awaitsReplays
        ? unconfirmedResult(runner.deployment, partial.awaitsReplays, { ...partial, seed: limits.seed })
        : (earlier ?? resultOf(partial));
    return searchScenario(runner, limits, onPartial && ((partial) => partialResult(partial).then(onPartial)));
  };
  runner.behavior.checksProposals = true;
  let first = await search();
  if (first.failure?.run.violation?.invariant === '5xx' && hasSerial(scenario) && !signal.aborted) {
    // Damaged data is worse than the error, and nobody has yet reviewed the scenario.
    runner.behavior.allows5xx = true;
    const behind = await searchScenario(runner, limits);
    runner.behavior.allows5xx = behind.failure !== undefined;
    if (behind.failure) first = behind;
  }
  if (!first.failure && !signal.aborted) {
    await runner.recover();
    await requireSharedSession(runner);
  }
  const result = await resultOf({ ...first, gaps: [...first.gaps, ...unaskedQuestions(scenario)] });
  const run = first.failure?.run;
  if (proposalsOf(scenario).length === 0 || (run && !run.violation?.proposed)) return result;
  result.notes.unshift(reviewNote(runner.deployment.sandbox.app.file));
  if (!run || !scenario.canFailBuild) return result;
  // The first search stopped early, so a violation of an accepted invariant may remain to be found.
  runner.behavior.checksProposals = false;
  const second = await resultOf(await search(result));
  const hasPassed = !second.search.found && !second.interrupted && isComplete(second.search);
  if (!hasPassed) return { ...second, notes: [run.verdict.sentence, ...second.notes] };
  const others = second.notes.filter(({ en }) => !result.notes.some((note) => note.en === en));
  return { ...result, notes: [...result.notes, ...others] };
}

function reviewNote(file: string): Text {
  return text(
    `Review "proposed" in ${file}: delete what need not hold, and accept the rest in the editor or with --accept. To get new proposals, set it to {}.`,
    `请审阅 ${file} 中的 "proposed"：删除无需成立的条目，再在编辑器中或用 --accept 接受其余条目。如需重新生成，请把它设为 {}。`,
  );
}
