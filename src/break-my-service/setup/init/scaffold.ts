/** Creates a first service file from the project's files. Nothing of the project is run. */
import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { createFile } from '../../../common/platform/files/write-atomically.ts';
import { isDatabase } from '../../../common/servers/server-kinds.ts';
import { notWritable } from '../../../common/text/errors.ts';
import { type Language, type Text, text } from '../../../common/text/text.ts';
import { formatJson } from '../service-file/edit.ts';
import { type AppScenario, defaultAppFile, type WrittenScenario } from '../service-file/schema.ts';
import { type Answers, decide, partsOf, unknownAnswer } from './project/choices.ts';
import { wiringOf } from './project/feign.ts';
import { note } from './project/notes.ts';
import { ProjectFiles } from './project/project-files.ts';
import { type Service, variable } from './project/service.ts';
import { lazyServers, serviceEntries, startCommand } from './project/service-entries.ts';
import { prepareSteps, type Setup, setUp } from './project/setup.ts';
import {
  type KnownRequest,
  likelyServices,
  manifestNotes,
  selectService,
  serviceNamed,
  servicesIn,
  unsupportedNotes,
} from './project/survey.ts';
import { connectionsOf } from './project/variables.ts';
import { workersOf } from './project/workers.ts';

export interface ScaffoldOptions extends Answers {
  /** Replaces the example. */
  readonly scenarios?: Readonly<Record<string, unknown>> | undefined;
  readonly request?: KnownRequest | undefined;
}

const exampleBodies = ['ann', 'bob'].map((buyer) => ({ buyer, item: 'book' }));
const exampleQuery = 'SELECT * FROM stock WHERE quantity < 0';

function example(contextPath: string, language: Language, hasSql: boolean): Record<string, AppScenario> {
  return {
    [text('two buyers, one item', '两人抢购最后一件商品')[language]]: {
      together: exampleBodies.map((json) => ({ send: `POST ${contextPath}/orders`, json })),
      responses: { [text('only one order succeeds', '只有一个订单成功')[language]]: 'at most one 2xx' },
      ...(hasSql && { noRows: { [text('stock is never negative', '库存不为负数')[language]]: exampleQuery } }),
    },
  };
}

/** Returns whether a scenario is the example, and the user has not changed it. */
export function isExampleScenario(scenario: WrittenScenario): boolean {
  const [first = ''] = scenario.together;
  const contextPath = /^POST (.*)\/orders$/.exec(typeof first === 'string' ? '' : first.send)?.[1] ?? '';
  return (['en', 'zh-cn'] as const).some((language) =>
    isDeepStrictEqual(Object.values(example(contextPath, language, 'noRows' in scenario)), [scenario]),
  );
}

/**
 * Creates the default service file unless it exists.
 * @returns the file's absolute path, whether it was created, and what the user must check
 * @throws HumanError 'not-writable', or an error of {@link decide}
 */
export async function scaffoldApp(
  root: string,
  language: Language,
  options: ScaffoldOptions = {},
): Promise<{ file: string; created: boolean; notes: Text[] }> {
  const file = join(root, defaultAppFile);
  if (existsSync(file)) return { file, created: false, notes: [] };
  const { fields, notes } = await describe(new ProjectFiles(root, []), language, options);
  const comments = notes.map((one) => `\n  // ${one[language]}`).join('');
  try {
    const created = await createFile(file, `{${comments}${formatJson(fields).slice(1)}\n`);
    return { file, created, notes: created ? notes : [] };
  } catch (error) {
    throw notWritable(file, error);
  }
}

function unknownService(files: ProjectFiles): Service {
  const service: Service = {
    ...{ id: '.', description: '', files, sources: [], dependencies: '' },
    plan: () => ({ ...connectionsOf(service, { hasPort: true }), start: undefined, build: [] }),
  };
  return service;
}

function requireKnownCallees(answers: Answers, callees: readonly string[]): void {
  for (const topic of ['database', 'sql'] as const) {
    const name = [...partsOf(answers[topic]).keys()].find((one) => one && !callees.includes(one));
    const forms = callees.map((one) => `${one}=…`);
    if (name) throw unknownAnswer(topic, `${name}=…`, forms);
  }
}

const unlessEmpty = <T extends object>(value: T): T | undefined => (Object.keys(value).length > 0 ? value : undefined);

async function describe(
  workspace: ProjectFiles,
  language: Language,
  options: ScaffoldOptions,
): Promise<{ fields: object; notes: Text[] }> {
  const all = servicesIn(workspace);
  const project = { workspace, services: likelyServices(all), answers: options, earlier: [] };
  const choice = decide(
    { topic: 'service', answers: options },
    selectService(project.services, options.request),
    (name) => serviceNamed(workspace, all, name),
  );
  const service = choice.chosen ?? unknownService(workspace);
  const wiring = wiringOf(service, all);
  requireKnownCallees(options, [...wiring.callees.keys()]);
  const main = await setUp(project, service);
  const callees = new Map<string, Setup>();
  for (const [name, callee] of wiring.callees)
    callees.set(name, await setUp({ ...project, earlier: [main, ...callees.values()] }, callee, name));

  const { plan, scripts } = main;
  const workers = await workersOf(main, project);
  const setups = [main, ...callees.values()];
  const used = setups.flatMap((one) => one.plan.servers);
  const servers = used.length > 0 ? [...new Set(used)] : ['postgres'];
  const hasSeveralServers = servers.filter(isDatabase).length > 1;
  const server = hasSeveralServers ? plan.database : undefined;
  const seeds = (options.scenarios && scripts.load.length === 0 && plan.seeds) || [];
  const before = unlessEmpty(seeds.map((sql) => ({ sql, server })));
  const scenarios = options.scenarios ?? example(plan.contextPath ?? '', language, servers.some(isDatabase));
  // The other scripts of a project would be listed again for each called service.
  const skipped = setups.flatMap((one) => (one === main || one.scripts.load.length === 0 ? one.scripts.skipped : []));
  const notes = [
    ...manifestNotes(workspace),
    ...note('start', setups.some((one) => !one.plan.start) && variable('port')),
    ...note('database', setups.every((one) => !one.plan.database) && '"servers"'),
    ...setups.flatMap((one) => one.notes),
    ...unsupportedNotes(setups.map((one) => one.service)),
    ...wiring.notes,
    ...note('worker', ...workers.omitted),
    ...note('unloaded', ...skipped.filter((path) => !seeds.includes(path))),
    ...choice.notes,
  ];
  return {
    fields: {
      root: posix.join('..', main.folder),
      start: startCommand(main, wiring),
      workers: unlessEmpty(workers.entries),
      servers,
      lazy: unlessEmpty(lazyServers(main, [...callees.values()])),
      env: unlessEmpty({ ...plan.env, ...wiring.env }),
      ready: plan.ready,
      prepare: prepareSteps({ ...main, plan: { ...plan, build: [...plan.build, ...workers.build] } }, server),
      services: unlessEmpty(serviceEntries(main, callees, wiring, hasSeveralServers)),
      scenarios: Object.fromEntries(
        Object.entries(scenarios).map(([name, one]) => [name, { before, ...(one as object) }]),
      ),
    },
    // Services that share a module often have the same limits.
    notes: notes.filter((one, i) => notes.findIndex((other) => isDeepStrictEqual(one, other)) === i),
  };
}
