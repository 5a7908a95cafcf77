/** Creates a first service file from the project's files. Nothing of the project is run. */
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join, posix, relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isDatabase } from '../../common/servers/server-kinds.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';
import { formatJson } from './edit.ts';
import { note } from './project/notes.ts';
import { ProjectFiles } from './project/project-files.ts';
import { type Service, variable } from './project/service.ts';
import { chooseScripts } from './project/sql-files.ts';
import { type KnownRequest, limitsOf, manifestNotes, servicesIn } from './project/survey.ts';
import { connectionsOf } from './project/variables.ts';
import { type AppScenario, defaultAppFile } from './schema.ts';

export interface ScaffoldOptions {
  /** An ID from {@link findServices}. By default, the most likely service is used. */
  readonly service?: string | undefined;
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
export function isExampleScenario(scenario: AppScenario): boolean {
  const contextPath = /^POST (.*)\/orders$/.exec(scenario.together[0]?.send ?? '')?.[1] ?? '';
  return (['en', 'zh-cn'] as const).some((language) =>
    isDeepStrictEqual(Object.values(example(contextPath, language, 'noRows' in scenario)), [scenario]),
  );
}

function likely(services: readonly Service[]): readonly Service[] {
  return services.filter(({ isUnlikely }) => !isUnlikely || services[0]?.isUnlikely);
}

/** Returns the services in a workspace, with the most likely one first. */
export async function findServices(
  root: string,
  request?: KnownRequest,
): Promise<Pick<Service, 'id' | 'description' | 'port'>[]> {
  return likely(servicesIn(new ProjectFiles(root, []), request)).map(({ id, description, port }) => ({
    id,
    description,
    port,
  }));
}

/**
 * Creates the default service file unless it exists.
 * @returns the file's absolute path, whether it was created, and what the user must check
 * @throws HumanError 'not-writable' or 'unknown-service'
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
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, `{${comments}${formatJson(fields).slice(1)}\n`, { flag: 'wx' });
    return { file, created: true, notes };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST' && existsSync(file))
      return { file, created: false, notes: [] };
    throw new HumanError(
      'not-writable',
      text(`Cannot create ${file}: ${errorMessage(error)}.`, `无法创建 ${file}：${errorMessage(error)}。`),
      text('Make the folder writable and try again.', '请确认该文件夹可写，然后重试。'),
      { cause: error },
    );
  }
}

function choose(files: ProjectFiles, services: readonly Service[], name: string | undefined): Service {
  const unknown: Service = {
    ...{ id: '.', description: '', files, sources: [], dependencies: '' },
    plan: () => ({ ...connectionsOf(unknown, { hasPort: true }), start: undefined, build: [] }),
  };
  if (name === undefined) return services[0] ?? unknown;
  const named =
    services.find(({ id }) => resolve(files.root, id) === resolve(files.root, name)) ??
    services.find(({ id }) => posix.basename(id) === name);
  if (named) return named;
  const ids = likely(services).map(({ id }) => id);
  throw new HumanError(
    'unknown-service',
    text(`No service was found in "${name}".`, `在“${name}”中没有找到服务。`),
    ids.length > 0
      ? text(`Choose one of these: ${ids.join(', ')}.`, `请从以下服务中选择：${ids.join('、')}。`)
      : text('Omit --service to create a file that you can complete.', '请去掉 --service，先创建文件再手动补全。'),
  );
}

async function describe(
  workspace: ProjectFiles,
  language: Language,
  options: ScaffoldOptions,
): Promise<{ fields: object; notes: Text[] }> {
  const services = servicesIn(workspace, options.request);
  const service = choose(workspace, services, options.service);
  const others = likely(services).filter((one) => one !== service);
  const plan = await service.plan();
  const folder = relative(workspace.root, service.files.root).replaceAll('\\', '/');
  // A dump is often beside the service's folder, but one in another project belongs to that project.
  const foreign = others.filter(
    ({ id, files }) => files.root !== service.files.root && !service.id.startsWith(`${id}/`),
  );
  const scripts = workspace.paths
    .filter((path) => /\.sql(?:\.gz)?$/.test(path) && !foreign.some(({ id }) => path.startsWith(`${id}/`)))
    .map((path) => posix.relative(folder, path));
  const needsSchema = plan.database && !plan.migrate && plan.atStartup !== 'migrates';
  const { load, skipped } = await chooseScripts(service, plan, needsSchema ? scripts : []);
  // A migration that ignores the sandbox's variables would change the real database.
  const isRedirected = Object.values(plan.env).some((value) => value.includes(`{${plan.database}.`));
  const servers = plan.servers.length > 0 ? [...new Set(plan.servers)] : ['postgres'];
  const server = servers.filter(isDatabase).length > 1 ? plan.database : undefined;
  const seeds = (options.scenarios && load.length === 0 && plan.seeds) || [];
  const before = seeds.length > 0 ? seeds.map((sql) => ({ sql, server })) : undefined;
  const scenarios = options.scenarios ?? example(plan.contextPath ?? '', language, servers.some(isDatabase));
  return {
    fields: {
      root: posix.join('..', folder),
      start: plan.start ?? 'your-start-command',
      servers,
      env: Object.keys(plan.env).length > 0 ? plan.env : undefined,
      ready: plan.ready,
      prepare: [
        ...plan.build.map((build) => ({ build })),
        ...load.map((sql) => ({ sql, server })),
        ...(plan.migrate && isRedirected ? [{ run: plan.migrate }] : []),
      ],
      scenarios: Object.fromEntries(
        Object.entries(scenarios).map(([name, one]) => [name, { before, ...(one as object) }]),
      ),
    },
    notes: [
      ...manifestNotes(workspace),
      ...note('start', !plan.start && variable('port')),
      ...note('database', !plan.database && '"servers"'),
      ...limitsOf(service),
      ...plan.notes,
      ...note('migration', !isRedirected && plan.migrate),
      ...note('schema', needsSchema && !plan.atStartup && load.length + skipped.length === 0 && '"prepare"'),
      ...note('unloaded', ...skipped.filter((path) => !seeds.includes(path))),
      ...note('others', ...(options.service ? [] : others.map(({ id }) => id))),
    ],
  };
}
