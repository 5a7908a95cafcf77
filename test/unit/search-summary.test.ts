import assert from 'node:assert/strict';
import { language } from '../../src/cli/arguments/language-and-usage-error.ts';
import { formatSearch } from '../../src/cli/output/search-result.ts';
import type { PublishedCaseName } from '../../src/common/faults/published-faults.ts';
import { isFullyTested, listFaultGroups, type PointResult } from '../../src/common/protocol/injection-results.ts';
import { type SearchResult, solvesExercise } from '../../src/common/protocol/search-result.ts';
import { text } from '../../src/common/text/text.ts';
import { searchSummary } from '../../src/common/verdicts/search-summary.ts';

type Outcome = PointResult['trials'][number]['outcome'];

const names: readonly PublishedCaseName[] = ['dies', 'stands-still', 'pauses', 'answer-lost'];

/** Builds the search results for a single injection point, with one fault case per outcome. */
function pointWith(...outcomes: Outcome[]): PointResult[] {
  const trials = outcomes.map((outcome, i) => ({ name: names[i] ?? 'dies', outcome }));
  return [{ process: 'A', during: 'release', side: 'after', command: 'GET', trials }];
}

const passing = { found: false, seed: 1, tries: 10, ms: 60_000, places: pointWith('holds') } as const;
const situation = text('12 requests arrive at once.', '12 个请求同时到达。');
const incomplete: readonly SearchResult[] = [
  { ...passing, places: pointWith('holds', 'unknown') },
  { ...passing, orders: { commands: 3, all: 10, played: 4, untried: 6 } },
  { ...passing, untriedSituations: [situation] },
];

function summaryOf(...outcomes: Outcome[]): string {
  return searchSummary({ found: false, seed: 1, tries: 10, ms: 60_000, places: pointWith(...outcomes) }).en;
}

describe('the summary of a search that found no failure', () => {
  it('reports a pass once every fault case has run', () => {
    const expected =
      'Passed: no failure in 2 fault cases at 1 injection point, or in 7 additional runs. Faults tested: crashes and pauses.';
    assert.equal(summaryOf('holds', 'holds'), expected);
    assert.equal(
      summaryOf('holds', 'unreached'),
      `${expected.replace(' and pauses', '')} In 1 case, the code took a different path, so the fault was not injected.`,
    );
  });

  it('reports an incomplete search if a case, an interleaving or a workload has no result', () => {
    for (const summary of incomplete.map(searchSummary)) {
      assert.match(summary.en, /^Undecided\. /);
      assert.match(summary['zh-cn'], /^未定。/);
    }
    assert.match(summaryOf('holds', 'unknown'), /Faults tested: crashes\. 1 case was inconclusive\.$/);
  });

  it('lists the faults in an order that does not depend on the runs', () => {
    const trials = (['outage', 'dies', 'silence'] as const).map((name) => ({ name, outcome: 'holds' as const }));
    for (const order of [trials, trials.toReversed()])
      assert.equal(listFaultGroups(order).en, 'crashes, network outages and server outages');
  });

  it('reports partial coverage when the time limit was reached', () => {
    assert.match(
      summaryOf('holds', 'untried', 'untried', 'untried'),
      /^Undecided\. No failure found so far: ran 1 of 4 fault cases .* Not yet fully tested: pauses and lost responses\./,
    );
  });

  it('names an injection point at which no fault was injected', () => {
    assert.match(
      summaryOf('unreached', 'unreached'),
      /^Undecided\. No failure found so far, .* did not reach 'release, after GET'/,
    );
  });

  it('names a scenario that could not be tested, including in `--json` output', () => {
    const scenario = text('Two leaders at once.', '同时有两个主节点。');
    const result = { ...passing, untriedSituations: [scenario] };
    assert.match(searchSummary(result).en, / Not tested: Two leaders at once\. /);
    const line = (of: SearchResult): string =>
      JSON.stringify(formatSearch({ lab: '', client: '', runtime: '' }, of).json);
    assert.deepEqual(JSON.parse(line(result)).untriedSituations, [scenario[language]]);
    assert.ok(!('untriedSituations' in JSON.parse(line(passing))));
  });
});

describe('solvesExercise', () => {
  it('requires a complete search without a failure', () => {
    assert.ok(solvesExercise(passing));
    const others = [{ ...passing, places: undefined }, { ...passing, found: true } as SearchResult];
    assert.deepEqual([...incomplete, ...others].filter(solvesExercise), []);
  });

  it('excuses a missed timing window, but nothing else', () => {
    const missed = { ...passing, untriedSituations: [situation], missedWindows: 1 };
    assert.ok(solvesExercise(missed));
    assert.ok(!solvesExercise({ ...missed, untriedSituations: [situation, situation] }));
    assert.ok(!solvesExercise({ ...missed, places: pointWith('holds', 'untried') }));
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
