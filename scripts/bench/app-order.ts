/** Counts the runs that Break My Service needs on a Sequelize shop with at least 100 commands per request. */
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AppOptions } from '../../src/break-my-service/deploy/sandbox.ts';
import { CaseMap } from '../../src/break-my-service/search/case-map.ts';
import type { ScenarioRunner } from '../../src/break-my-service/search/scenario-runner.ts';
import { searchScenario } from '../../src/break-my-service/search/search-scenario.ts';
import { withAppSession } from '../../src/break-my-service/session/session.ts';
import { editJson } from '../../src/break-my-service/setup/service-file/edit.ts';
import { parseApp, readApp } from '../../src/break-my-service/setup/service-file/read.ts';
import { fromNpm } from '../../test/apps/support/install-package.ts';
import { root } from '../setup/project-paths.ts';
import { printTable } from './statistics.ts';

async function firstFinding(runner: ScenarioRunner): Promise<number[]> {
  const { failure, tries } = await searchScenario(runner, { seconds: 1, extent: 'whole', seed: 1 });
  if (!failure) throw new Error(`The bug in "${runner.scenario}" was not found.`);
  const commands = runner.baseline.runs[0]?.stage.trace.steps.filter(({ attempt }) => attempt?.request === 1);
  return [commands?.length ?? 0, tries];
}

async function allPauses(runner: ScenarioRunner): Promise<number[]> {
  const map = new CaseMap(runner, ['pause']);
  for (const planned of [...map.pauses('after'), ...map.pauses('before')])
    if (!map.isSkipped(planned)) map.record(await runner.run(planned));
  const [all, held] = [map.singles('pause').length, map.withOutcome('holds').length];
  if (held + map.skipped('pause') < all) throw new Error(`The fixed version of "${runner.scenario}" did not pass.`);
  return [all, held];
}

export async function measureOrder(options: Omit<AppOptions, 'app'>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'orm-shop-'));
  try {
    await cp(join(root, 'test/fixtures/orm-shop'), folder, { recursive: true });
    await fromNpm('sequelize', ['pg@8.23.1'])(folder, '6.37.7');
    const buggy = await readApp(folder, 'app.json');
    const fixed = parseApp(folder, { ...buggy, json: editJson(buggy.json, [{ path: ['env', 'FIXED'], value: '1' }]) });
    const rows = Object.keys(buggy.config.scenarios).map((name): [string, ...string[]] => [name]);
    for (const [app, measure] of [
      [buggy, firstFinding],
      [fixed, allPauses],
    ] as const) {
      await withAppSession({ ...options, app }, async (session) => {
        for (const row of rows) row.push(...(await measure(await session.runnerFor(row[0]))).map(String));
      });
    }
    printTable(['scenario', 'commands', 'runs to the finding', 'pauses', 'pauses run'], rows);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
