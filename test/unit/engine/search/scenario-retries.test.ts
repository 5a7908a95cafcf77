import assert from 'node:assert/strict';
import { searchPlanOf } from '../../../../src/course/lab-plan.ts';
import type { RunResult } from '../../../../src/engine/run/plan-runner.ts';
import type { Parallelism } from '../../../../src/engine/scheduling/run-scheduler.ts';
import { InjectionCoverage } from '../../../../src/engine/search/injection-coverage.ts';
import { runSearch } from '../../../../src/engine/search/run-search.ts';
import { labs } from '../../../../src/labs/index.ts';
import type { HistoryEvent } from '../../../../src/protocol/history.ts';
import { searchSummary } from '../../../../src/protocol/search-result.ts';
import type { Text } from '../../../../src/protocol/text.ts';
import { newAddress } from '../../../../src/workloads/registry/partition-scenes.ts';
import { roleKey } from '../../../../src/workloads/registry/registry.ts';
import { scenarioOf } from '../../../support/narrow-search.ts';

const lab = labs.find(({ id }) => id === 'cap-consul') ?? assert.fail();
const consul = lab.search ?? assert.fail();
const twoLeaders = scenarioOf(lab, 'two-leaders');

/** The service has moved at 20 ms, and the client of the old leader is asked at 30 ms. */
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
 * In which company a search plays and what it says, where the old leader steps down at that time in every run.
 * @param first what the n-th run begins with
 */
async function searchedWith(
  ms: number,
  outcome = 'holds',
  first: (nth: number) => readonly object[] = () => [],
): Promise<{ companies: Parallelism[]; said: Text }> {
  const companies: Parallelism[] = [];
  const runner = {
    scheduler: { width: 1, widened: () => new Promise<void>(() => {}) },
    async run(_request: unknown, company?: Parallelism) {
      companies.push(company ?? assert.fail());
      const events = [...first(companies.length), ...steppingDownAt(ms)];
      return { verdict: { outcome, reason: 'scene-stuck' }, events } as unknown as RunResult & { duration: number };
    },
  };
  const result = await runSearch(runner, {
    plan: searchPlanOf(lab, { ...consul, scenarios: [twoLeaders] }, { id: 'mine', file: '/mine.ts' }),
    label: { lab: lab.id, scene: 'search', client: 'mine' },
    ...{ seed: 1, seconds: 60, extent: 'brief', signal: new AbortController().signal, map: new InjectionCoverage() },
  });
  assert.ok(!result.found);
  return { companies, said: searchSummary(result) };
}

describe('the moment in which a Consul has two leaders', () => {
  it('is played once when the old leader was asked in time', async () => {
    assert.deepEqual((await searchedWith(600)).companies, ['beside-others', 'beside-others']);
  });

  it('is played once more, alone, when it had stepped down or was about to', async () => {
    for (const ms of [5, 25, 80]) {
      assert.deepEqual((await searchedWith(ms)).companies, ['beside-others', 'beside-others', 'alone']);
    }
  });

  it('is said to be untried when no run was in time, or none came to its end', async () => {
    for (const { said } of [await searchedWith(25), await searchedWith(600, 'aborted')]) {
      assert.ok(said.en.endsWith(`Not tried, since no run came to it: ${twoLeaders.description.en}`), said.en);
      assert.ok(said['zh-cn'].endsWith(twoLeaders.description['zh-cn']));
    }
    assert.doesNotMatch((await searchedWith(600)).said.en, /Not tried/);
  });
});

describe('a situation in which a call is not answered in time', () => {
  const unanswered = { type: 'info', time: 0, process: 'coordinator', operation: 'call try' };
  const aloneIn = ({ companies }: { companies: Parallelism[] }): number =>
    companies.filter((one) => one === 'alone').length;

  it('is played again, alone, until it goes as it was meant to', async () => {
    const searched = await searchedWith(600, 'holds', (nth) => (nth <= 3 ? [unanswered] : []));
    assert.equal(aloneIn(searched), 2);
    assert.doesNotMatch(searched.said.en, /Not tried/);
  });

  it('is said to be untried when it never does', async () => {
    const searched = await searchedWith(600, 'holds', () => [unanswered]);
    assert.equal(aloneIn(searched), 3);
    assert.match(searched.said.en, /Not tried/);
  });

  it('is played once where a fault came first', async () => {
    const cut = { type: 'fault', time: 0, fault: 'cut', phase: 'begin', target: 'coordinator>account-service' };
    assert.equal(aloneIn(await searchedWith(600, 'holds', () => [cut, unanswered])), 0);
  });
});
