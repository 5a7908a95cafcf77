/** Reads a Python project. */
import { posix } from 'node:path';
import { serversIn } from '../server-addresses.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { databasesIn } from './redirect.ts';
import {
  argument,
  captures,
  type Database,
  isInstalled,
  isWindows,
  type Plan,
  type Service,
  variable,
} from './service.ts';
import { configuredPort, connectionsOf } from './variables.ts';

/** A function that runs only when the user invokes it, such as `flask createdb`. */
const cliCommand = /^@[\w.]+\.command\b.*(?:\r?\n@.*)*\r?\n(?:async )?def .*(?:[\r\n]+[ \t].*)*/gm;

const manifest = /^(?:pyproject\.toml|requirements\.txt|Pipfile|setup\.py|manage\.py)$/;
const requirementFiles = ['', '/local', '/dev', '/base'].map((name) => `requirements${name}.txt`);
const optionalTables = /^\[(?:project\.optional-dependencies|dependency-groups)\].*(?:\r?\n(?!\[).*)*/gm;
const interpreterIn = (folder: string): string => `${folder}/${isWindows ? 'Scripts/python.exe' : 'bin/python'}`;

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
    const entry = entryOf(files, sources);
    if (!entry) return [];
    const lists = [...requirementFiles, 'pyproject.toml', 'Pipfile', 'setup.py'];
    const listed =
      files.code(...lists).replace(optionalTables, '') || (id === '.' ? '' : files.code('../requirements.txt'));
    const code = files.code(...sources);
    // A project that defaults to SQLite can use Postgres once a driver is installed.
    const driver =
      listed && databasesIn(listed).length === 0 && /DATABASE_UR[LI]["']|dj_database_url|backends\.postgres/.test(code)
        ? 'psycopg2-binary'
        : '';
    const service: Service = {
      ...{ id, files, sources, description: entry.description, isUnlikely: !entry.port },
      dependencies: `${listed || code.match(/^(?:import|from) \w+/gm)?.join('\n')}\n${driver}`,
      port: configuredPort(files, code) ?? entry.port,
      plan: () => planOf(service, entry, driver),
    };
    return service;
  });
}

function entryOf(files: ProjectFiles, sources: readonly string[]): Entry | undefined {
  const port = variable('port');
  if (files.has('manage.py') && !/flask|fastapi/i.test(files.code('manage.py')))
    return {
      description: 'Django',
      port: 8000,
      start: `manage.py runserver --noreload ${port}`,
      migrate: 'manage.py migrate',
    };
  const code = files.code(...sources);
  const [isAsgi, isFlask] = [/\b(?:FastAPI|Starlette|Litestar)\(/.test(code), /^(?:from|import) flask\b/m.test(code)];
  const instance =
    /^(\w+)(?:: *\w+)? *= *(?:\w+\.)?(?:FastAPI|Starlette|Litestar|Flask|(?:create|get|make|init|register)_app\w*)\(/m;
  const factory = /^def ((?:create|make)_app)\(/m;
  for (const pattern of isAsgi || isFlask ? [instance, factory] : []) {
    const path = sources.find((one) => !/celery|worker|tasks/.test(one) && pattern.test(files.code(one)));
    if (!path) continue;
    const isSourceRoot = isAsgi && path.startsWith('src/') && !/^from src\b/m.test(code);
    const module = path
      .slice(isSourceRoot ? 4 : 0)
      .replace(/(?:\/__init__)?\.py$/, '')
      .replaceAll('/', '.');
    const target = argument(`${module}:${pattern.exec(files.code(path))?.[1]}`);
    const options = `${pattern === factory ? ' --factory' : ''}${isSourceRoot ? ' --app-dir src' : ''}`;
    if (isAsgi) return { description: 'ASGI', port: 8000, start: `-m uvicorn ${target}${options} --port ${port}` };
    const migrate = /flask_(?:migrate|alembic)/.test(code) && files.paths.some((one) => one.includes('migrations/'));
    return {
      description: 'Flask',
      port: 5000,
      start: `-m flask run --no-reload --port ${port}`,
      migrate: migrate ? '-m flask db upgrade' : undefined,
      env: { FLASK_APP: target },
    };
  }
  const script = ['app.py', 'main.py', 'server.py'].find((name) => files.has(name));
  return script ? { description: 'Python', start: script } : undefined;
}

/** Packages are installed only into an environment that the build steps create. */
function environmentOf(files: ProjectFiles, extras: readonly string[]): { python: string; build: string[] } {
  const system = isWindows ? 'python' : 'python3';
  const existing = ['.venv', 'venv', 'env', '../.venv'].map(interpreterIn).find((path) => files.has(path));
  if (existing) return { python: existing, build: [] };
  const python = interpreterIn('.venv');
  if (files.has('uv.lock') && isInstalled('uv'))
    return { python, build: ['uv sync --frozen', ...extras.map((name) => `uv pip install ${name}`)] };
  const create = `${system} -m venv .venv`;
  const pip = (...what: string[]): string => `${python} -m pip install -q ${what.join(' ')}`;
  // Both tools use a .venv folder if there is one.
  const [, tool] =
    [
      ['poetry.lock', 'poetry'],
      ['Pipfile', 'pipenv'],
    ].find(([file = '', name = '']) => files.has(file) && isInstalled(name)) ?? [];
  if (tool) return { python, build: [create, `${tool} install`, ...extras.map((name) => pip(name))] };
  const list = [...requirementFiles, '../requirements.txt'].find((path) => files.has(path));
  const isPackage = files.has('setup.py') || /^\[(?:project|tool\.poetry)\]/m.test(files.read('pyproject.toml'));
  if (!list && !isPackage) return { python: system, build: [] };
  // A project without a build system often cannot be installed itself. A requirement with a URL may hold a secret.
  const toml = files.code('pyproject.toml');
  const array = toml.includes('[build-system]') ? '' : /^dependencies *= *\[((?:"[^"]*"|[^\]"])*)/m.exec(toml)?.[1];
  const packages = captures(array ?? '', /"([^"]*)"/g)
    .filter((one) => !/[@$]/.test(one))
    .map(argument)
    .join(' ');
  return { python, build: [create, pip(list ? `-r ${list}` : packages || '-e .', ...extras)] };
}

function planOf(service: Service, entry: Entry, driver: string): Plan {
  const { files, sources, dependencies } = service;
  const code = files.code(...sources);
  const needsServer = entry.start.includes('uvicorn') && !/uvicorn|fastapi\[/i.test(dependencies);
  const { python, build } = environmentOf(files, [driver, needsServer ? 'uvicorn' : ''].filter(Boolean));
  // SQLAlchemy needs the name of any driver but its default.
  const url = (database: Database | undefined): string => {
    const isAsync = code.includes('create_async_engine');
    const [scheme, drivers] =
      database === 'postgres'
        ? ['postgresql', isAsync ? /asyncpg|psycopg\b/ : /psycopg\b/]
        : ['mysql', isAsync ? /aiomysql|asyncmy/ : /pymysql/];
    const name = /sqlalchemy|sqlmodel/i.test(dependencies) && drivers.exec(dependencies.toLowerCase())?.[0];
    return name ? `${scheme}+${name}://` : '';
  };
  const { env, notes, ...connections } = connectionsOf(service, { url, hasPort: entry.port !== undefined });
  const alembic = files.paths.find((path) => posix.basename(path) === 'alembic.ini');
  // Unless env.py sets the URL, Alembic connects to the one in its own file.
  const isFixed =
    alembic &&
    !entry.migrate &&
    serversIn(files.code(alembic)).length > 0 &&
    !/set_(?:main|section)_option|sqlalchemy\.url["']\] *=|create_(?:async_)?engine/.test(
      files.code(...sources.filter((path) => path.endsWith('/env.py'))),
    );
  const migrate =
    entry.migrate ?? (alembic && `-m alembic ${alembic.includes('/') ? `-c ${argument(alembic)} ` : ''}upgrade head`);
  return {
    ...connections,
    env: { ...entry.env, ...env },
    notes: [...notes, ...note('fixed', isFixed && alembic), ...note('package', build.length === 0 && driver)],
    start: `${python} ${entry.start}`,
    build,
    migrate: migrate && !isFixed ? `${python} ${migrate}` : undefined,
    atStartup: /\.create_all\b|generate_schemas|create table if not exists/i.test(code.replace(cliCommand, ''))
      ? 'creates-tables'
      : undefined,
  };
}
