#!/usr/bin/env node
/** `dlab`: the labs without an editor. */
import { reportOf } from '../protocol/errors.ts';
import { text } from '../protocol/text.ts';
import { splitAtSeparator } from './separator.ts';
import { withoutCredentials } from './terminal-text.ts';
import { language, usage, words, wrongUse } from './usage.ts';

/** Each command takes its arguments and resolves with the exit code; loaded when called, so that wrong use answers at once. */
const commands: Readonly<Record<string, () => Promise<(args: string[]) => Promise<number>>>> = {
  list: async () => (await import('./list.ts')).list,
  run: async () => (await import('./run.ts')).run,
  break: async () => (await import('./break.ts')).breakIt,
  verify: async () => (await import('./verify.ts')).verify,
  check: async () => (await import('./check.ts')).check,
  exercise: async () => (await import('./exercise.ts')).exercise,
  questions: async () => (await import('./questions.ts')).questions,
  up: async () => (await import('./up.ts')).up,
  inspect: async () => (await import('./inspect.ts')).inspect,
  doctor: async () => (await import('./doctor.ts')).doctor,
};

/** Errors of the call's own words. */
const misuse = [
  'wrong-use',
  'unknown-lab',
  'unknown-scene',
  'unknown-client',
  'bad-setting',
  'broken-lab',
  'bad-guide',
  'no-file',
  'unfit-library',
  'outside-workspace',
  'not-a-file',
  'no-history',
  'damaged-history',
  'foreign-history',
  'bad-url',
];

/** The exit codes that shells use for these errors. */
const shellCodes: Readonly<Record<string, number>> = { 'command-not-executable': 126, 'command-not-found': 127 };

async function main([name, ...args]: string[]): Promise<number> {
  if (name === 'help' || [name, ...splitAtSeparator(args).own].some((word) => word === '--help' || word === '-h')) {
    process.stdout.write(usage[language]);
    return 0;
  }
  const command = name !== undefined && Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (!command) {
    throw wrongUse(
      name === undefined
        ? text('Say what to do.', '请给出命令。')
        : text(`There is no command '${name}'.`, `没有命令 '${name}'。`),
    );
  }
  return (await command())(args);
}

// The reader of our output may have had enough (`dlab list | head`): that is no failure.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
});

try {
  process.exitCode = await main([...words]);
} catch (error) {
  const report = reportOf(error);
  const cause = withoutCredentials(report.text[language], words);
  process.stderr.write(`${cause}\n${report.next ? `${report.next[language]}\n` : ''}`);
  if (report.stack) process.stderr.write(`${withoutCredentials(report.stack, words)}\n`);
  process.exitCode = misuse.includes(report.code) ? 2 : (shellCodes[report.code] ?? 1);
}
