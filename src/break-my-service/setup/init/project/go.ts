/** Reads a Go module. Each main package is a candidate. */
import { posix } from 'node:path';
import { serversIn } from '../../service-file/server-addresses.ts';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { driversIn } from './redirect.ts';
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

const cobraCommand = /\bUse: *"(serve|server|start|web)\b/;
const startupMigration = /\bmigrate\.New|\bgoose\.Up/;
const tableCreation = /AutoMigrate\(|Schema\.Create\(|CREATE TABLE/;
const httpServer = /http|gin-gonic|labstack|gofiber|hertz/i;
const sourceFile = /\.go$|(?:conf|\betc\/)[\w/.-]*\.(?:ya?ml|toml|ini|json)$/;
const indirectLine = /^.*\/\/ indirect/gm;
const own = (part: string): string => variable(`postgres.${part}`);
const shortPostgresUrl = `postgres://${own('user')}:${own('password')}@${own('hosts')}/${own('database')}`;

const isProgram = (files: ProjectFiles, path: string): boolean =>
  /^func main\(/m.test(files.code(path)) && !/build ignore/.test(files.read(path));

/** Returns the packages that a program imports, and the configuration files outside the folders of other programs. */
function sourcesOf(files: ProjectFiles, all: readonly string[], main: string, mains: readonly string[]): string[] {
  const module = /^module +(\S+)/m.exec(files.code('go.mod'))?.[1] ?? '';
  const packages = new Set([main]);
  const code = all.filter((path) => path.endsWith('.go'));
  for (const folder of packages) {
    const imports = captures(files.code(...code.filter((path) => posix.dirname(path) === folder)), /"([\w./-]+)"/g);
    for (const path of imports)
      if (`${path}/`.startsWith(`${module}/`)) packages.add(posix.relative(module, path) || '.');
  }
  const ownerOf = (path: string): string => mains.findLast((one) => path.startsWith(`${one}/`)) ?? main;
  return all.filter((path) => (path.endsWith('.go') ? packages.has(posix.dirname(path)) : ownerOf(path) === main));
}

/** A framework can bring a driver with it, so an indirect one counts if the program names its server. */
function dependenciesOf(files: ProjectFiles, code: string): string {
  const manifest = files.code('go.mod');
  const direct = manifest.replace(indirectLine, '');
  const indirect = driversIn(manifest).filter((kind) => !driversIn(direct).includes(kind));
  const named = [...driversIn(code), ...serversIn(code).map(({ kind }) => kind)];
  return [direct, ...indirect.filter((kind) => named.includes(kind))].join('\n');
}

export function goServices(workspace: ProjectFiles): Service[] {
  return workspace.foldersWith(/^go\.mod$/).flatMap((folder) => {
    const files = workspace.within(folder);
    const all = files.sourcesOf(sourceFile, /^go\.mod$/);
    const mains = [...new Set(all.filter((path) => isProgram(files, path)).map(posix.dirname))];
    const hasServer = httpServer.test(files.code(...all));
    return mains.map((main) => {
      const sources = sourcesOf(files, all, main, mains);
      const code = files.code(...sources);
      const service: Service = {
        ...{ id: posix.join(folder, main), files, sources, description: 'Go' },
        dependencies: dependenciesOf(files, code),
        port: configuredPort(files, '') ?? (Number(/^port *[:=] *(\d+)/im.exec(code)?.[1]) || undefined),
        isUnlikely:
          /migrat|seed|gen|cli$|ctl$|tool|worker|cron|client/.test(main) || (hasServer && !httpServer.test(code)),
        plan: (chosen) => planOf(service, main, chosen),
      };
      return service;
    });
  });
}

/** The program runs in the module's folder, so a flag whose default is a file beside the program needs its full path. */
function fileFlags(files: ProjectFiles, main: string, code: string): string[] {
  return [...code.matchAll(/flag\.String\("([\w-]+)", *"([\w./-]+\.\w+)"/g)].flatMap(([, flag, path = '']) =>
    !files.has(path) && files.has(posix.join(main, path)) ? `-${flag} ${argument(posix.join(main, path))}` : [],
  );
}

function planOf(service: Service, main: string, chosen: Database | undefined): Plan {
  const { files, sources } = service;
  const code = files.code(...sources);
  const program = `./bin/service${isWindows ? '.exe' : ''}`;
  const subcommand = cobraCommand.exec(code)?.[1];
  const url = (database: Database | undefined): string => (database === 'postgres' ? '' : 'tcp()/?parseTime=true');
  const connections = connectionsOf(service, { chosen, url });
  // A program that picks its driver by this prefix would not recognize the sandbox's postgresql:// URL.
  if (code.includes('"postgres://"'))
    for (const [name, value] of Object.entries(connections.env))
      connections.env[name] = value.replace(variable('postgres.url'), shortPostgresUrl);
  connections.notes.push(...note('tool', !isInstalled('go') && 'go'));
  return {
    ...connections,
    start: [program, subcommand ?? [], ...fileFlags(files, main, code)].flat().join(' '),
    build: [`go build -o ${program} ${argument(main === '.' ? main : `./${main}`)}`],
    atStartup: startupMigration.test(code) ? 'migrates' : tableCreation.test(code) ? 'creates-tables' : undefined,
  };
}
