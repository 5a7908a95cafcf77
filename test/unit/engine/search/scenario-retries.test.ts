import assert from 'node:assert/strict';
import type { HistoryEvent } from '../../../../src/common/protocol/history.ts';
import type { ProgressCount } from '../../../../src/common/protocol/ipc-responses.ts';
import type { Text } from '../../../../src/common/text/text.ts';
import { searchSummary } from '../../../../src/common/verdicts/search-summary.ts';
import { searchPlanOf } from '../../../../src/course/lab-plan.ts';
import { newAddress } from '../../../../src/course/workloads/registry/partition-scenes.ts';
import { roleKey } from '../../../../src/course/workloads/registry/registry.ts';
import type { RunResult } from '../../../../src/engine/run/plan-runner.ts';
import type { Parallelism } from '../../../../src/engine/scheduling/run-scheduler.ts';
import { InjectionCoverage } from '../../../../src/engine/search/injection-coverage.ts';
import { runSearch } from '../../../../src/engine/search/run-search.ts';
import { labs } from '../../../../src/labs/index.ts';
import { narrowSearch, scenarioOf } from '../../../support/search/narrow-search.ts';

const lab = labs.find(({ id }) => id === 'cap-consul') ?? assert.fail();
const consul = narrowSearch(lab).search ?? assert.fail();
const twoLeaders = scenarioOf(lab, 'two-leaders');

/**
 * Returns a history in which a service's address changes at 20 ms. At 30 ms, a client requests the address from the old
 * leader.
 * @param ms The time when the old leader steps down.
 */
function steppingDownAt(ms: number): HistoryEvent[] {
  const events = [
    { type: 'state', time: 0, service: 'consul-1', key: roleKey, value: 'leader' },
    { type: 'invoke', time: 1, process: 'client-1', operation: 'lookup' },
    { type: 'state', time: 10, service: 'consul-2', key: roleKey, value: 'leader' },
    { type: 'state', time: 20, service: 'consul-2', key: 'payments', value: newAddress },
    { type: 'invoke', time: 30, process: 'client-1', operation: 'lookup' },
    { type: 'state', time: ms, service: 'consul-1', key: roleKey, value: 'undecided' },
  ];
  return events.map((one) => ({ ...one, time: one.time * 1e6 })).sort((a, b) => a.time - b.time) as HistoryEvent[];
}

/**
 * Runs a fault search, and returns its summary and the parallelism mode of each run.
 * @param ms The time when the old leader steps down in every run.
 * @param first A callback that returns extra events to insert at the start of the nth run.
 */
async function searchedWith(
  ms: number,
  outcome = 'holds',
  first: (nth: number) => readonly object[] = () => [],
): Promise<{ modes: Parallelism[]; summary: Text; missedWindows: number | undefined; counts: ProgressCount[] }> {
  const counts: ProgressCount[] = [];
  const modes: Parallelism[] = [];
  const runner = {
    scheduler: { width: 1, widened: () => new Promise<void>(() => {}) },
    async run(_request: unknown, mode?: Parallelism) {
      modes.push(mode ?? assert.fail());
      const events = [...first(modes.length), ...steppingDownAt(ms)];
      return { verdict: { outcome, reason: 'scene-stuck' }, events } as unknown as RunResult & { duration: number };
    },
  };
  const result = await runSearch(runner, {
    plan: searchPlanOf(lab, { ...consul, scenarios: [twoLeaders] }, { id: 'mine', file: '/mine.ts' }),
    progress: (_message, _fraction, count) => count && counts.push(count),
    label: { lab: lab.id, scene: 'search', client: 'mine' },
    ...{ seed: 1, seconds: 60, extent: 'brief', signal: new AbortController().signal, map: new InjectionCoverage() },
  });
  assert.ok(!result.found);
  return { modes, summary: searchSummary(result), missedWindows: result.missedWindows, counts };
}

describe('the Consul scenario with two leaders', () => {
  it('runs once if the lookup reached the old leader in time', async () => {
    assert.deepEqual((await searchedWith(600)).modes, ['beside-others', 'beside-others']);
  });

  it('is rerun alone if the old leader had stepped down or was about to', async () => {
    for (const ms of [5, 25, 80]) {
      assert.deepEqual((await searchedWith(ms)).modes, ['beside-others', 'beside-others', 'alone']);
    }
  });

  it('completes the progress count only after it ran as intended', async () => {
    const shown = async (outcome: string): Promise<string[]> =>
      (await searchedWith(600, outcome)).counts.map(({ done, total }) => `${done} of ${total}`);
    assert.deepEqual(await shown('holds'), ['0 of 2', '2 of 2']);
    assert.deepEqual(await shown('aborted'), ['0 of 2']);
  });

  it('counts as a missed window only if it passed', async () => {
    assert.equal((await searchedWith(25)).missedWindows, 1);
    assert.equal((await searchedWith(25, 'aborted')).missedWindows, undefined);
  });

  it('is reported as untested if every run missed the window or was aborted', async () => {
    for (const { summary } of [await searchedWith(25), await searchedWith(600, 'aborted')]) {
      assert.ok(summary.en.startsWith(`Undecided. Not tested: ${twoLeaders.description.en}`), summary.en);
      assert.ok(summary['zh-cn'].includes(twoLeaders.description['zh-cn']));
    }
    assert.doesNotMatch((await searchedWith(600)).summary.en, /Not tested/);
  });
});

describe('a scenario in which a call times out', () => {
  const unanswered = { type: 'info', time: 0, process: 'coordinator', operation: 'call try' };
  const aloneIn = ({ modes }: { modes: Parallelism[] }): number => modes.filter((one) => one === 'alone').length;

  it('is rerun alone until it runs as intended', async () => {
    const searched = await searchedWith(600, 'holds', (nth) => (nth <= 3 ? [unanswered] : []));
    assert.equal(aloneIn(searched), 2);
    assert.doesNotMatch(searched.summary.en, /Not tested/);
  });

  it('is reported as untested if the call times out in every attempt', async () => {
    const searched = await searchedWith(600, 'holds', () => [unanswered]);
    assert.equal(aloneIn(searched), 3);
    assert.match(searched.summary.en, /Not tested/);
  });

  it('is not rerun if a fault preceded the timeout', async () => {
    const cut = { type: 'fault', time: 0, fault: 'cut', phase: 'begin', target: 'coordinator>account-service' };
    assert.equal(aloneIn(await searchedWith(600, 'holds', () => [cut, unanswered])), 0);
  });
});
