/** Turns the background processes of a Procfile or a Compose file into `workers`. */
import { relative, resolve } from 'node:path';
import { looksGenerated } from '../../../../common/redaction/unnamed-secrets.ts';
import { splitShellCommand } from '../requests/shell-words.ts';
import { composeFile } from './database-choice.ts';
import { entriesAt, readManifest, select, textAt } from './manifests.ts';
import type { ProjectFiles } from './project-files.ts';
import { resolved } from './settings.ts';
import type { Project, Setup } from './setup.ts';

type Workers = { entries: (string | object)[]; build: string[]; omitted: string[] };
/** `context` is the folder of the code, relative to the file. `isWorker` is false if the role is uncertain. */
type Process = { name: string; command: string; context: string | undefined; isWorker: boolean };

const defaultFiles = ['Procfile', 'compose.yaml', 'compose.yml', 'docker-compose.yaml', 'docker-compose.yml'];
const workerRole = /worker|consum|celery|queue|jobs?\b|tasks?\b|listener|beat|clock|schedul|cron|outbox/i;
const schedulerRole = /(?<!heart)beats?\b|clock|scheduler|cron| -B\b/;
const otherRole = /^(?:web|release) |\b(?:gunicorn|uvicorn|runserver|flower|dashboard|migrat\w+|seed|init|tests?)\b/;
/** The sandbox makes these steps unnecessary. Any other step could change what the last one does. */
const preparation = /^(?:\S*wait\S*|sleep|echo|set|until|while|do|done|dockerize)(?: |$)|\b(?:migrate|upgrade head)\b/;
const wrapper = /^(?:exec |\S*wait.* -- |\S*entrypoint\S* |(?:poetry|pipenv|uv) run |(?:C_FORCE_ROOT|REMAP_\w+)=\w+ )+/;
const containerOption = / --(?:logfile|pidfile|uid|gid)(?:=\S*| \S+)/g;
/** Matches shell syntax, variables, addresses, absolute paths and options that may hold a secret. */
const unsafe = /[^\w @%=:,./-]|:[/\d]|[ =]\/|^\w+=| --?[\w-]*(?:pass|pwd|secret|token|key|auth|port|host\b|detach)/i;
/** In these patterns, the group is what is run. Only words and small numbers are passed to an unknown program. */
const celeryCall = /^python -m celery(?=.* (?:worker|beat)\b).* (?:-A |--app[= ])(\w+)/;
const otherCall = /^(?:python(?: -[um])*|node|(?:p?npm|yarn) run) (\w[\w./:-]*)(?: (?:--)?[a-z][a-z_,=-]*|[ =]\d\d?)*$/;
const javaCall = /^java (?:-X\S+ )*-jar (?:\.\/)?(\S+)\/(?:target|build\/libs)\/\S+$/;

/** Returns the last command without its wrappers, or '' if it needs a shell or could reveal a secret. */
export function plainCommand(command: string): string {
  const { words, rest } = splitShellCommand(command);
  const script = /^(?:.*\/)?(?:ba)?sh -\w*c$/.test(words.slice(0, -1).join(' ')) ? `${words.at(-1)} ${rest}` : command;
  const expanded = resolved(script, (name) => (/pass|pwd|secret|token|key/i.test(name) ? '$' : undefined));
  const steps = expanded.split(/&&|;|(?<!\\)\n/).flatMap((step) => step.replace(/(?:\\\n|\s)+/g, ' ').trim() || []);
  const last = (steps.pop() ?? '').replace(wrapper, '').replace(containerOption, '');
  const isSafe = !unsafe.test(last) && !last.split(/[ =]/).some(looksGenerated);
  return isSafe && steps.every((step) => preparation.test(step)) ? last : '';
}

function processesIn(workspace: ProjectFiles, path: string): Process[] {
  if (path.endsWith('Procfile')) {
    const lines = [...workspace.read(path).matchAll(/^([\w-]+):[ \t]*(.+)/gm)];
    return lines.map(([, name = '', command = '']) => ({ name, command, context: '.', isWorker: true }));
  }
  return entriesAt([readManifest(workspace, path)], 'services').flatMap(([name, service]) => {
    const words = select(service, 'entrypoint', 'command').flatMap((word) => (word === null ? [] : String(word)));
    const command = words.map((word) => (words.length > 1 && /\s/.test(word) ? `"${word}"` : word)).join(' ');
    const isOwn = select(service, 'build').length > 0 || /\b(?:python3?|celery|node|npm|java) /.test(command);
    const [hasRole, listens] = [workerRole.test(`${name} ${command}`), select(service, 'ports', 'expose').length > 0];
    if (!isOwn || (!hasRole && (listens || !command))) return [];
    return { name, command, context: textAt(service, 'build', 'build/context'), isWorker: hasRole && !listens };
  });
}

const hasOtherRole = ({ name, command }: Process): boolean =>
  otherRole.test(`${name} ${command.split('&&').at(-1)}`) && !/celery.* (?:worker|beat)\b/.test(command);

/** Returns the command for this computer, provided that the project has what it runs. */
function hostCommand(line: string, { service: { files }, plan }: Setup): string | undefined {
  const call = line.replace(/^python[\d.]*/, 'python').replace(/^celery /, 'python -m celery ');
  const target = (celeryCall.exec(call) ?? otherCall.exec(call))?.[1];
  if (!target) return undefined;
  if (call.startsWith('python')) {
    const [python, module] = [/^\S*python\S*/.exec(plan.start ?? '')?.[0], target.replace(/\..*/, '')];
    return python && (files.has(module) || files.has(`${module}.py`)) ? call.replace('python', python) : undefined;
  }
  const isBuilt = /^(?:dist|build)\//.test(target) && plan.build.some((step) => step.endsWith(' run build'));
  const script = new RegExp(`"${target}": *"(?![^"]*(?:nodemon|node-dev|pm2|watch))`);
  const exists = call.startsWith('node ') ? isBuilt || files.has(target) : script.test(files.read('package.json'));
  return exists ? call : undefined;
}

/** A project's files are usually variants of one deployment, so only the first that has a possible worker is used. */
export async function workersOf(main: Setup, { workspace, services }: Project): Promise<Workers> {
  const workers: Workers = { entries: [], build: [], omitted: [] };
  const { files } = main.service;
  const others = workspace.paths.filter((path) => composeFile.test(path) || path.endsWith('/Procfile'));
  for (const path of [...defaultFiles, ...others, ...defaultFiles.map((name) => `../${name}`)]) {
    const processes = processesIn(workspace, path).filter((one) => !hasOtherRole(one));
    for (const { name, command, context, isWorker } of processes) {
      const isForeign = context && relative(resolve(workspace.root, path, '..', context), files.root).startsWith('..');
      const line = isWorker && !isForeign ? plainCommand(command) : '';
      const module = services.find((one) => one.files === files && one.id === javaCall.exec(line)?.[1]);
      const { start, build } = (await module?.plan()) ?? { start: hostCommand(line, main), build: [] };
      if (start && start !== main.plan.start) {
        workers.entries.push(schedulerRole.test(`${name} ${line}`) ? { start, instances: 1 } : start);
        workers.build.push(...build);
      } else workers.omitted.push(`${name} (${path})`);
    }
    if (processes.length > 0) break;
  }
  return workers;
}
