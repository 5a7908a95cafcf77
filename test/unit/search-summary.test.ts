import assert from 'node:assert/strict';
import { language } from '../../src/cli/arguments/language-and-usage-error.ts';
import { formatSearch } from '../../src/cli/output/search-result.ts';
import { isFullyTested, type PointResult } from '../../src/protocol/injection-results.ts';
import { publishedCaseNames } from '../../src/protocol/published-faults.ts';
import { type SearchResult, searchSummary } from '../../src/protocol/search-result.ts';
import { text } from '../../src/protocol/text.ts';

type Outcome = PointResult['trials'][number]['outcome'];

/** One place, with trials that had these outcomes. */
function placeWith(...outcomes: Outcome[]): PointResult[] {
  const trials = outcomes.map((outcome, i) => ({ name: publishedCaseNames[i] ?? 'dies', outcome }));
  return [{ process: 'A', during: 'release', side: 'after', command: 'GET', trials }];
}

function saidOf(...outcomes: Outcome[]): string {
  return searchSummary({ found: false, seed: 1, tries: 10, ms: 60_000, places: placeWith(...outcomes) }).en;
}

describe('what is said of a search that found nothing', () => {
  it('is that the code holds, once every trial is over', () => {
    const said =
      'It holds: 1 place between two commands, tried with death and pause. None of these 2 trials broke it, nor did 7 more runs.';
    assert.equal(saidOf('holds', 'holds'), said);
    assert.equal(saidOf('holds', 'unknown'), `${said} 1 proved nothing.`);
    assert.equal(saidOf('holds', 'unreached'), `${said} In 1 the code took another way, and was not struck.`);
  });

  it('is how much was tried, where the time was over before', () => {
    assert.match(
      saidOf('holds', 'untried', 'untried', 'untried'),
      /^Nothing broke it so far: 1 of 4 trials .* everywhere: pause and a lost answer\./,
    );
  });

  it('names a place at which nothing has struck', () => {
    assert.match(saidOf('unreached', 'unreached'), /^Nothing broke it so far, .* 'release, after GET' did not come up/);
  });

  it('names a situation that no run came to, also in `--json`', () => {
    const words = text('Two leaders at once.', '同时有两个主节点。');
    const held = { found: false, seed: 1, tries: 10, ms: 60_000, places: placeWith('holds') } as const;
    const result = { ...held, untriedSituations: [words] };
    assert.match(searchSummary(result).en, / Not tried, since no run came to it: Two leaders at once\.$/);
    const line = (of: SearchResult): string =>
      JSON.stringify(formatSearch({ lab: '', client: '', runtime: '' }, of).json);
    assert.deepEqual(JSON.parse(line(result)).untriedSituations, [words[language]]);
    assert.ok(!('untriedSituations' in JSON.parse(line(held))));
  });
});

describe('every place was tried', () => {
  it('when all trials are over, and a fault has struck at each', () => {
    assert.ok(isFullyTested([...placeWith('holds', 'unreached'), ...placeWith('holds')]));
    for (const open of ['unreached', 'unknown', 'untried'] as const) {
      assert.ok(!isFullyTested([...placeWith('holds'), ...placeWith(open)]), open);
    }
  });

  it('when a line was struck in one of the processes that run it', () => {
    const at = (process: string, line: number, outcome: Outcome): PointResult[] =>
      placeWith(outcome).map((place) => ({ ...place, process, line: { file: 'lock.ts', line } }));
    assert.ok(isFullyTested([...at('A', 7, 'holds'), ...at('B', 7, 'unreached')]));
    assert.ok(!isFullyTested([...at('A', 8, 'holds'), ...at('B', 7, 'unreached')]));
    assert.ok(!isFullyTested([...at('B', 7, 'holds'), ...at('B', 7, 'unreached')]), 'it may go to two servers');
  });
});
