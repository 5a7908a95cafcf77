/**
 * Runs handwritten test plans on a real Redis server, both directly and through the fault search. These tests do not
 * depend on the course or on any lab.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { text } from '../../../src/common/text/text.ts';
import type { Checker, FaultInjector, TestPlan } from '../../../src/engine/plan.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import { PlanRunner, type RunResult } from '../../../src/engine/run/plan-runner.ts';
import { runSearch } from '../../../src/engine/search/run-search.ts';
import { type SearchPlan, scheduledPlan } from '../../../src/engine/search/search-plan.ts';
import { chooseRuntime } from '../../../src/servers/runtimes/choose-runtime.ts';
import { scriptedWorkload } from '../../support/labs/scripted-workload.ts';

const source = `export const bank = ({ redis }) => ({
  async transfer() {
    await redis.decr('account:a');
    await redis.incr('account:b');
  },
  async transferAtomically() {
    await redis.eval("redis.call('decr', KEYS[1]) redis.call('incr', KEYS[2])", 2, 'account:a', 'account:b');
  },
});
`;

function invoking(operation: string): TestPlan['workload'] {
  return async (stage) => {
    await stage.client('bank').ask(operation, {}).done;
  };
}

const killAfterFirstCommand: FaultInjector = async (stage) => {
  const point = await stage.crashPoint('bank', { side: 'after' });
  void point.hit.then(() => stage.fault('kill', 'bank'));
  return { stop: async () => point.release() };
};

function invariant(name: string, holds: (a: number, b: number) => boolean): Checker {
  return (events) => {
    const states = events.filter((event) => event.type === 'state');
    const balance = (id: string): number => Number(states.findLast(({ key }) => key === `account:${id}`)?.value ?? 0);
    const outcome = holds(balance('a'), balance('b')) ? 'holds' : 'violated';
    return { outcome, name, sentence: text(name, name), operations: [] };
  };
}

const balanced = invariant('balanced', (a, b) => a + b === 0);
const debited = invariant('debited', (a) => a === -1);

describe('a hand-written test plan', function () {
  this.timeout(120_000);
  const label = { lab: 'bank', scene: 'transfer', client: 'v1' };
  const { signal } = new AbortController();
  const runner = new PlanRunner(() =>
    chooseRuntime(parseSettings({ runtime: 'processes' }), { window: `test-${process.pid}` }),
  );
  let folder: string;
  let file: string;
  let plan: TestPlan;

  const run = (parts: Partial<TestPlan>): Promise<RunResult> =>
    runner.run({ plan: { ...plan, ...parts }, label, signal });
  const outcomeWith = async (parts: Partial<TestPlan>): Promise<string> => {
    const { verdict } = await run(parts);
    return `${verdict.name ?? verdict.sentence.en}: ${verdict.outcome}`;
  };

  before(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'dlab-plan-')));
    file = join(folder, 'bank.mjs');
    writeFileSync(file, source);
    plan = {
      servers: [{ id: 'redis', kind: 'redis' }],
      watch: ['account:'],
      processes: [{ ...part('bank', { operations: ['transfer', 'transferAtomically'], reaches: ['redis'] }), file }],
      workload: invoking('transfer'),
      faults: [killAfterFirstCommand],
      checkers: [balanced],
    };
  });

  after(async () => {
    await runner.close();
    rmSync(folder, { recursive: true, force: true });
  });

  it('runs to a verdict, with the caller’s label and the source lines in its history', async () => {
    const { verdict, header, events } = await run({});
    assert.deepEqual([verdict.name, verdict.outcome, verdict.expected], ['balanced', 'violated', false]);
    assert.partialDeepStrictEqual(header, { ...label, links: ['bank>redis'] });
    const lines = events.flatMap((event) => (event.type === 'invoke' && event.service ? [event.line] : []));
    assert.deepEqual(lines, [{ file, line: 3 }]);
  });

  it('accepts other faults', async () => {
    assert.equal(await outcomeWith({ faults: [] }), 'balanced: holds');
  });

  it('accepts another workload', async () => {
    assert.equal(await outcomeWith({ workload: invoking('transferAtomically') }), 'balanced: holds');
  });

  it('accepts other checkers, and reports a violation of any of them', async () => {
    assert.equal(await outcomeWith({ checkers: [debited] }), 'debited: holds');
    assert.equal(await outcomeWith({ checkers: [debited, balanced] }), 'balanced: violated');
  });

  it('starts every injector before the workload, and stops them when it throws', async () => {
    const calls: string[] = [];
    const faults = ['a', 'b'].map((name) => async () => {
      calls.push(`start ${name}`);
      return { stop: async () => void calls.push(`stop ${name}`) };
    });
    const workload = async (): Promise<void> => {
      calls.push('workload');
      throw new Error('The workload failed.');
    };
    assert.equal((await run({ faults, workload })).verdict.outcome, 'aborted');
    assert.deepEqual(calls, ['start a', 'start b', 'workload', 'stop a', 'stop b']);
  });

  describe('with a search space', () => {
    const limits = { label, signal, seed: 1, seconds: 3600, extent: 'brief' } as const;
    const searchPlan = (operation: string): SearchPlan => ({
      ...plan,
      workload: scriptedWorkload(invoking(operation)),
      faults: [],
      space: {
        faults: [],
        generateScripts: false,
        faultCases: { visited: [{ process: 'bank' }], each: [{ id: 'kill' }] },
      },
    });

    it('finds the crash between two writes and returns a plan that reproduces it', async () => {
      const buggy = searchPlan('transfer');
      const report = await runSearch(runner, { ...limits, plan: buggy });
      assert.ok(report.found);
      assert.deepEqual(
        report.faults.map(({ kind, target }) => `${kind} ${target}`),
        ['kill bank'],
      );
      assert.equal(await outcomeWith(scheduledPlan(buggy, report.minimized)), 'balanced: violated');
    });

    it('passes the atomic workload under the same faults', async () => {
      const runs: RunResult[] = [];
      const report = await runSearch(runner, {
        ...limits,
        plan: searchPlan('transferAtomically'),
        onRun: (one) => runs.push(one),
      });
      assert.equal(report.found, false);
      const killed = runs.filter(({ events }) =>
        events.some((event) => event.type === 'fault' && event.fault === 'kill'),
      );
      assert.deepEqual(new Set(killed.map(({ verdict }) => verdict.outcome)), new Set(['holds']));
    });
  });
});
