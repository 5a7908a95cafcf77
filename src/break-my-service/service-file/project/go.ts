/** Reads a Go module. Each main package is a candidate. */
import { posix } from 'node:path';
import { note } from './notes.ts';
import type { ProjectFiles } from './project-files.ts';
import { argument, isInstalled, isWindows, type Plan, type Service } from './service.ts';
import { configuredPort, connectionsOf } from './variables.ts';

const cobraCommand = /\bUse: *"(serve|server|start|web)\b/;
const startupMigration = /\bmigrate\.New|\bgoose\.Up/;
const tableCreation = /AutoMigrate\(|Schema\.Create\(|CREATE TABLE/;

const isProgram = (files: ProjectFiles, path: string): boolean =>
  /^func main\(/m.test(files.code(path)) && !/build ignore/.test(files.read(path));

export function goServices(workspace: ProjectFiles): Service[] {
  return workspace.foldersWith(/^go\.mod$/).flatMap((folder) => {
    const files = workspace.within(folder);
    const sources = files.sourcesOf(/\.go$|conf[\w/.-]*\.(?:ya?ml|toml|ini|json)$/, /^go\.mod$/);
    const dependencies = files.code('go.mod').replace(/^.*\/\/ indirect/gm, '');
    const port = configuredPort(files, '');
    const mains = sources.filter((path) => isProgram(files, path));
    return [...new Set(mains.map(posix.dirname))].map((main) => {
      const service: Service = {
        ...{ id: posix.join(folder, main), files, sources, dependencies, port, description: 'Go' },
        isUnlikely: /migrat|seed|gen|cli$|ctl$|tool|worker|cron|client/.test(main),
        plan: () => planOf(service, main),
      };
      return service;
    });
  });
}

function planOf(service: Service, main: string): Plan {
  const { files, sources } = service;
  const code = files.code(
    ...sources.filter((path) => !/^cmd\/.*\//.test(path) || path.startsWith(`${main}/`) || main === '.'),
  );
  const program = `./bin/service${isWindows ? '.exe' : ''}`;
  const subcommand = cobraCommand.exec(code)?.[1];
  const connections = connectionsOf(service, {
    url: (database) => (database === 'postgres' ? '' : 'tcp()/?parseTime=true'),
  });
  connections.notes.push(...note('tool', !isInstalled('go') && 'go'));
  return {
    ...connections,
    start: subcommand ? `${program} ${subcommand}` : program,
    build: [`go build -o ${program} ${argument(main === '.' ? main : `./${main}`)}`],
    atStartup: startupMigration.test(code) ? 'migrates' : tableCreation.test(code) ? 'creates-tables' : undefined,
  };
}
