/** Verifies a lab's fault search: correct code must pass, and the sample solutions in `answers/searched` must fail. */
import { resolve } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { hasInconclusiveRuns, isComplete, type SearchResult } from '../../common/protocol/search-result.ts';
import { headlineOf } from '../../common/verdicts/headline.ts';
import { searchSummary } from '../../common/verdicts/search-summary.ts';
import type { Lab } from '../lab.ts';
import type { CodeChoice } from '../session/choices.ts';
import { type Claim, refuteIfPatchFails } from './claim.ts';
import { answersOf, searchedAnswersOf, withAnswerFile } from './sample-answers.ts';

/**
 * Runs the fault searches one at a time, so that they do not compete for resources. Skips the sample solutions in
 * `answers/wrong`, because they are already required to fail a scene.
 * @param refuted IDs of the sample solutions that have already failed verification
 */
export async function* verifySearch(
  lab: Lab,
  search: (code: CodeChoice) => Promise<SearchResult>,
  refuted: ReadonlySet<string | undefined>,
): AsyncGenerator<Claim> {
  const own = (file: string): Promise<SearchResult> => search({ client: mine, mine: resolve(labsFolder, file) });
  if (lab.clients.some(({ id }) => id === 'reference')) {
    yield claimOf('reference', 'right', await search({ client: 'reference' }));
  }
  yield claimOf('solution', 'right', await own(lab.exercise.solution));
  const answers = [...answersOf(lab).filter(({ kind }) => kind === 'right'), ...searchedAnswersOf(lab)];
  for (const { id, kind, file } of answers.filter(({ id }) => !refuted.has(id))) {
    const searched = withAnswerFile(lab, file, own).then((result) => claimOf(id, kind, result));
    yield await refuteIfPatchFails({ claim: 'places', client: id }, searched);
  }
}

function claimOf(client: string, kind: 'right' | 'wrong', result: SearchResult): Claim {
  const proven = result.found === (kind === 'wrong');
  const failure = result.found ? { headline: headlineOf(result.verdict), history: result.file } : {};
  return {
    claim: 'places',
    client,
    proven,
    ...(!proven && hasInconclusiveRuns(result) && { inconclusive: true }),
    complete: isComplete(result),
    seed: result.seed,
    // The headline has its own field, so this one starts with the checker's sentence.
    sentence: searchSummary(result.found ? { ...result, verdict: { ...result.verdict, summary: undefined } } : result),
    ...failure,
  };
}
