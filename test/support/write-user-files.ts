/** Attempts every kind of write to a user's files in the current folder, and prints the code of each error. */
import { resolve } from 'node:path';
import { scaffoldApp } from '../../src/break-my-service/setup/init/scaffold.ts';
import { editJsonFile } from '../../src/break-my-service/setup/service-file/edit.ts';
import { saveTest } from '../../src/break-my-service/setup/service-file/saved-tests.ts';
import { addSecrets } from '../../src/break-my-service/setup/service-file/secrets-file.ts';
import { collectResults } from '../../src/cli/output/collect-results.ts';
import { HistoryWriter } from '../../src/common/history/write.ts';
import { incidentsFolder } from '../../src/common/platform/package-paths.ts';
import { ensureTypes } from '../../src/course/exercises/create-exercise.ts';
import { ProgressFile } from '../../src/course/exercises/progress-file.ts';
import { readIncidents } from '../../src/course/incidents/incident.ts';
import { createProject, projectIn } from '../../src/course/incidents/project.ts';
import { writePage } from '../../src/course/sharing/offline-page.ts';
import { writeSchedule } from '../../src/course/sharing/schedule-file.ts';
import { copySample } from '../../src/extension/app/samples.ts';

const here = resolve();
const secrets = new Map([['TOKEN', 'value']]);
const writes = {
  edit: () => editJsonFile('.distributed-lab/app.json', [{ path: ['a'], value: 1 }]),
  init: () => scaffoldApp(resolve('new'), 'en'),
  ignore: () => addSecrets(resolve('.distributed-lab/app.json'), secrets),
  secrets: () => addSecrets(resolve('ignored/.distributed-lab/app.json'), secrets),
  test: () => saveTest(here, { scenario: 'one' }),
  progress: () => new ProgressFile(here, () => {}).read('saga'),
  exercise: () => ensureTypes(here, resolve('exercises'), ''),
  incident: () => createProject(projectIn(here, readIncidents(incidentsFolder)[0], 'java'), 'en'),
  sample: async () => copySample(here, 'shop', here, 'en'),
  page: () => writePage('page.html', 'new'),
  schedule: () => writeSchedule('schedule.json', {}),
  junit: () => collectResults('check', 'report.xml', async () => {}),
  history: async () => (await HistoryWriter.create('history.jsonl', {})).close(),
};
for (const [name, write] of Object.entries(writes)) await write().catch(({ code }) => console.log(name, code));
