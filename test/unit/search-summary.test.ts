import assert from 'node:assert/strict';
import { language } from '../../src/cli/arguments/language-and-usage-error.ts';
import { formatSearch } from '../../src/cli/output/search-result.ts';
import { isFullyTested, type PointResult } from '../../src/protocol/injection-results.ts';
import { publishedCaseNames } from '../../src/protocol/published-faults.ts';
import { type SearchResult, searchSummary } from '../../src/protocol/search-result.ts';
import { text } from '../../src/protocol/text.ts';

type Outcome = PointResult['trials'][number]['outcome'];

/** Builds the search results for a single injection point, with one fault case per outcome. */
function pointWith(...outcomes: Outcome[]): PointResult[] {
  const trials = outcomes.map((outcome, i) => ({ name: publishedCaseNames[i] ?? 'dies', outcome }));
  return [{ process: 'A', during: 'release', side: 'after', command: 'GET', trials }];
}

function summaryOf(...outcomes: Outcome[]): string {
  return searchSummary({ found: false, seed: 1, tries: 10, ms: 60_000, places: pointWith(...outcomes) }).en;
}

describe('the summary of a search that found no failure', () => {
  it('reports a pass once every fault case has run', () => {
    const expected =
      'Passed: no failure in 2 fault cases at 1 injection point, or in 7 additional runs. Faults tested: crashes and pauses.';
    assert.equal(summaryOf('holds', 'holds'), expected);
    assert.equal(summaryOf('holds', 'unknown'), `${expected} 1 case was inconclusive.`);
    assert.equal(
      summaryOf('holds', 'unreached'),
      `${expected} In 1 case, the code took a different path, so the fault was not injected.`,
    );
  });

  it('reports partial coverage when the time limit was reached', () => {
    assert.match(
      summaryOf('holds', 'untried', 'untried', 'untried'),
      /^No failure found so far: ran 1 of 4 fault cases .* Not yet fully tested: pauses and lost responses\./,
    );
  });

  it('names an injection point at which no fault was injected', () => {
    assert.match(
      summaryOf('unreached', 'unreached'),
      /^No failure found so far, .* did not reach 'release, after GET'/,
    );
  });

  it('names a scenario that could not be tested, including in `--json` output', () => {
    const scenario = text('Two leaders at once.', '同时有两个主节点。');
    const passing = { found: false, seed: 1, tries: 10, ms: 60_000, places: pointWith('holds') } as const;
    const result = { ...passing, untriedSituations: [scenario] };
    assert.match(searchSummary(result).en, / This scenario could not be tested: Two leaders at once\.$/);
    const line = (of: SearchResult): string =>
      JSON.stringify(formatSearch({ lab: '', client: '', runtime: '' }, of).json);
    assert.deepEqual(JSON.parse(line(result)).untriedSituations, [scenario[language]]);
    assert.ok(!('untriedSituations' in JSON.parse(line(passing))));
  });
});

describe('isFullyTested', () => {
  it('requires a conclusive fault case at every injection point', () => {
    assert.ok(isFullyTested([...pointWith('holds', 'unreached'), ...pointWith('holds')]));
    for (const open of ['unreached', 'unknown', 'untried'] as const) {
      assert.ok(!isFullyTested([...pointWith('holds'), ...pointWith(open)]), open);
    }
  });

  it('accepts a line that was tested in any one of the processes that run it', () => {
    const at = (process: string, line: number, outcome: Outcome): PointResult[] =>
      pointWith(outcome).map((point) => ({ ...point, process, line: { file: 'lock.ts', line } }));
    assert.ok(isFullyTested([...at('A', 7, 'holds'), ...at('B', 7, 'unreached')]));
    assert.ok(!isFullyTested([...at('A', 8, 'holds'), ...at('B', 7, 'unreached')]));
    assert.ok(
      !isFullyTested([...at('B', 7, 'holds'), ...at('B', 7, 'unreached')]),
      'one line may send commands to two servers',
    );
  });
});
