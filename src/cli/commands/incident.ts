import { once } from 'node:events';
import { relative } from 'node:path';
import { sendTraffic } from '../../break-my-service/deploy/incident-traffic.ts';
import { runJobs } from '../../break-my-service/session/jobs.ts';
import { parseApp, readApp } from '../../break-my-service/setup/service-file/read.ts';
import { incidentsFolder } from '../../common/platform/package-paths.ts';
import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import { type Text, text } from '../../common/text/text.ts';
import { checkFix, fixOutcomes, type Search, serviceFileOf } from '../../course/incidents/checks.ts';
import { type Incident, incidentLanguages, readIncidents } from '../../course/incidents/incident.ts';
import { asSearch } from '../../course/incidents/known-failure.ts';
import { createProject, existingProjects, type Project, projectIn } from '../../course/incidents/project.ts';
import { idOf } from '../../course/lookup.ts';
import { cleanUpWhenKilled, releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { suggestion } from '../arguments/suggestions.ts';
import { allLabs } from '../find-labs.ts';
import { formatAppSearch } from '../output/app-result.ts';
import { indented, printResult, progress } from '../output/output.ts';
import { readSettings } from '../settings-file.ts';
import { interruptible } from '../signals.ts';
import { prepareToStartServers } from '../with-lab-session.ts';

type Values = Arguments<'incident'>['values'];

/** `dlab incident [<id>]` */
export async function incident({ values, positionals: [id] }: Arguments<'incident'>): Promise<number> {
  const incidents = readIncidents(incidentsFolder, language);
  if (id === undefined) return list(incidents, values);
  const found = incidents.find((one) => one.id === id);
  if (!found)
    throw usageError(text(`Unknown incident '${id}'.`, `未知的事故 '${id}'。`), suggestion(id, incidents.map(idOf)));
  const project = chooseProject(found, values);
  const created = await createProject(project, language);
  if (values.traffic) return traffic(project, values);
  return values.check ? check(project, created, values) : describe(project, created);
}

function list(incidents: readonly Incident[], { check, traffic }: Values): number {
  if (check || traffic)
    throw usageError(text('Specify an incident.', '请指定事故。'), suggestion('', incidents.map(idOf)));
  const width = Math.max(...incidents.map(({ id }) => id.length));
  for (const { id, title } of incidents) {
    const json = { incident: id, title: title[language], languages: incidentLanguages };
    printResult(json, [`${id.padEnd(width)}  ${title[language]}`]);
  }
  return 0;
}

function chooseProject(incident: Incident, values: Values): Project {
  const chosen = incidentLanguages.find((one) => one === values.language);
  if (chosen) return projectIn(process.cwd(), incident, chosen);
  const [only, other] = existingProjects(process.cwd(), incident);
  if (only && !other) return only;
  throw usageError(
    text("The project's language is not specified.", '未指定项目的语言。'),
    text('Add --language java or --language javascript.', '请加上 --language java 或 --language javascript。'),
  );
}

const pathOf = ({ folder }: Project): string => relative(process.cwd(), folder) || '.';
const createdNotice = (path: string): Text => text(`Created the project ${path}.`, `已创建项目 ${path}。`);

function describe(project: Project, created: boolean): number {
  const { incident, folder } = project;
  const path = pathOf(project);
  const unchanged = text(`${path} already exists and was not changed.`, `${path} 已经存在，内容没有改动。`);
  const ticket = incident.ticket.map((paragraph) => paragraph[language].replace(/\*\*/g, ''));
  const command = `dlab incident ${incident.id} --language ${project.language}`;
  printResult({ incident: incident.id, language: project.language, folder, created, ticket: ticket.join('\n\n') }, [
    (created ? createdNotice(path) : unchanged)[language],
    ...[incident.title[language], ...ticket].flatMap((paragraph) => ['', paragraph]),
    '',
    text('To observe the symptom, run:', '观察症状：')[language],
    `  dlab up redis postgres -- ${command} --traffic`,
    text('To check your fix, run:', '检查你的修复：')[language],
    `  ${command} --check`,
  ]);
  return 0;
}

async function check(project: Project, created: boolean, values: Values): Promise<number> {
  const settings = prepareToStartServers(await readSettings(values.settings, values.runtime));
  const search: Search = async (file, scenarios, known) => {
    const results: AppSearchResult[] = [];
    const owner = { window: `cli-${process.pid}` };
    const options = { app: await readApp('', file), settings, owner, progress: progress.update, log: () => {} };
    const limits = { seed: values.seed, seconds: settings.search.seconds, extent: 'whole' } as const;
    await interruptible((signal) =>
      runJobs({ ...options, signal }, scenarios, {
        async run(session, name) {
          const replay = known && name === known.scenario && (await session.replayCase(known));
          if (replay && replay.verdict.outcome === 'violated') results.push(await asSearch(known, replay));
          if (!results.some(({ search }) => search.found)) results.push(await session.search(name, limits));
        },
        failed(_, error) {
          throw error;
        },
      }).finally(releaseAll),
    );
    return results;
  };
  const { outcome, searches, problem } = await checkFix(project, search);
  const subject = { app: pathOf(project), catalogue: (await allLabs()).catalogue };
  const scenarios = searches.map((result) => formatAppSearch(subject, result));
  const solved = outcome === 'solved';
  const { incident, folder } = project;
  printResult(
    {
      incident: incident.id,
      language: project.language,
      folder,
      created,
      solved,
      problem: problem?.[language],
      scenarios: scenarios.map(({ json }) => json),
    },
    [
      ...(created ? [createdNotice(subject.app)[language]] : []),
      ...scenarios.flatMap(({ lines = [] }) => lines),
      fixOutcomes[outcome][language],
      ...indented(...(problem?.[language].split('\n') ?? [])),
    ],
  );
  return solved ? 0 : 1;
}

async function traffic(project: Project, { json }: Values): Promise<number> {
  const app = parseApp(project.folder, { file: 'app.json', json: JSON.stringify(serviceFileOf(project)) });
  const print = (line: Text): void => printResult({ type: 'traffic', message: line[language] }, [line[language]]);
  cleanUpWhenKilled();
  // The editor closes the IPC channel to stop the traffic, because Windows cannot deliver a signal.
  process.once('disconnect', () => process.emit('SIGTERM', 'SIGTERM')).channel?.unref();
  await interruptible((signal) => {
    const finished = async ([a, b]: string[]): Promise<void> => {
      if (json || !(process.stdin.isTTY || process.connected)) return;
      print(text('The traffic has ended. Scroll up to see every round.', '流量已发送完毕，向上滚动可查看每一轮。'));
      print(
        text(
          `You can send requests to A (${a}) and B (${b}) until you press Ctrl+C.`,
          `按 Ctrl+C 之前，你可以自行向 A（${a}）和 B（${b}）发送请求。`,
        ),
      );
      if (!signal.aborted) await once(signal, 'abort');
    };
    const options = { ...project.incident.traffic, app, signal, progress: progress.step, print, finished };
    return sendTraffic(options).finally(releaseAll);
  });
  return 0;
}
