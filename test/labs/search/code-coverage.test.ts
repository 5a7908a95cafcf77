/** Measures the coverage of real client processes that use a real Redis server. */
import assert from 'node:assert/strict';
import { basename } from 'node:path';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { text } from '../../../src/common/text/text.ts';
import { CodeCoverage } from '../../../src/engine/coverage/code-coverage.ts';
import type { FaultInjector, TestPlan } from '../../../src/engine/plan.ts';
import type { ClientProcess } from '../../../src/engine/processes/client-process.ts';
import { ProcessPool } from '../../../src/engine/processes/process-pool.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import { PlanRunner, type RunResult } from '../../../src/engine/run/plan-runner.ts';
import { chooseRuntime } from '../../../src/servers/runtimes/choose-runtime.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const bank = `export const bank = ({ redis }) => ({
  async transfer() {
    try {
      await redis.decr('账户:a');
      await redis.incr('账户:b');
    } catch {}
  },
});
`;

const killAfterFirstCommand: FaultInjector = async (stage) => {
  const point = await stage.crashPoint('bank', { side: 'after' });
  void point.hit.then(() => stage.fault('kill', 'bank'));
  return { stop: async () => point.release() };
};

class ObservedPool extends ProcessPool {
  readonly used = new Set<ClientProcess>();
  idle = Promise.resolve();

  override keep(client: ClientProcess): Promise<void> {
    this.used.add(client);
    this.idle = super.keep(client);
    return this.idle;
  }
}

function unexecuted(run: RunResult): string[] | undefined {
  const coverage = new CodeCoverage();
  coverage.record(run);
  return coverage.result.coverage?.files.map((entry) => `${basename(entry.file)}:${entry.unexecuted}`);
}

describe('the code coverage of a run', function () {
  this.timeout(120_000);
  const scratch = scratchFolder();
  const runner = new PlanRunner(() =>
    chooseRuntime(parseSettings({ runtime: 'processes' }), { window: `test-${process.pid}` }),
  );
  const pool = new ObservedPool();
  after(() => Promise.all([pool.close(), runner.close()]));

  function run(file: string, faults: FaultInjector[], reused?: ProcessPool): Promise<RunResult> {
    const plan: TestPlan = {
      servers: [{ id: 'redis', kind: 'redis' }],
      watch: ['账户:'],
      processes: [{ ...part('bank', { operations: ['transfer'], reaches: ['redis'] }), file }],
      workload: async (stage) => void (await stage.client('bank').ask('transfer', {}).done),
      faults,
      checkers: [() => ({ outcome: 'holds', sentence: text('', ''), operations: [] })],
    };
    const label = { lab: 'bank', scene: 'transfer', client: 'mine' };
    return runner.run({ plan, label, signal: new AbortController().signal, coverage: true }, undefined, reused);
  }

  it('starts afresh in a reused process, and includes what the process executed before it was killed', async () => {
    const file = await scratch.write('bank.ts', bank);
    const whole = await run(file, [], pool);
    await pool.idle;
    const killed = await run(file, [killAfterFirstCommand], pool);
    assert.equal(pool.used.size, 1);
    assert.deepEqual([unexecuted(whole), unexecuted(killed)], [['bank.ts:6'], ['bank.ts:5,6']]);
    const onlyInWhole = [...(whole.coverage?.branches ?? [])].filter((id) => !killed.coverage?.branches.has(id));
    assert.deepEqual(
      onlyInWhole.map((id) => whole.coverage?.branch(id)?.line),
      [5],
    );
  });

  it('keeps line numbers in compiled TypeScript with a BOM and CRLF, and covers local imports', async () => {
    await scratch.write('工具.mjs', 'export function unused() {\n  return 1;\n}\n');
    const source = `\ufeffimport './工具.mjs';\nenum 状态 { 空闲, 忙碌 }\n${bank}`.replaceAll('\n', '\r\n');
    const result = await run(await scratch.write('bank.ts', source), []);
    assert.deepEqual(unexecuted(result), ['bank.ts:8', '工具.mjs:2']);
    const lines = result.events.flatMap((event) =>
      event.type === 'invoke' && event.service ? [event.line?.line] : [],
    );
    assert.deepEqual(lines, [6, 7]);
  });
});
