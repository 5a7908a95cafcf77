/**
 * Compares the cost of a Break My Service run with the cost of its requests, on the fixed Express sample.
 * It then counts the runs of a search on a larger service. Usage: `npm run bench:app -- [cost|order]`
 */
import { Agent } from 'node:http';
import { join } from 'node:path';
import type { CaseRun } from '../../src/break-my-service/run/run-case.ts';
import { CaseMap } from '../../src/break-my-service/search/case-map.ts';
import type { ScenarioRunner } from '../../src/break-my-service/search/scenario-runner.ts';
import { readApp } from '../../src/break-my-service/service-file/read.ts';
import { type AppSession, withAppSession } from '../../src/break-my-service/session.ts';
import { launchOf } from '../../src/break-my-service/system/environment.ts';
import { type HttpTarget, startRequest } from '../../src/break-my-service/system/http.ts';
import { Program } from '../../src/break-my-service/system/program.ts';
import type { AppSandbox } from '../../src/break-my-service/system/sandbox.ts';
import { freePort } from '../../src/common/platform/free-port.ts';
import { retryUntilReady } from '../../src/common/platform/timeouts.ts';
import { parseSettings } from '../../src/common/protocol/settings.ts';
import { releaseAll } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { root } from '../setup/project-paths.ts';
import { measureOrder } from './app-order.ts';
import { digits, median, printTable, timed } from './statistics.ts';

/** The duration of a run, and of the direct requests just before it, in milliseconds. */
interface Sample {
  readonly trial: number;
  readonly plain: number;
}

const samples = 200;
const app = await readApp(join(root, 'sample/shop-express'), 'fixed.app.json');
const direct: (HttpTarget & { readonly program: Program })[] = [];

/** Starts an instance that connects straight to the servers and has no driver hooks. */
async function startDirect(sandbox: AppSandbox): Promise<void> {
  const port = await freePort();
  const launch = launchOf(sandbox, app.config.start, sandbox.endpoints, { port });
  const program = new Program({ ...launch, env: { ...launch.env, PGAPPNAME: `direct-${direct.length}` } }, () => {});
  const target = { host: '127.0.0.1', port, agent: new Agent({ keepAlive: true, timeout: 1000 }), program };
  direct.push(target);
  await retryUntilReady(AbortSignal.timeout(60_000), 50, async () => {
    if ((await startRequest(target, { send: 'GET /health' }).response).status !== 200) throw new Error('Not ready.');
  });
}

/** Times the scenario's requests, sent one after another. The reset is not timed. */
function timeDirect({ deployment, scenario }: ScenarioRunner): Promise<number> {
  return deployment.withCleanState(() =>
    timed(async () => {
      for (const [i, request] of (app.config.scenarios[scenario]?.together ?? []).entries()) {
        const { status } = await startRequest(direct[i % 2] as HttpTarget, request).response;
        if (status !== 201 && status !== 409) throw new Error(`${request.send} returned ${status}.`);
      }
    }),
  );
}

/** Returns whether the second request had to wait for the paused one. */
const waited = ({ stage }: CaseRun): boolean => !stage.trace.attempts[1]?.step?.overtakes;

/** Times the direct requests after one instance has lost its Postgres connection, as it does after a dropped reply. */
async function measureReconnection(runner: ScenarioRunner): Promise<string[]> {
  const postgres = runner.deployment.sandbox.data.get('postgres');
  const times: Sample[] = [];
  for (let i = 0; i < samples / 10; i++) {
    const plain = await timeDirect(runner);
    await postgres?.query?.(
      `SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE application_name = 'direct-0'`,
    );
    times.push({ plain, trial: await timeDirect(runner) });
  }
  return rowOf(runner.scenario, 'direct, reconnecting', times);
}

function rowOf(scenario: string, label: string, times: readonly Sample[]): string[] {
  const [trial, plain] = [median(times.map((one) => one.trial)), median(times.map((one) => one.plain))];
  return [scenario, label, String(times.length), digits(plain, 1), digits(trial, 1), digits(trial / plain, 2)];
}

async function measure(runner: ScenarioRunner): Promise<string[][]> {
  const { deployment, scenario } = runner;
  while (direct.length < 2) await startDirect(deployment.sandbox);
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
      const plain = await timeDirect(runner);
      const began = performance.now();
      const run = await runner.run(planned);
      const label = kind === 'pause' && waited(run) ? 'pause, lock wait' : hasSpare ? 'crash, spare ready' : kind;
      times.push({ label, trial: performance.now() - began, plain });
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
    await Promise.all(direct.map(({ program }) => program.kill()));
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
try {
  if (process.argv[2] !== 'order') await withAppSession({ ...options, app }, measureCost);
  if (process.argv[2] !== 'cost') await measureOrder(options);
} finally {
  await releaseAll();
}
