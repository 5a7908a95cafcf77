/** How a library and its client become a program: by what pins the library. All of it happens in a folder that has nothing else. */

import { chmod, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { commandOf } from '../languages.ts';
import { fetchJars, type Jars } from '../maven.ts';
import { HumanError } from '../protocol/errors.ts';
import { text } from '../protocol/text.ts';

/** Runs a program in the folder. @throws HumanError when it is not there, or fails */
export type Run = (program: string, ...args: readonly string[]) => Promise<void>;

export interface Site {
  readonly folder: string;
  /** Where the folder will be when all is built. */
  readonly home: string;
  readonly run: Run;
  readonly signal: AbortSignal;
}

/** Resolves with the name of the file that is the program. */
export type Build = (site: Site) => Promise<string>;

export type Manifest = 'requirements.txt' | 'go.mod' | 'jars.json' | 'package.json';

const isWindows = process.platform === 'win32';

export const builders: Readonly<Record<Manifest, Build>> = {
  'requirements.txt': async ({ run }) => {
    const [python] = commandOf('lock.py');
    // Beside the program, where Python looks first.
    await run(python, '-m', 'pip', 'install', '--target', '.', '--requirement', 'requirements.txt');
    return 'lock.py';
  },

  'go.mod': async ({ run }) => {
    const program = isWindows ? 'lock.exe' : 'lock';
    await run('go', 'build', '-o', program);
    return program;
  },

  'jars.json': async ({ folder, run, signal }) => {
    const jars = JSON.parse(await readFile(join(folder, 'jars.json'), 'utf8')) as Jars;
    await fetchJars(jars, folder, signal);
    const names = Object.keys(jars).map((path) => basename(path));
    await writeFile(join(folder, 'manifest.txt'), `Main-Class: Lock\nClass-Path: ${names.join(' ')}\n`);
    await run('javac', '-cp', names.join(isWindows ? ';' : ':'), 'Lock.java');
    await run('jar', '--create', '--file', 'lock.jar', '--manifest', 'manifest.txt', 'Lock.class');
    return 'lock.jar';
  },

  'package.json': async ({ folder, run }) => {
    if (isWindows) throw notOnWindows();
    await run('npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund');
    // Without an extension it is a program; a .mjs would be taken for a module of the lab's.
    await writeFile(join(folder, 'lock'), '#!/bin/sh\nexec node "$(dirname "$0")/lock.mjs"\n');
    await chmod(join(folder, 'lock'), 0o755);
    return 'lock';
  },
};

function notOnWindows(): HumanError {
  return new HumanError(
    'not-here',
    text('Libraries of npm cannot be played on Windows.', 'Windows 上无法运行 npm 的库。'),
    text('Use WSL, or a container.', '请使用 WSL 或容器。'),
  );
}
