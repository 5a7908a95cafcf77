/** Tests that a slow machine is not mistaken for a bug, in scenes, searches and their reports. */
import assert from 'node:assert/strict';
import { sceneGrade } from '../../../scripts/grading/grade-solution.ts';
import { formatScene } from '../../../src/cli/output/scene-result.ts';
import { formatSearch } from '../../../src/cli/output/search-result.ts';
import type { HistoryEvent, RunHeader, Verdict } from '../../../src/common/protocol/history.ts';
import { isComplete, type SearchExtent, type SearchResult } from '../../../src/common/protocol/search-result.ts';
import { text } from '../../../src/common/text/text.ts';
import { withSearch, withVerdict } from '../../../src/course/exercises/revision-results.ts';
import { searchPlanOf } from '../../../src/course/lab-plan.ts';
import { codeOf } from '../../../src/course/lookup.ts';
import { watchForHang } from '../../../src/engine/processes/hang-detection.ts';
import { confirmFailure, loadCanExplain } from '../../../src/engine/run/confirmation.ts';
import { measureLoad } from '../../../src/engine/scheduling/machine-load.ts';
import { runSearch, type SearchReport } from '../../../src/engine/search/run-search.ts';
import { searchLoop } from '../../../src/engine/search/search-loop.ts';
import { testOutcome } from '../../../src/extension/test-explorer/test-outcome.ts';
import { redisLock } from '../../../src/labs/redis-lock/lab.ts';

const sentence = text('It went wrong.', '出错了。');
const base = { type: 'verdict', index: 0, time: 0, expected: false, sentence, operations: [] as number[] } as const;
const violated = (name: string): Verdict => ({ ...base, outcome: 'violated', name });
const aborted = (reason: string): Verdict => ({ ...base, outcome: 'aborted', reason });
const busy = (verdict: Verdict): Verdict => ({ ...verdict, busy: true });
const holds: Verdict = { ...base, outcome: 'holds', expected: true };
const late = violated('waited-for-itself');

/** Each case lists the verdicts of the first run and of the replays. Later replays pass. */
const cases: readonly [title: string, counts: boolean, runs: readonly Verdict[]][] = [
  ['a safety violation that never recurs', true, [violated('duplicate-effect')]],
  ['two holders in a run that never recurs', true, [violated('held-by-two')]],
  ['a wrong final state on a quiet machine', true, [violated('money-lost')]],
  ['a wrong final state on a busy machine', false, [busy(violated('money-lost'))]],
  ['a timing failure that never recurs', false, [late]],
  ['a hang that never recurs', false, [aborted('hung')]],
  ['a timing failure that recurs once on a quiet machine', true, [late, holds, late]],
  ['a timing failure that recurs once on a busy machine', false, [busy(late), busy(late)]],
  ['a timing failure that always recurs on a busy machine', true, Array(4).fill(busy(late))],
];

const replaying = (runs: readonly Verdict[]): (() => Promise<Verdict>) => {
  const left = [...runs];
  return async () => left.shift() ?? holds;
};

const room = { width: 1, widened: () => new Promise<void>(() => {}) };
const search = (runs: readonly Verdict[], extent?: SearchExtent) =>
  searchLoop({
    faultFree: { faults: [] },
    extras: () => [],
    complexity: () => 0,
    describe: () => [],
    progress: () => {},
    budget: 60_000,
    extent,
    signal: new AbortController().signal,
    room,
    tryOut: replaying(runs),
  });

describe('confirming a failure', () => {
  for (const [title, counts, runs] of cases) {
    it(`${counts ? 'reports' : 'is inconclusive about'} ${title}`, async () => {
      const [first = holds, ...replays] = runs;
      const { outcome } = await confirmFailure(first, replaying(replays));
      assert.equal(outcome, counts ? first.outcome : 'unknown');
      for (const extent of [undefined, 'brief'] as const) {
        const result = await search(runs, extent);
        assert.equal(result.found, counts);
        if (!result.found) assert.equal(result.unconfirmed[0]?.verdict, first);
      }
    });
  }

  it('gives a rare timing failure more replays before the search ends', async () => {
    const result = await search([late, ...Array(9).fill(holds), late]);
    assert.deepEqual(result.found && result.replays, { of: 10, failed: 1 });
  });

  it("lists a lab's unconfirmed failure in the search result, also if the search is interrupted", async () => {
    const code = codeOf(redisLock, 'reference', undefined, undefined);
    const plan = searchPlanOf(redisLock, redisLock.search ?? assert.fail('no search'), code);
    for (const interrupts of [false, true]) {
      const [next, stop] = [replaying([late]), new AbortController()];
      const run = async () => ({ verdict: await next(), events: [], header: {} as RunHeader, duration: 1 });
      let report: SearchReport | undefined;
      const keep = (result: SearchReport): void => {
        report = result;
      };
      await runSearch(
        { run, scheduler: room },
        {
          ...{ plan, label: { lab: 'lab', scene: 'break', client: 'mine' }, seed: 1, seconds: 60, maxRuns: 1 },
          signal: stop.signal,
          onRun: () => interrupts && stop.abort(),
          onAborted: keep,
        },
      ).then(keep, (error) => assert.equal(error, stop.signal.reason));
      assert.deepEqual(report && !report.found && report.unconfirmed, [sentence]);
    }
  });

  it('reports a replay that was canceled or starved instead of the failure', async () => {
    for (const reason of ['cancelled', 'starved'])
      assert.equal((await confirmFailure(late, replaying([aborted(reason)]))).reason, reason);
  });

  it('suspects load for two holders only if a lease ran out while no fault affected its owner', () => {
    const state = (time: number, cause: string, owner: string | null) => ({ type: 'state', time, cause, owner });
    const expiry = [state(1, 'set', 'A'), state(3, 'expired', null)];
    const freeze = { type: 'fault', id: 1, time: 2, phase: 'begin', target: 'A' };
    const suspects = (...events: object[]) => loadCanExplain(violated('held-by-two'), events as HistoryEvent[]);
    assert.deepEqual([suspects(), suspects(...expiry), suspects(freeze, ...expiry)], [false, true, false]);
  });

  it('calls the machine busy only if far more threads are runnable than it has processors', () => {
    assert.deepEqual([measureLoad(() => 1)(), measureLoad(() => 10_000)()], [false, true]);
  });
});

describe('an inconclusive result', () => {
  const progress = { scenes: {}, hints: 0, solutionSeen: false };

  it('neither passes nor fails a scene', async () => {
    const unconfirmed = { ...base, ...(await confirmFailure(late, replaying([]))) };
    for (const verdict of [unconfirmed, aborted('starved'), busy(aborted('scene-stuck'))]) {
      const subject = { lab: 'lab', scene: 'scene', client: 'mine', runtime: 'processes', page: undefined };
      const { status, json, lines } = formatScene(subject, { verdict, file: '', duration: 1, output: [] });
      assert.equal(status, 'undecided');
      assert.ok(json && 'inconclusive' in json && String(lines?.[0]).startsWith('? '));
      assert.deepEqual([sceneGrade('right', verdict), sceneGrade('wrong', verdict)], ['incomplete', 'incomplete']);
      assert.equal(testOutcome(verdict).state, 'errored');
      assert.equal(withVerdict(progress, 'a.ts@1', 'scene', verdict), progress);
    }
  });

  it('neither passes nor fails a search', () => {
    const passed: SearchResult = { found: false, seed: 1, tries: 9, ms: 1, places: [] };
    const result: SearchResult = { ...passed, unconfirmed: [sentence] };
    assert.deepEqual([isComplete(passed), isComplete(result)], [true, false]);
    assert.equal(withSearch(progress, 'a.ts@1', result), progress);
    const { status, lines } = formatSearch({ lab: 'lab', client: 'mine', runtime: 'processes' }, result);
    assert.equal(status, 'undecided');
    assert.ok(String(lines?.[0]).includes(sentence.en));
  });
});

describe('a blocked thread', () => {
  it('is not reported if it resumes while its source line is looked up', async () => {
    const [asked, line] = [Promise.withResolvers<void>(), Promise.withResolvers<undefined>()];
    const currentLine = (): Promise<undefined> => {
      asked.resolve();
      return line.promise;
    };
    let reports = 0;
    const client = { pid: undefined, exited: new Promise<void>(() => {}), currentLine };
    const watch = watchForHang(client, '', () => reports++, { limit: 1 });
    await asked.promise;
    watch.stop();
    line.resolve(undefined);
    await new Promise(setImmediate);
    assert.equal(reports, 0);
  });
});
