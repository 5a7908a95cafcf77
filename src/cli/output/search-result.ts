/** Formats the result of a fault search. */

import { caseLabels } from '../../common/faults/published-faults.ts';
import { coverageToShow } from '../../common/protocol/code-coverage.ts';
import { describePoint, describePrecondition, type PointResult } from '../../common/protocol/injection-results.ts';
import { isComplete, type SearchResult } from '../../common/protocol/search-result.ts';
import { type Text, text } from '../../common/text/text.ts';
import { loadCaveat } from '../../common/verdicts/scene-evidence.ts';
import { searchSummary } from '../../common/verdicts/search-summary.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { coverageLines } from './code-coverage.ts';
import type { Result } from './collect-results.ts';
import { indented, type Line, verbatim } from './output.ts';
import { explanationLines, resultSigns, verdictJson } from './verdict.ts';

export interface SearchSubject {
  readonly lab: string;
  readonly client: string;
  readonly runtime: string;
  readonly interrupted?: true;
}

export const incompleteSearch: Text = text(
  'The search is incomplete, so the code may still have bugs. Run it again with a higher --seconds value.',
  '搜索未完成，代码仍可能有错。请调大 --seconds 后重新运行。',
);
const interruptedSearch = text(
  'The search was interrupted. These are the results so far.',
  '搜索已中断，这是目前为止的结果。',
);

/** Explains why a search is not complete. */
export const searchCaveat = (interrupted = false): string =>
  (interrupted ? interruptedSearch : incompleteSearch)[language];

export function searchStatus(failed: boolean, complete: boolean): Result['status'] {
  return failed ? 'failed' : complete ? 'passed' : 'undecided';
}

export function formatSearch(subject: SearchSubject, result: SearchResult): Result {
  const complete = !subject.interrupted && isComplete(result);
  const summary = searchSummary(result)[language];
  const isDoubtful = !result.found && result.unconfirmed && !subject.interrupted;
  const caveat = complete ? undefined : isDoubtful ? loadCaveat[language] : searchCaveat(subject.interrupted);
  const found = result.found ? result : undefined;
  const explanation = found ? explanationLines(found.verdict) : [];
  const line = found?.verdict.line;
  const status = searchStatus(result.found, complete);
  return {
    suite: subject.lab,
    name: `search · ${subject.client}`,
    status,
    message: found ? summary : (caveat ?? summary),
    ms: result.ms,
    json: { ...subject, complete, ...searchJson(result) },
    lines: [
      `${resultSigns[status]} ${summary}`,
      ...indented(...explanation, verbatim(line && `${line.file}:${line.line}`), caveat),
      ...pointLines(result.places),
      ...coverageLines(coverageToShow(result), complete),
      ...indented(`--seed ${result.seed}`, verbatim(found?.file)),
    ],
  };
}

export function searchJson(result: SearchResult): object {
  const { found, seed, tries, ms, orders } = result;
  const common = {
    found,
    seed,
    tries,
    ms,
    orders,
    timeNotSkipped: result.timeNotSkipped,
    places: result.places?.map(pointJson),
    coverage: coverageToShow(result),
  };
  if (!result.found)
    return {
      ...common,
      missedWindows: result.missedWindows,
      unconfirmed: result.unconfirmed?.map((failure) => failure[language]),
      untriedSituations: result.untriedSituations?.map((scenario) => scenario[language]),
    };
  const { verdict, shrunk, faults, file } = result;
  return {
    ...common,
    ...verdictJson(verdict),
    // A library's failure has no report, but it was replayed too.
    ...(!verdict.diagnosis && { diagnosis: { replays: result.playbacks } }),
    words: shrunk.map((fault) => fault[language]),
    requests: result.requests?.[language],
    faults,
    history: file,
  };
}

function pointJson({ trials, behind, ...point }: PointResult): object {
  return {
    ...point,
    behind: behind?.[language],
    trials: trials.map((trial) => ({ ...trial, sentence: trial.sentence?.[language] })),
  };
}

/** Formats one line per injection point, with the outcome of each fault case. */
function pointLines(places: readonly PointResult[] = []): Line[] {
  const signs = { holds: '✓', broke: '✗', unknown: '?', untried: '·', unreached: '–' } as const;
  return places.flatMap((point, i) => {
    const precondition = point.behind?.en === places[i - 1]?.behind?.en ? undefined : point.behind;
    const trials = point.trials.map(({ name, outcome }) => `${signs[outcome]} ${caseLabels[name][language]}`);
    return [
      ...(precondition ? [`  ${describePrecondition(precondition)[language]}`] : []),
      ...indented(`${point.process} ${describePoint(point)[language]}: ${trials.join('  ')}`),
    ];
  });
}
