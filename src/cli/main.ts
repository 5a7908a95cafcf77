#!/usr/bin/env node
/** The entry point of `dlab`. */
import { readFile } from 'node:fs/promises';
import { type Arguments, type CommandName, commandNames } from './arguments/command-definitions.ts';
import { argv } from './arguments/command-line.ts';
import { helpJson, helpLines } from './arguments/help.ts';
import { language } from './arguments/language-and-usage-error.ts';
import { hasFlag, parse, type Request, requestOf } from './arguments/parse.ts';
import { failureOf } from './output/errors-and-exit-codes.ts';
import { openOutput, printFailure, printResult, progress } from './output/output.ts';

/**
 * The command handlers, each of which resolves with an exit code. Handlers are loaded on demand, so that help text and
 * usage errors appear quickly.
 */
const handlers: { [Name in CommandName]: () => Promise<(args: Arguments<Name>) => Promise<number>> } = {
  list: async () => (await import('./commands/list.ts')).list,
  run: async () => (await import('./commands/run.ts')).run,
  break: async () => (await import('./commands/break.ts')).breakCommand,
  record: async () => (await import('./commands/record.ts')).record,
  step: async () => (await import('./commands/step.ts')).step,
  init: async () => (await import('./commands/init.ts')).init,
  verify: async () => (await import('./commands/verify.ts')).verify,
  check: async () => (await import('./commands/check.ts')).check,
  exercise: async () => (await import('./commands/exercise.ts')).exercise,
  incident: async () => (await import('./commands/incident.ts')).incident,
  questions: async () => (await import('./commands/questions.ts')).questions,
  up: async () => (await import('./commands/up.ts')).up,
  inspect: async () => (await import('./commands/inspect.ts')).inspect,
  doctor: async () => (await import('./commands/doctor.ts')).doctor,
};

async function execute<Name extends CommandName>(name: Name, args: readonly string[]): Promise<number> {
  const parsed = parse(name, args);
  const load: () => Promise<(args: Arguments<Name>) => Promise<number>> = handlers[name];
  return (await load())(parsed);
}

async function printVersion(): Promise<void> {
  const manifest = new URL(import.meta.url.endsWith('.ts') ? '../../package.json' : '../package.json', import.meta.url);
  const { version } = JSON.parse(await readFile(manifest, 'utf8')) as { version: string };
  printResult({ version }, [version]);
}

function printHelp(name: CommandName | undefined): void {
  const commands = (name ? [name] : commandNames).map((each) => helpJson(each, language));
  printResult({ commands }, helpLines(name, language));
}

const json = hasFlag(argv, 'json');
// With `--json`, progress is off by default, because scripts that merge stderr into stdout expect to read only results.
openOutput({ json, progress: !hasFlag(argv, 'quiet') && (!json || hasFlag(argv, 'progress')) });
let request: Request | undefined;
try {
  request = requestOf(argv);
  if (request.action === 'command') process.exitCode = await execute(request.name, request.args);
  else if (request.action === 'help') printHelp(request.name);
  else await printVersion();
} catch (error) {
  const failure = failureOf(error, request?.name);
  printFailure(failure);
  process.exitCode = failure.exitCode;
} finally {
  progress.clear();
}
