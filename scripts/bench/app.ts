/**
 * Compares the cost of a Break My Service run with the cost of its requests, on the fixed Express samples.
 * It then counts the runs of a search on a larger service, and times a search of the Spring sample.
 * Usage: `npm run bench:app -- [cost|calls|messages|order|search [<built checkout>…]]`
 */
import { join } from 'node:path';
import type { CaseRun } from '../../src/break-my-service/run/run-case.ts';
import { CaseMap } from '../../src/break-my-service/search/case-map.ts';
import type { ScenarioRunner } from '../../src/break-my-service/search/scenario-runner.ts';
import { type AppSession, withAppSession } from '../../src/break-my-service/session/session.ts';
import { readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import { parseSettings } from '../../src/common/protocol/settings.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { root } from '../setup/project-paths.ts';
import { measureCalls } from './app-calls.ts';
import { DirectServices, rowOf, type Sample } from './app-direct.ts';
import { measureMessages } from './app-messages.ts';
import { measureOrder } from './app-order.ts';
import { measureSearch } from './app-search.ts';
import { printTable } from './statistics.ts';

const samples = 200;
const app = await readApp(join(root, 'sample/shop-express'), 'fixed.app.json');
const direct = new DirectServices();

/** Returns whether the second request had to wait for the paused one. */
const waited = ({ stage }: CaseRun): boolean => !stage.trace.attempts[1]?.step?.overtakes;

/** Times the direct requests after one instance has lost its Postgres connection, as it does after a dropped reply. */
async function measureReconnection(runner: ScenarioRunner): Promise<string[]> {
  const postgres = runner.deployment.sandbox.data.get('postgres');
  const times: Sample[] = [];
  for (let i = 0; i < samples / 10; i++) {
    const plain = await direct.time(runner);
    await postgres?.query?.(
      `SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE application_name = 'direct-0'`,
    );
    times.push({ plain, measured: await direct.time(runner) });
  }
  return rowOf(runner.scenario, 'direct, reconnecting', times);
}

async function measure(runner: ScenarioRunner): Promise<string[][]> {
  const { deployment, scenario } = runner;
  await direct.start(deployment.sandbox);
  const map = new CaseMap(runner);
  const rows: string[][] = [];
  for (const [kind, count, hasSpare] of [
    ['pause', samples],
    ['drop-reply', samples / 4],
    ['crash', 4],
    ['crash', 4, true],
  ] as const) {
    const cases = map.singles(kind);
    const times: (Sample & { readonly label: string })[] = [];
    runner.crashesLeft = hasSpare ? count : 0;
    for (const planned of Array.from({ length: count }, (_, i) => cases[i % cases.length] ?? []).flat()) {
      if (hasSpare) {
        deployment.stockSpares(count);
        await deployment.untilSpareIsReady();
      }
      const plain = await direct.time(runner);
      const began = performance.now();
      const run = await runner.run(planned);
      const label = kind === 'pause' && waited(run) ? 'pause, lock wait' : hasSpare ? 'crash, spare ready' : kind;
      times.push({ label, measured: performance.now() - began, plain });
    }
    for (const [label, group] of Map.groupBy(times, (one) => one.label)) {
      rows.push(rowOf(scenario, label, group));
    }
  }
  await deployment.discardSpares();
  rows.push(await measureReconnection(runner));
  return rows;
}

async function measureCost(session: AppSession): Promise<void> {
  const rows: string[][] = [];
  try {
    for (const scenario of Object.keys(app.config.scenarios))
      rows.push(...(await measure(await session.runnerFor(scenario))));
  } finally {
    await direct.stop();
  }
  process.stdout.write('Medians. A run includes the reset, the requests, the warnings and the invariants.\n');
  printTable(['scenario', 'fault', 'runs', 'direct ms', 'run ms', 'ratio'], rows);
}

const options = {
  settings: parseSettings({ runtime: 'processes' }),
  owner: { window: `bench-${process.pid}` },
  signal: new AbortController().signal,
  progress() {},
  log() {},
};
const parts = Object.entries({
  cost: () => withAppSession({ ...options, app }, measureCost),
  calls: () => measureCalls(options),
  messages: () => measureMessages(options),
  order: () => measureOrder(options),
  search: () => measureSearch(process.argv.slice(3)),
}).filter(([name]) => name === (process.argv[2] ?? name));
if (parts.length === 0)
  throw new Error('Usage: npm run bench:app -- [cost|calls|messages|order|search [<built checkout>…]]');
try {
  for (const [, run] of parts) await run();
} finally {
  await releaseAll();
}
