/** Compares runs with each fault at a message with runs without one, on the fixed loyalty sample. */
import { join } from 'node:path';
import type { AppOptions } from '../../src/break-my-service/deploy/sandbox.ts';
import { isReached } from '../../src/break-my-service/run/run-case.ts';
import { CaseMap } from '../../src/break-my-service/search/case-map.ts';
import type { ScenarioRunner } from '../../src/break-my-service/search/scenario-runner.ts';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import type { AppCase, AppFaultKind } from '../../src/common/protocol/app/cases.ts';
import { root } from '../setup/project-paths.ts';
import { rowOf, type Sample } from './app-direct.ts';
import { printTable, timed } from './statistics.ts';

const count = 10;
const faults: readonly (readonly [label: string, kind: AppFaultKind, statement: string])[] = [
  ['lost publish', 'drop-request', 'PUBLISH'],
  ['lost confirmation', 'drop-reply', 'PUBLISH'],
  ['lost acknowledgment', 'drop-request', 'ACK'],
  ['redelivery during a pause', 'redeliver', 'UPDATE'],
  ['late delivery', 'late-message', 'DELIVER'],
];

async function measure(runner: ScenarioRunner, planned: AppCase): Promise<Sample> {
  const time = (one: AppCase): Promise<number> =>
    timed(async () => {
      const run = await runner.run(one);
      if (!isReached(run) || run.violation) throw new Error(`${JSON.stringify(one)} did not pass.`);
    });
  await runner.recover();
  return { plain: await time({ ...planned, faults: [] }), measured: await time(planned) };
}

export async function measureMessages(options: Omit<AppOptions, 'app'>): Promise<void> {
  const app = await readApp(join(root, 'sample/points-express'), 'fixed.app.json');
  const rows: string[][] = [];
  await withAppSession({ ...options, app }, async (session) => {
    for (const scenario of ['place an order', 'send a gift']) {
      const runner = await session.runnerFor(scenario);
      for (const [label, kind, statement] of faults) {
        const planned = new CaseMap(runner).singles(kind).find((one) => one.faults[0]?.statement.startsWith(statement));
        if (!planned) throw new Error(`"${scenario}" has no case for a ${label}.`);
        const times: Sample[] = [];
        while (times.length < count) times.push(await measure(runner, planned));
        rows.push(rowOf(scenario, label, times));
      }
    }
  });
  process.stdout.write(
    "Medians. Both runs include the reset and the invariants. The client's reconnection is not subtracted.\n",
  );
  printTable(['scenario', 'fault at a message', 'runs', 'no fault ms', 'run ms', 'ratio'], rows);
}
