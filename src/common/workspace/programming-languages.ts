/** The languages that clients can be written in, and the commands that run them. */
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, extname, join } from 'node:path';

const isWindows = process.platform === 'win32';

/** Commands on the PATH. For Java and Python, `prepareProgram` chooses a specific installation first. */
const interpreters: Readonly<Record<string, readonly [program: string, ...args: string[]]>> = {
  '.go': ['go', 'run'],
  '.jar': ['java', '-jar'],
  // Java 11 and later can run a single source file directly. Source: https://openjdk.org/jeps/330
  '.java': ['java'],
  '.php': ['php'],
  '.py': [isWindows ? 'python' : 'python3'],
  '.rb': ['ruby'],
  '.sh': ['sh'],
};

/** Extensions of the files that need an interpreter or launcher, such as '.py'. */
export const languages: readonly string[] = Object.keys(interpreters);

/** Returns the extension in lowercase, so that `lock.PY` is recognized as Python. */
export function extensionOf(file: string): string {
  return extname(file).toLowerCase();
}

/** Returns whether the file is source code that can be displayed. A .jar file can be run but not displayed. */
export function isReadable(file: string): boolean {
  const extension = extensionOf(file);
  return isModule(file) || (languages.includes(extension) && extension !== '.jar');
}

/** Returns whether the file is a JavaScript or TypeScript module, which the client process imports directly. */
export function isModule(file: string): boolean {
  return /\.[cm]?[jt]sx?$/i.test(file);
}

/** The name of a file that holds a command line as a JSON array. */
export const commandFile = 'command.json';

/** The name of a second command file in the same folder, which starts a host that can run the program repeatedly. */
export const hostCommandFile = 'host-command.json';

export function hostCommandOf(file: string): readonly [program: string, ...args: string[]] | undefined {
  const host = join(dirname(file), hostCommandFile);
  return basename(file) === commandFile && existsSync(host) ? JSON.parse(readFileSync(host, 'utf8')) : undefined;
}

/** Returns the command line for a file that is not a module. A file with no known interpreter is executed directly. */
export function commandOf(file: string): readonly [program: string, ...args: string[]] {
  if (basename(file) === commandFile) return JSON.parse(readFileSync(file, 'utf8'));
  const [program, ...args] = interpreters[extensionOf(file)] ?? [];
  return program === undefined ? [file] : [program, ...args, file];
}
