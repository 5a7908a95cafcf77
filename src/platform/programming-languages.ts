/** In which languages a client's code may be, and what runs it. */
import { readFileSync } from 'node:fs';
import { basename, extname } from 'node:path';

const isWindows = process.platform === 'win32';

/** Commands on the PATH. For Java and Python, `prepareProgram` chooses a specific installation first. */
const interpreters: Readonly<Record<string, readonly [program: string, ...args: string[]]>> = {
  '.go': ['go', 'run'],
  '.jar': ['java', '-jar'],
  // Java compiles a single file by itself, from 11 on. Source: https://openjdk.org/jeps/330
  '.java': ['java'],
  '.php': ['php'],
  '.py': [isWindows ? 'python' : 'python3'],
  '.rb': ['ruby'],
  '.sh': ['sh'],
};

/** Extensions of the files that are run with something: '.py'. */
export const languages: readonly string[] = Object.keys(interpreters);

/** In lower case, so that `lock.PY` is Python too. */
export function extensionOf(file: string): string {
  return extname(file).toLowerCase();
}

/** Whether people can read the file: a .jar is run with something, too, and has no code to show. */
export function isReadable(file: string): boolean {
  const extension = extensionOf(file);
  return isModule(file) || (languages.includes(extension) && extension !== '.jar');
}

/** Whether Node runs it as it is. */
export function isModule(file: string): boolean {
  return /\.[cm]?[jt]sx?$/i.test(file);
}

/** A file of this name stands for a command: its words, as a list in JSON. */
export const commandFile = 'command.json';

/** What runs a file that is no module: what its language is run with, or the file itself. */
export function commandOf(file: string): readonly [program: string, ...args: string[]] {
  if (basename(file) === commandFile) return JSON.parse(readFileSync(file, 'utf8'));
  const [program, ...args] = interpreters[extensionOf(file)] ?? [];
  return program === undefined ? [file] : [program, ...args, file];
}
