/** Reads a Node.js package. */
import { posix } from 'node:path';
import * as v from 'valibot';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { driversIn } from './redirect.ts';
import { argument, captures, type Database, isInstalled, type Plan, type Service } from './service.ts';
import { configuredPort, connectionsOf } from './variables.ts';

const strings = v.fallback(v.record(v.string(), v.string()), {});
const word = v.fallback(v.string(), '');
const manifest = v.object({
  main: word,
  packageManager: word,
  scripts: strings,
  dependencies: strings,
  devDependencies: strings,
});
type Manifest = v.InferOutput<typeof manifest>;

const framework = /^(?:express|koa|fastify|hono|egg|restify|@(?:nestjs|adonisjs|vendure|midwayjs)\/core|@hapi\/hapi)$/m;
const loaders = Object.entries({ tsx: '--import tsx ', 'ts-node': '-r ts-node/register/transpile-only ' });
const lockFiles = { pnpm: 'pnpm-lock.yaml', yarn: 'yarn.lock', bun: 'bun.lock' };
const migrationScript = /^(?:(?:db|typeorm|knex)[:-])?migrat(?:e|ions?)(?:[:-](?:run|up|latest|deploy))?$/;
const startupMigration = /migrationsRun: *true|\.migrate\.latest\(|runMigrations\(/;
const tableCreation = /sequelize\s*\.sync\(|synchronize["']?: *true|create table if not exists/i;
/** The first row whose package and file both exist applies. */
const migrators: readonly (readonly [dependency: string, file: RegExp, command: string])[] = [
  ['prisma', /migrations\/.*migration\.sql$/, 'prisma migrate deploy'],
  ['prisma', /\.prisma$/, 'prisma db push'],
  ['drizzle-kit', /meta\/_journal\.json$/, 'drizzle-kit migrate'],
  ['drizzle-kit', /^drizzle\.config/, 'drizzle-kit push'],
  ['knex', /^knexfile/, 'knex migrate:latest'],
  ['sequelize-cli', /migrations\/.*js$/, 'sequelize-cli db:migrate'],
];

const prismaProviders = (files: ProjectFiles, sources: readonly string[]): string[] =>
  captures(files.code(...sources.filter((path) => path.endsWith('.prisma'))), /provider *= *"(\w+)"/g);

export function nodeServices(workspace: ProjectFiles): Service[] {
  const folders = workspace.foldersWith(/^package\.json$/);
  return [...new Set(['.', ...folders])].flatMap((id) => {
    const files = workspace.within(id);
    const parsed = v.safeParse(v.pipe(v.string(), v.parseJson(), manifest), files.read('package.json'));
    const own = parsed.success ? parsed.output : v.parse(manifest, {});
    const sources = files.sourcesOf(/\.(?:[cm]?[jt]s|prisma)$|^bin\/www$|config[\w/]*\.json$/, /^package\.json$/);
    const providers = prismaProviders(files, sources);
    const dependencies = [...Object.keys({ ...own.dependencies, ...own.devDependencies }), ...providers].join('\n');
    const isServer = framework.test(Object.keys(own.dependencies).join('\n')) || driversIn(dependencies).length > 0;
    if (!isServer && id !== '.') return [];
    const start = startOf(files, own, sources);
    if (!start && !(isServer && id === '.')) return [];
    const service: Service = {
      ...{ id, files, sources, dependencies, description: 'Node.js', isUnlikely: !isServer },
      port: configuredPort(files, files.code(...sources)),
      plan: (chosen) => planOf(service, own, start, workspace, chosen),
    };
    return service;
  });
}

const entryFileOf = (files: ProjectFiles, main: string, sources: readonly string[]): string | undefined =>
  sources.find((path) => path === posix.normalize(main)) ??
  sources.find((path) => /^(?:src\/|bin\/)?[^/]+$/.test(path) && /\blisten\(/.test(files.code(path))) ??
  sources.find((path) => /^(?:src\/)?(?:server|app|index|main)\.[cm]?[jt]s$/.test(path));

/** Running Node directly saves npm's startup time after every crash. A watcher or PM2 would hide the crash. */
function startOf(files: ProjectFiles, own: Manifest, sources: readonly string[]): string | undefined {
  const { scripts, dependencies, devDependencies } = own;
  const loader = loaders.find(([name]) => name in dependencies || name in devDependencies)?.[1] ?? '';
  const run = (file: string): string => `node ${file.endsWith('ts') ? loader : ''}${argument(file)}`;
  for (const name of ['start:prod', 'start', 'start:server', 'serve', 'server', 'dev']) {
    const script = scripts[name]?.replace(/^(?:npm run|yarn|pnpm)(?: run)? build && /, '') ?? '';
    const words = script.split(' ');
    const isBuilt = scripts['build'] && /\b(?:dist|build|lib|out)\b/.test(script);
    const entry = words.findLast((one) => /\.[cm]?[jt]s$|www$/.test(one) && files.has(one));
    // Production mode often requires TLS for the database.
    if (entry && /^(?:cross-env )?NODE_ENV=\w+ node \S+$/.test(script)) return run(entry);
    if (/nodemon|node-dev|pm2|forever|supervisor|watch|concurrently|--daemon/.test(script)) {
      if (entry && !/config/.test(entry))
        return script.includes('babel-node') ? `npx --no babel-node ${entry}` : run(entry);
    } else if (/^node [\w ./=-]+$/.test(script)) {
      if (isBuilt || words.some((one) => files.has(one) || files.has(`${one}.js`))) return script;
    } else if (script && name !== 'start:prod') return name === 'start' ? 'npm start' : `npm run ${name}`;
  }
  const entry = entryFileOf(files, own.main, sources);
  return entry && run(entry);
}

function installerOf(files: ProjectFiles, own: Manifest, workspace: ProjectFiles): { tool: string; install: string } {
  const [preferred = 'npm'] =
    Object.entries(lockFiles).find(
      ([tool, lock]) => own.packageManager.startsWith(tool) || files.has(lock) || workspace.has(lock),
    ) ?? [];
  if (preferred === 'npm') return { tool: 'npm', install: 'npm install --no-save' };
  // npm can install for the other tools, unless packages refer to each other.
  return isInstalled(preferred) || files.read('package.json').includes('"workspace:')
    ? { tool: preferred, install: `${preferred} install` }
    : { tool: 'npm', install: 'npm install --no-save --legacy-peer-deps' };
}

const migrationScriptOf = ({ scripts }: Manifest): string | undefined =>
  Object.keys(scripts).find(
    (name) => migrationScript.test(name) && !/prisma|generate|create/.test(scripts[name] ?? ''),
  );
const seedScriptsOf = ({ scripts }: Manifest): string[] =>
  Object.keys(scripts).filter((name) => /seed/.test(name) && !/create|make|undo|generate/.test(name));

function planOf(
  service: Service,
  own: Manifest,
  start: string | undefined,
  workspace: ProjectFiles,
  chosen?: Database,
): Plan {
  const { files, sources, dependencies } = service;
  const uses = (name: string): boolean => dependencies.split('\n').includes(name);
  const { tool, install } = installerOf(files, own, workspace);
  const code = files.code(...sources);
  const creates = tableCreation.test(code);
  const script = migrationScriptOf(own);
  const migrator = migrators.find(([name, file]) => uses(name) && files.paths.some((path) => file.test(path)))?.[2];
  const connections = connectionsOf(service, { chosen, hasPort: uses('next') || uses('nuxt') });
  connections.notes.push(
    ...note('tool', !isInstalled(tool) && tool),
    ...note('unloaded', ...seedScriptsOf(own).map((name) => `${tool} run ${name}`)),
  );
  const runsSource = sources.some((path) => !/^(?:dist|lib|out)\//.test(path) && start?.endsWith(` ${path}`));
  return {
    ...connections,
    start,
    build: [
      ...(dependencies && !files.has('node_modules') ? [install] : []),
      ...(uses('prisma') ? ['npx --no prisma generate'] : []),
      ...(own.scripts['build'] && !runsSource ? [`${tool} run build`] : []),
    ],
    migrate: script ? `${tool} run ${script}` : migrator && !creates ? `npx --no ${migrator}` : undefined,
    atStartup: startupMigration.test(code) ? 'migrates' : creates ? 'creates-tables' : undefined,
  };
}
