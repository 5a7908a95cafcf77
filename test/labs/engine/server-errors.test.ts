/** Injects the `reject` fault through the engine, into clients in each language. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { parseSettings } from '../../../src/common/protocol/settings.ts';
import { type Rejection, serverErrorIn, serverErrors } from '../../../src/common/servers/server-errors.ts';
import { text } from '../../../src/common/text/text.ts';
import { runRequestOf } from '../../../src/course/lab-plan.ts';
import { findScene } from '../../../src/course/lookup.ts';
import { order, recover } from '../../../src/course/workloads/orders/coordinator-requests.ts';
import type { TestPlan } from '../../../src/engine/plan.ts';
import { part } from '../../../src/engine/processes/process-spec.ts';
import { PlanRunner } from '../../../src/engine/run/plan-runner.ts';
import type { Stage } from '../../../src/engine/stage/stage.ts';
import { prepareProgram } from '../../../src/engine/toolchains/user-program.ts';
import { labs } from '../../../src/labs/index.ts';
import { chooseRuntime } from '../../../src/servers/runtimes/choose-runtime.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { sequenceOf } from '../../../webview/sequence/model/sequence.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { withDebiansPython, writeProject } from '../../support/labs/starters.ts';

const fixtures = join(import.meta.dirname, '../../fixtures');
const rejections: readonly Rejection[] = [
  { error: '40P01', command: 'INSERT' },
  { error: '57014', command: 'SELECT' },
  { error: '40001', command: 'COMMIT' },
  { error: '57P01', command: 'COMMIT' },
  { error: '57P01', command: 'INSERT' },
];

async function workload(stage: Stage): Promise<void> {
  const transfer = () => stage.client('bank').ask('transfer', {});
  // Postgres cannot return this error, so no fault is recorded.
  await stage.fault('reject', 'bank>db', { error: 'OOM', command: 'INSERT' });
  // pgJDBC and psycopg switch to named statements after five executions.
  for (let i = 0; i < 7; i++) await transfer().ok();
  for (const rejection of rejections) {
    const point = await stage.crashPoint('bank', { side: 'before', words: rejection.command });
    const pending = transfer();
    await point.reached(pending);
    await stage.fault('reject', 'bank>db', rejection);
    point.release();
    await pending.done;
  }
  await stage.fault('reject', 'bank>db', { error: '57014', command: 'INSERT', times: 9 });
  await stage.heal('reject', 'bank>db');
  await transfer().ok();
}

describe('the reject fault', function () {
  this.timeout(300_000);
  withDebiansPython();
  const { signal } = new AbortController();
  const runner = new PlanRunner(() =>
    chooseRuntime(parseSettings({ runtime: 'processes' }), { window: `test-${process.pid}` }),
  );
  let folder: string;
  before(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'dlab-reject-')));
  });
  after(async () => {
    await runner.close();
    rmSync(folder, { recursive: true, force: true });
  });

  for (const name of ['transfer.ts', 'transfer.go', 'transfer.java', 'transfer.py']) {
    (name.endsWith('.ts') ? it : itInFullSuite)(`delivers, records and displays each error for ${name}`, async () => {
      const fixture = join(fixtures, 'server-errors', name);
      const source = name.endsWith('.ts') ? join(folder, name) : writeProject(folder, fixture);
      if (name.endsWith('.ts')) copyFileSync(fixture, source);
      const file = await prepareProgram(source, () => {}, signal);
      const plan: TestPlan = {
        servers: [{ id: 'db', kind: 'postgres', content: 'CREATE TABLE t (id serial PRIMARY KEY, n int)' }],
        watch: [],
        processes: [{ ...part('bank', { operations: ['transfer'], reaches: ['db'] }), file }],
        workload,
        faults: [],
        checkers: [() => ({ outcome: 'holds', name: 'finished', sentence: text('', ''), operations: [] })],
      };
      const label = { lab: 'bank', scene: 'errors', client: 'v1' };
      const { verdict, header, events } = await runner.run({ plan, label, signal });
      assert.equal(verdict.outcome, 'holds', verdict.sentence.en);

      const results = events.flatMap((e) => (e.type === 'ok' && e.operation === 'transfer' ? [e.value] : []));
      assert.deepEqual(results, [1, 2, 3, 4, 5, 6, 7, 8]);
      const failures = events.flatMap((e) => ((e.type === 'fail' || e.type === 'info') && e.service ? [e] : []));
      assert.deepEqual(
        failures.filter((e) => serverErrorIn(e.error)).map((e) => [e.type, serverErrorIn(e.error)]),
        rejections.map(({ error }) => [serverErrors[error].fatal ? 'info' : 'fail', error]),
      );
      const faults = events.flatMap((e) => (e.type === 'fault' && e.fault === 'reject' ? [e] : []));
      assert.deepEqual(
        faults.map(({ phase, error }) => `${phase} ${error}`),
        [...rejections, { error: '57014' }].flatMap(({ error }) => [`begin ${error}`, `end ${error}`]),
      );

      const model = new RunModel(header, events);
      const row = sequenceOf(model).rows.find(({ events }) => events.includes(faults[0]?.index ?? -1));
      for (const label of Object.values(row?.label ?? assert.fail('no row shows the fault')))
        assert.match(label, /40P01/);
    });
  }

  itInFullSuite('exposes a coordinator that treats any SQLSTATE as the end of a branch', async () => {
    const lab = labs.find(({ id }) => id === 'two-phase-commit');
    assert.ok(lab);
    const run = async (stage: Stage): Promise<void> => {
      await stage.fault('reject', 'coordinator>accounts', { error: '57P01', command: 'COMMIT PREPARED' });
      await order(stage, 'order-1').done;
      await recover(stage);
    };
    const scene = { ...findScene(lab, 'half-prepared'), run };
    const files = {
      violated: join(fixtures, 'labs', lab.id, 'answers/searched/any-sqlstate-means-ended.ts'),
      holds: join(labsFolder, lab.id, 'solution.ts'),
    };
    for (const [outcome, file] of Object.entries(files)) {
      const { verdict } = await runner.run({ ...runRequestOf(lab, scene, { id: 'mine', file }), signal });
      assert.equal(verdict.outcome, outcome, verdict.sentence.en);
    }
  });
});
