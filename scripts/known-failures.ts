/**
 * Searches the unsafe code reviews and the incidents, and stores the failures that practice replays first.
 * usage: node scripts/known-failures.ts [PATTERN]
 * The pattern selects among names such as "redis-lock/review-nlyl in java" and "wrong-room in javascript".
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { withAppSession } from '../src/break-my-service/session/session.ts';
import { readApp } from '../src/break-my-service/setup/service-file/read.ts';
import { incidentsFolder } from '../src/common/platform/package-paths.ts';
import { removeFolder, temporaryFolder } from '../src/common/platform/processes/owned-resources.ts';
import type { AppCase } from '../src/common/protocol/app/cases.ts';
import { reviewSearch } from '../src/common/protocol/search-result.ts';
import { searchSceneId } from '../src/common/protocol/search-scenes.ts';
import { parseSettings } from '../src/common/protocol/settings.ts';
import { buildPort } from '../src/course/exercises/build-port.ts';
import { type Search, searchOriginal } from '../src/course/incidents/checks.ts';
import { incidentLanguages, modelRule, readIncidents } from '../src/course/incidents/incident.ts';
import { projectIn } from '../src/course/incidents/project.ts';
import type { Lab } from '../src/course/lab.ts';
import { searchPlanOf } from '../src/course/lab-plan.ts';
import { readReviews } from '../src/course/lessons/read-reviews.ts';
import { codeOf } from '../src/course/lookup.ts';
import { LabServers } from '../src/course/session/lab-servers.ts';
import type { Schedule } from '../src/engine/search/fault-schedule.ts';
import { runSearch } from '../src/engine/search/run-search.ts';
import { labs } from '../src/labs/index.ts';
import { chooseRuntime } from '../src/servers/runtimes/choose-runtime.ts';
import { cleanUpWhenKilled } from '../src/servers/runtimes/cleanup/sweep.ts';
import { writeVariant } from '../test/support/app/incident-variants.ts';
import { root } from './setup/project-paths.ts';

const wanted = new RegExp(process.argv[2] ?? '');
const file = join(incidentsFolder, 'known-failures.json');
const { signal } = new AbortController();
const owner = { window: `script-${process.pid}` };
const ignore = (): void => {};

cleanUpWhenKilled();
const scratch = await temporaryFolder('incident');
const settings = parseSettings({ runtime: 'processes', historyFolder: scratch });
const servers = new LabServers({ chooseRuntime: (one) => chooseRuntime(one, owner), log: ignore, changed: ignore });
servers.settings = settings;

/** Writes each failure at once, so that an interruption loses nothing. */
async function store(id: string, language: string, find: () => Promise<object>): Promise<void> {
  if (!wanted.test(`${id} in ${language}`)) return;
  const failure = await find();
  const all = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, JSON.stringify({ ...all, [id]: { ...all[id], [language]: failure } }));
  spawnSync(process.execPath, [join(root, 'node_modules/@biomejs/biome/bin/biome'), 'format', '--write', file]);
  console.log(`Stored ${id} in ${language}.`);
}

async function failureOfReview(lab: Lab, client: string, language: string): Promise<Schedule> {
  const program = language === 'java' ? await buildPort(lab, client, language, ignore, signal) : undefined;
  await servers.start(lab, signal, ignore);
  const plan = lab.search && searchPlanOf(lab, lab.search, codeOf(lab, client, program));
  const label = { lab: lab.id, scene: searchSceneId, client };
  const report = plan && (await runSearch(servers.runner, { ...reviewSearch, plan, label, signal }));
  if (!report?.found) throw new Error(`The search did not break ${client} in ${language}.`);
  if (report.minimized.scenario) throw new Error(`${client} fails in a scripted scenario, which cannot be stored.`);
  return report.minimized;
}

async function failureOfIncident(project: ReturnType<typeof projectIn>): Promise<Omit<AppCase, 'scenario'>> {
  let failure: AppCase | undefined;
  const search: Search = async (service, [scenario = '']) => {
    const options = { app: await readApp('', service), settings, signal, owner, progress: ignore, log: ignore };
    const result = await withAppSession(options, (one) =>
      one.search(scenario, { seed: 1, seconds: 60, extent: 'whole' }),
    );
    failure = result.test && JSON.parse(readFileSync(result.test, 'utf8'));
    return [result];
  };
  await writeVariant(project, 'given');
  await searchOriginal(project, search, { ...modelRule(project.incident), name: 'rule' });
  if (!failure) throw new Error(`The search did not break ${project.incident.id} in ${project.language}.`);
  return { order: failure.order, faults: failure.faults };
}

try {
  for (const lab of labs)
    for (const { id, safe, marks } of (await readReviews(lab)) ?? [])
      for (const { language } of safe ? [] : marks)
        await store(`${lab.id}/${id}`, language, () => failureOfReview(lab, id, language));
  for (const incident of readIncidents(incidentsFolder))
    for (const language of incidentLanguages)
      await store(incident.id, language, () => failureOfIncident(projectIn(scratch, incident, language)));
} finally {
  await servers.runner.close();
  await removeFolder(scratch);
}
