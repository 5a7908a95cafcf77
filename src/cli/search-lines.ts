/** What came of a search, for a terminal and for a program. */
import { isTriedEverywhere, placeWords, type TriedPlace, trialWords, wayWords } from '../protocol/places.ts';
import { type SearchResult, searchSummary } from '../protocol/search.ts';
import { language } from './usage.ts';

/** @param about lab, client and runtime */
export function searchLines(about: object, result: SearchResult, json = false): string {
  return json ? jsonLine(about, result) : plainLines(result);
}

function jsonLine(about: object, result: SearchResult): string {
  const { found, seed, tries, ms, orders } = result;
  const common = {
    ...about,
    found,
    seed,
    tries,
    ms,
    orders,
    ...(result.places ? { places: placesOf(result.places) } : {}),
  };
  if (!result.found) {
    const untriedSituations = result.untriedSituations?.map((words) => words[language]);
    return `${JSON.stringify({ ...common, untriedSituations })}\n`;
  }
  const { verdict, shrunk, faults, playbacks, file } = result;
  const line = {
    ...common,
    verdict: verdict.outcome,
    ...(verdict.name ? { name: verdict.name } : {}),
    sentence: verdict.sentence[language],
    ...(verdict.cause ? { cause: verdict.cause[language] } : {}),
    ...(verdict.reason ? { reason: verdict.reason } : {}),
    ...(verdict.line ? { line: verdict.line } : {}),
    words: shrunk.map((fault) => fault[language]),
    faults,
    playbacks,
    history: file,
  };
  return `${JSON.stringify(line)}\n`;
}

function placesOf(places: readonly TriedPlace[]): object[] {
  return places.map(({ trials, behind, ...place }) => ({
    ...place,
    ...(behind ? { behind: behind[language] } : {}),
    trials: trials.map(({ sentence, ...trial }) => ({
      ...trial,
      ...(sentence ? { sentence: sentence[language] } : {}),
    })),
  }));
}

/** A line for each place: '    release, before DEL        ✓ dies  ✗ stands still for long'. */
function mapOf(places: readonly TriedPlace[] = []): string {
  const signs = { holds: '✓', broke: '✗', unknown: '?', untried: '·', unreached: '–' } as const;
  return places
    .map((place, i) => {
      const way = place.behind?.en === places[i - 1]?.behind?.en ? undefined : place.behind;
      const head = way ? `  ${wayWords(way)[language]}\n` : '';
      const trials = place.trials.map(({ name, outcome }) => `${signs[outcome]} ${trialWords[name][language]}`);
      return `${head}    ${place.process} ${placeWords(place)[language]}: ${trials.join('  ')}\n`;
    })
    .join('');
}

function plainLines(result: SearchResult): string {
  const seed = `    --seed ${result.seed}\n`;
  const summary = searchSummary(result)[language];
  const map = mapOf(result.places);
  const isOver = isTriedEverywhere(result.places ?? []);
  if (!result.found) return `${isOver ? '✓' : '?'} ${summary}\n${map}${seed}`;
  const { verdict, file } = result;
  const cause = verdict.cause ? `    ${verdict.cause[language]}\n` : '';
  const line = verdict.line ? `    ${verdict.line.file}:${verdict.line.line}\n` : '';
  return `✗ ${summary}\n${cause}${line}${map}${seed}    ${file}\n`;
}
