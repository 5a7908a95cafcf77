/** Creates a first service file, with commands that are inferred from the project's files. */
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { errorMessage, HumanError } from '../../common/protocol/errors.ts';
import { type Language, type Text, text } from '../../common/protocol/text.ts';
import { editJson } from './edit.ts';
import { type AppScenario, defaultAppFile } from './schema.ts';
import { valueAt } from './syntax.ts';

interface Project {
  readonly start: string;
  readonly build?: string | undefined;
  readonly migrate?: string | undefined;
  /** The text that lists the project's dependencies. */
  readonly manifest: string;
  /** Set if the sandbox's standard variables already configure the project's framework. */
  readonly usesStandardVariables?: boolean;
}

const isWindows = process.platform === 'win32';
const variable = (name: string): string => `\${${name}}`;

/**
 * Creates the default service file unless it exists.
 * @returns the file's absolute path, and whether it was created
 * @throws HumanError 'not-writable'
 */
export async function scaffoldApp(
  root: string,
  language: Language,
  { scenarios }: ScaffoldOptions = {},
): Promise<{ file: string; created: boolean; notes: Text[] }> {
  const file = join(root, defaultAppFile);
  const content = editJson(
    contentOf(await projectIn(root), language),
    scenarios ? [{ path: ['scenarios'], value: scenarios }] : [],
  );
  try {
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, content, { flag: 'wx' });
    return { file, created: true, notes: [] };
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

/** Node comes last, because a project in another language often has a package.json for its front end. */
async function projectIn(root: string): Promise<Project> {
  const has = (name: string): boolean => existsSync(join(root, name));
  const read = async (...names: string[]): Promise<string> =>
    (await Promise.all(names.map((name) => readUserFile(join(root, name)).then(decodeSource, () => '')))).join('');
  const tool = (wrapper: string, installed: string): string => (has(wrapper) ? `./${wrapper}` : installed);

  const pom = await read('pom.xml');
  if (pom) return javaProject(pom, `${tool('mvnw', 'mvn')} -q -DskipTests package`, `target/${mavenJar(pom)}`);
  const gradle = await read('build.gradle', 'build.gradle.kts');
  if (gradle) {
    const settings = await read('settings.gradle', 'settings.gradle.kts');
    const name = /rootProject\.name\s*=\s*["']([\w.-]+)["']/.exec(settings)?.[1] ?? /[\w.-]+$/.exec(root)?.[0];
    const version = /^version\s*=?\s*["']([\w.-]+)["']/m.exec(gradle)?.[1];
    return javaProject(gradle, `${tool('gradlew', 'gradle')} -q assemble`, `build/libs/${jarName(name, version)}`);
  }
  const script = ['manage.py', 'app.py', 'main.py', 'server.py'].find(has);
  if (script) {
    const environments = ['.venv', 'venv'].map((name) => `${name}/${isWindows ? 'Scripts/python.exe' : 'bin/python'}`);
    const run = `${environments.find(has) ?? (isWindows ? 'python' : 'python3')} ${script}`;
    const manifest = await read('requirements.txt', 'pyproject.toml', 'Pipfile', script);
    if (script !== 'manage.py') return { start: run, manifest };
    return { start: `${run} runserver --noreload ${variable('port')}`, migrate: `${run} migrate`, manifest };
  }
  if (has('go.mod')) {
    const program = `./bin/service${isWindows ? '.exe' : ''}`;
    return { start: program, build: `go build -o ${program} .`, manifest: await read('go.mod') };
  }
  return nodeProject(await read('package.json'), has);
}

function javaProject(manifest: string, build: string, jar: string): Project {
  return { start: `java -jar ${jar}`, build, manifest, usesStandardVariables: manifest.includes('springframework') };
}

function jarName(name = 'app', version?: string): string {
  return `${name}${version ? `-${version}` : ''}.jar`;
}

function mavenJar(source: string): string {
  const element = (name: string, xml: string): string | undefined =>
    new RegExp(`<${name}>\\s*([\\w.-]+)\\s*</`).exec(xml)?.[1];
  const pom = source.replace(/<!--[\s\S]*?-->/g, '');
  const own = pom.replace(/<(parent|dependencyManagement|dependencies|build|profiles|reporting)>[\s\S]*?<\/\1>/g, '');
  const artifact = element('artifactId', own);
  const finalName = element('finalName', pom.replaceAll(variable('project.artifactId'), artifact ?? ''));
  // A project without a version inherits the version of its parent.
  return finalName ? jarName(finalName) : jarName(artifact, element('version', own) ?? element('version', pom));
}

function nodeProject(manifest: string, has: (name: string) => boolean): Project {
  const field = (path: string): string => {
    try {
      return String(valueAt(JSON.parse(manifest), path) ?? '');
    } catch {
      return '';
    }
  };
  const script = (name: string): string | undefined => (field(`$.scripts.${name}`) ? `npm run ${name}` : undefined);
  const main = [field('$.main'), 'server.js', 'app.js', 'index.js'].find(
    (name) => /^[\w./-]+$/.test(name) && has(name),
  );
  const start = field('$.scripts.start') || `node ${main ?? 'server.js'}`;
  return {
    // Running Node directly saves npm's startup time after every injected crash.
    start: /^node [\w ./=-]+$/.test(start) ? start : 'npm start',
    build: script('build'),
    migrate: script('migrate') ?? script('db:migrate'),
    manifest,
  };
}

/** Returns the field that selects the servers whose drivers the project depends on. */
function serversField({ manifest, usesStandardVariables }: Project): string {
  const usesMariaDb = /mysql|mariadb/i.test(manifest) && !/postgres|psycopg|\bpgx?\b/i.test(manifest);
  const servers = [
    { kind: usesMariaDb ? 'mariadb' : 'postgres', name: 'DATABASE_URL', property: 'url' },
    ...(/redis|jedis|lettuce|bullmq/i.test(manifest) ? [{ kind: 'redis', name: 'REDIS_URL', property: 'url' }] : []),
    ...(/zookeeper|curator|kazoo/i.test(manifest)
      ? [{ kind: 'zookeeper', name: 'ZOOKEEPER_HOSTS', property: 'hosts' }]
      : []),
  ];
  if (usesStandardVariables) return `"servers": [${servers.map(({ kind }) => `"${kind}"`).join(', ')}]`;
  const lines = servers.map(({ kind, name, property }) => `"${name}": "${variable(`${kind}.${property}`)}"`);
  return `"env": {\n    ${[`"PORT": "${variable('port')}"`, ...lines].join(',\n    ')}\n  }`;
}

function contentOf(project: Project, language: Language): string {
  const { start, build, migrate } = project;
  const steps = [build && `{ "build": "${build}" }`, migrate && `{ "run": "${migrate}" }`].filter(Boolean);
  return `{
  "root": "..",
  "start": "${start}",
  ${serversField(project)},
  "ready": "GET ${project.manifest.includes('starter-actuator') ? '/actuator' : ''}/health",
  "prepare": [${steps.join(', ')}],
  "scenarios": {
    "${text('two buyers, one item', '两人抢购最后一件商品')[language]}": {
      "together": [
        { "send": "POST /orders", "json": { "buyer": "ann", "item": "book" } },
        { "send": "POST /orders", "json": { "buyer": "bob", "item": "book" } }
      ],
      "responses": { "${text('only one order succeeds', '只有一个订单成功')[language]}": "at most one 2xx" },
      "noRows": { "${text('stock is never negative', '库存不为负数')[language]}": "SELECT * FROM stock WHERE quantity < 0" }
    }
  }
}
`;
}

export interface ScaffoldOptions {
  readonly service?: string | undefined;
  readonly scenarios?: Readonly<Record<string, unknown>> | undefined;
  readonly request?: { readonly path: string; readonly port?: number | undefined } | undefined;
}

export async function findServices(
  root: string,
  _request?: ScaffoldOptions['request'],
): Promise<{ id: string; description: string; port?: number | undefined }[]> {
  return [{ id: '.', description: (await projectIn(root)).start }];
}

export const isExampleScenario = ({ together }: AppScenario): boolean =>
  JSON.stringify(together).includes('{"buyer":"ann","item":"book"}');
