/** Measures runs with each fault at a call, on the fixed order sample: one call to a double, and one to a service. */
import { join } from 'node:path';
import type { AppOptions } from '../../src/break-my-service/deploy/sandbox.ts';
import { isReached } from '../../src/break-my-service/run/run-case.ts';
import { CaseMap } from '../../src/break-my-service/search/case-map.ts';
import type { ScenarioRunner } from '../../src/break-my-service/search/scenario-runner.ts';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { editJson } from '../../src/break-my-service/setup/service-file/edit.ts';
import { type App, parseApp, readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import type { AppFaultKind } from '../../src/common/protocol/app/cases.ts';
import { root } from '../setup/project-paths.ts';
import { DirectServices, rowOf, type Sample } from './app-direct.ts';
import { digits, median, printTable } from './statistics.ts';

interface Series {
  readonly kind: AppFaultKind;
  readonly count: number;
  readonly label?: string;
  readonly callee?: true;
  readonly hasSpare?: true;
}

/** The service's timeout for a call, in milliseconds. */
const callTimeout = 500;

const failures: readonly Series[] = [
  { kind: 'drop-request', count: 50 },
  { kind: 'drop-reply', count: 50 },
  { kind: 'unavailable', count: 50 },
  { kind: 'duplicate', count: 50 },
  { kind: 'late-request', count: 15 },
  { kind: 'crash', count: 4, label: 'caller crash' },
  { kind: 'crash', count: 4, label: 'caller crash, spare ready', hasSpare: true },
];

const seriesByScenario: Readonly<Record<string, readonly Series[]>> = {
  'two orders': [{ kind: 'pause', count: 100 }],
  'refund an order': failures,
  'place an order': [...failures, { kind: 'crash', count: 4, label: 'callee crash', callee: true }],
};

/** Adds a scenario with two requests, because a single request gets no pauses. */
async function readSample(): Promise<App> {
  const app = await readApp(join(root, 'sample/orders-express'), 'fixed.app.json');
  const one = JSON.parse(app.json).scenarios['place an order'];
  const json = editJson(app.json, [
    { path: ['scenarios', 'two orders'], value: { ...one, together: [...one.together, ...one.together] } },
    { path: ['env', 'CALL_TIMEOUT_MS'], value: callTimeout },
  ]);
  return parseApp(app.root, { file: app.file, json });
}

async function measure(runner: ScenarioRunner, direct: DirectServices, series: Series): Promise<string[]> {
  const { deployment, scenario } = runner;
  const { kind, count, label = kind, callee, hasSpare } = series;
  const map = new CaseMap(runner, [kind]);
  const cases = map
    .singles(kind)
    .filter((planned) => map.faultsOf(planned).some(({ fault, step }) => step.command.call && fault.callee === callee));
  const times: (Sample & { readonly calls: number })[] = [];
  runner.crashesLeft = hasSpare ? count : 0;
  for (let i = 0; i < count; i++) {
    const planned = cases[i % cases.length];
    if (!planned) throw new Error(`"${scenario}" has no case for ${label}.`);
    if (hasSpare) {
      deployment.stockSpares(count);
      await deployment.untilSpareIsReady();
    }
    const plain = await direct.time(runner);
    const began = performance.now();
    const run = await runner.run(planned);
    const measured = performance.now() - began - (kind === 'late-request' ? callTimeout : 0);
    if (!isReached(run) || run.violation) throw new Error(`"${scenario}" did not pass with ${label} injected.`);
    times.push({ measured, plain, calls: run.stage.trace.steps.filter(({ command }) => command.call).length });
  }
  await deployment.discardSpares();
  return [...rowOf(scenario, label, times), digits(median(times.map(({ calls }) => calls)), 0)];
}

export async function measureCalls(options: Omit<AppOptions, 'app'>): Promise<void> {
  const direct = new DirectServices();
  const rows: string[][] = [];
  await withAppSession({ ...options, app: await readSample() }, async (session) => {
    try {
      for (const [scenario, list] of Object.entries(seriesByScenario)) {
        const runner = await session.runnerFor(scenario);
        await direct.start(runner.deployment.sandbox);
        for (const series of list) rows.push(await measure(runner, direct, series));
      }
    } finally {
      await direct.stop();
    }
  });
  process.stdout.write(
    'Medians. A run includes the reset, retries, compensations and invariants. The direct requests get no fault.\n' +
      `The service's timeout of ${callTimeout} ms is subtracted from late-request runs only.\n`,
  );
  printTable(['scenario', 'fault at a call', 'runs', 'direct ms', 'run ms', 'ratio', 'calls in the run'], rows);
}
