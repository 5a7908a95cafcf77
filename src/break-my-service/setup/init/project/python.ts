/** Reads a Python project. */
import { posix } from 'node:path';
import { serversIn } from '../../service-file/server-addresses.ts';
import { entriesAt, readManifest, select, textsAt } from './manifests.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { databasesIn, hasCelery } from './redirect.ts';
import { argument, type Database, isInstalled, isWindows, type Plan, type Service, variable } from './service.ts';
import { configuredPort, connectionsOf } from './variables.ts';

/** A function that runs only when the user invokes it, such as `flask createdb`. */
const cliCommand = /^@[\w.]+\.command\b.*(?:\n@.*)*\n(?:async )?def .*(?:\n+[ \t].*)*/gm;
const tableCreation = /\.create_all\b|generate_schemas|create table if not exists/i;
const postgresSupport = /DATABASE_UR[LI]["']|(?:DATABASE|DB|SQL)_ENGINE["']|dj_database_url|backends\.postgres/;
const appInstance =
  /^(\w+)(?:: *\w+)? *= *(?:\w+\.)?(?:FastAPI|Starlette|Litestar|Flask|(?:create|get|make|init|register)_app\w*)\(/m;
const appFactory = /^def ((?:create|make)_app)\(/m;

const manifest = /^(?:pyproject\.toml|requirements\.txt|Pipfile|setup\.py|manage\.py)$/;
const requirementFiles = ['', '/local', '/dev', '/base'].map((name) => `requirements${name}.txt`);
/** Both tools use a .venv folder if there is one. */
const installers = Object.entries({ poetry: 'poetry.lock', pipenv: 'Pipfile' });
const interpreterIn = (folder: string): string => `${folder}/${isWindows ? 'Scripts/python.exe' : 'bin/python'}`;
const port = variable('port');

/** The commands are arguments of the interpreter. */
interface Entry {
  readonly description: string;
  readonly start: string;
  readonly port?: number;
  readonly env?: Record<string, string>;
  readonly migrate?: string | undefined;
}

export function pythonServices(workspace: ProjectFiles): Service[] {
  return [...new Set(['.', ...workspace.foldersWith(manifest)])].flatMap((id) => {
    const files = workspace.within(id);
    const sources = files.sourcesOf(/\.py$/, manifest);
    const code = files.code(...sources);
    const entry =
      djangoEntry(files) ?? asgiEntry(files, sources, code) ?? flaskEntry(files, sources, code) ?? scriptEntry(files);
    if (!entry) return [];
    const [pyproject, pipfile] = ['pyproject.toml', 'Pipfile'].map((name) =>
      readManifest(workspace, posix.join(id, name)),
    );
    const listed =
      [files.code(...requirementFiles, 'setup.py'), ...requirementsIn(pyproject, pipfile)].join('\n').trim() ||
      (id === '.' ? '' : files.code('../requirements.txt'));
    const libraries = listed || (code.match(/^(?:import|from) \w+/gm) ?? []).join('\n');
    // A project that defaults to SQLite can use Postgres once a driver is installed.
    const needsDriver = (listed || pyproject) && databasesIn(libraries).length === 0 && postgresSupport.test(code);
    const driver = needsDriver ? 'psycopg2-binary' : '';
    const service: Service = {
      ...{ id, files, sources, description: entry.description, isUnlikely: !entry.port },
      dependencies: `${libraries}\n${driver}`,
      port: configuredPort(files, code) ?? entry.port,
      plan: (chosen) => planOf(service, entry, driver, pyproject, chosen),
    };
    return service;
  });
}

/** Omits optional dependencies. Poetry and Pipenv have tables, whose entries are returned in the form `name[extra]`. */
function requirementsIn(pyproject: unknown, pipfile: unknown): string[] {
  const poetry = select(pyproject, 'tool/poetry', 'tool/poetry/group/*');
  const tables = entriesAt([...poetry, pipfile], 'dependencies', 'dev-dependencies', 'packages', 'dev-packages');
  return [
    ...textsAt(pyproject, 'project/dependencies', 'tool/uv/dev-dependencies', 'tool/flit/metadata/requires'),
    ...tables
      .filter(([, options]) => !select(options, 'optional').includes(true))
      .map(([name, options]) => [name, ...textsAt(options, 'extras').map((extra) => `[${extra}]`)].join('')),
  ];
}

function djangoEntry(files: ProjectFiles): Entry | undefined {
  if (!files.has('manage.py') || /flask|fastapi/i.test(files.code('manage.py'))) return undefined;
  const start = `manage.py runserver --noreload ${port}`;
  return { description: 'Django', port: 8000, start, migrate: 'manage.py migrate' };
}

/** Returns the application in the form `module:name`. An instance is preferred to a factory. */
function findApp(files: ProjectFiles, sources: readonly string[]): { target: string; isFactory: boolean } | undefined {
  for (const pattern of [appInstance, appFactory]) {
    const path = sources.find((one) => !/celery|worker|tasks/.test(one) && pattern.test(files.code(one)));
    if (!path) continue;
    const module = path.replace(/(?:\/__init__)?\.py$/, '').replaceAll('/', '.');
    return { target: `${module}:${pattern.exec(files.code(path))?.[1]}`, isFactory: pattern === appFactory };
  }
  return undefined;
}

function asgiEntry(files: ProjectFiles, sources: readonly string[], code: string): Entry | undefined {
  const app = /\b(?:FastAPI|Starlette|Litestar)\(/.test(code) && findApp(files, sources);
  if (!app) return undefined;
  const target = /^from src\b/m.test(code) ? app.target : app.target.replace(/^src\./, '');
  const options = `${app.isFactory ? ' --factory' : ''}${target === app.target ? '' : ' --app-dir src'}`;
  return { description: 'ASGI', port: 8000, start: `-m uvicorn ${argument(target)}${options} --port ${port}` };
}

function flaskEntry(files: ProjectFiles, sources: readonly string[], code: string): Entry | undefined {
  const app = /^(?:from|import) flask\b/m.test(code) && findApp(files, sources);
  if (!app) return undefined;
  const migrates = /flask_(?:migrate|alembic)/.test(code) && files.paths.some((one) => one.includes('migrations/'));
  const [start, migrate] = [`-m flask run --no-reload --port ${port}`, migrates ? '-m flask db upgrade' : undefined];
  return { description: 'Flask', port: 5000, start, migrate, env: { FLASK_APP: argument(app.target) } };
}

function scriptEntry(files: ProjectFiles): Entry | undefined {
  const start = ['app.py', 'main.py', 'server.py'].find((name) => files.has(name));
  return start ? { description: 'Python', start } : undefined;
}

/** Returns the arguments of `pip install`, if the project declares its dependencies. */
function pipArguments(files: ProjectFiles, pyproject: unknown): string | undefined {
  const list = [...requirementFiles, '../requirements.txt'].find((path) => files.has(path));
  if (list) return `-r ${list}`;
  if (!files.has('setup.py') && select(pyproject, 'project', 'tool/poetry').length === 0) return undefined;
  // A project without a build system often cannot be installed itself. A requirement with a URL may hold a secret.
  const packages = select(pyproject, 'build-system').length > 0 ? [] : textsAt(pyproject, 'project/dependencies');
  const words = packages.filter((one) => !/[@$]/.test(one)).map((one) => argument(one.replaceAll('"', "'")));
  return words.join(' ') || '-e .';
}

/** Packages are installed only into an environment that the build steps create. */
function environmentOf(files: ProjectFiles, pyproject: unknown, extras: string[]): { python: string; build: string[] } {
  const system = isWindows ? 'python' : 'python3';
  const existing = ['.venv', 'venv', 'env', '../.venv'].map(interpreterIn).find((path) => files.has(path));
  if (existing) return { python: existing, build: [] };
  const python = interpreterIn('.venv');
  if (files.has('uv.lock') && isInstalled('uv'))
    return { python, build: ['uv sync --frozen', ...extras.map((name) => `uv pip install ${name}`)] };
  const create = `${system} -m venv .venv`;
  const pip = (...what: string[]): string => `${python} -m pip install -q ${what.join(' ')}`;
  const tool = installers.find(([name, file]) => files.has(file) && isInstalled(name))?.[0];
  if (tool) return { python, build: [create, `${tool} install`, ...extras.map((name) => pip(name))] };
  const declared = pipArguments(files, pyproject);
  return declared ? { python, build: [create, pip(declared, ...extras)] } : { python: system, build: [] };
}

/** SQLAlchemy needs the name of any driver but its default. */
function sqlAlchemyScheme(database: Database | undefined, dependencies: string, code: string): string {
  const isAsync = code.includes('create_async_engine');
  const [scheme, drivers] =
    database === 'postgres'
      ? ['postgresql', isAsync ? /asyncpg|psycopg\b/ : /psycopg\b/]
      : ['mysql', isAsync ? /aiomysql|asyncmy/ : /pymysql/];
  const name = /sqlalchemy|sqlmodel/i.test(dependencies) && drivers.exec(dependencies.toLowerCase())?.[0];
  return name ? `${scheme}+${name}://` : '';
}

/** Unless env.py sets the URL, Alembic connects to the one in its own file, which is then returned as `fixed`. */
function alembicMigration({ files, sources }: Service): { migrate?: string; fixed?: string } {
  const ini = files.paths.find((path) => posix.basename(path) === 'alembic.ini');
  if (!ini) return {};
  const script = files.code(...sources.filter((path) => path.endsWith('/env.py')));
  const setsUrl = /set_(?:main|section)_option|sqlalchemy\.url["']\] *=|create_(?:async_)?engine/.test(script);
  if (!setsUrl && serversIn(files.code(ini)).length > 0) return { fixed: ini };
  return { migrate: `-m alembic ${ini.includes('/') ? `-c ${argument(ini)} ` : ''}upgrade head` };
}

function planOf(service: Service, entry: Entry, driver: string, pyproject: unknown, chosen?: Database): Plan {
  const { files, sources, dependencies } = service;
  const code = files.code(...sources);
  const needsServer = entry.start.includes('uvicorn') && !/uvicorn|fastapi\[/i.test(dependencies);
  const { python, build } = environmentOf(files, pyproject, [driver, needsServer ? 'uvicorn' : ''].filter(Boolean));
  const url = (database: Database | undefined): string => sqlAlchemyScheme(database, dependencies, code);
  const { env, notes, ...connections } = connectionsOf(service, { chosen, url, hasPort: entry.port !== undefined });
  const { migrate = entry.migrate, fixed } = entry.migrate ? {} : alembicMigration(service);
  const brokers = (['rabbitmq', 'redis'] as const).filter((kind) => Object.values(env).join().includes(`{${kind}.`));
  return {
    ...connections,
    lazy: hasCelery(dependencies) ? brokers : [],
    env: { ...entry.env, ...env },
    notes: [...notes, ...note('fixed', fixed), ...note('package', build.length === 0 && driver)],
    start: `${python} ${entry.start}`,
    build,
    migrate: migrate && `${python} ${migrate}`,
    atStartup: tableCreation.test(code.replace(cliCommand, '')) ? 'creates-tables' : undefined,
  };
}
