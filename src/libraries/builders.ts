/** How a library and its client become a program: by what pins the library. All of it happens in a folder that has nothing else. */

import { chmod, readFile, writeFile } from 'node:fs/promises';
import { basename, delimiter, join, resolve } from 'node:path';
import { fetchJars, type Jars } from '../platform/downloads/maven.ts';
import { findJdk, type Jdk } from '../platform/executables/find-java.ts';
import { commandFile } from '../platform/programming-languages.ts';
import { HumanError } from '../protocol/errors.ts';
import type { Manifest } from '../protocol/library-list.ts';
import { text } from '../protocol/text.ts';

/** Runs a program in the folder. @throws HumanError when it is not there, or fails */
export type Run = (program: string, ...args: readonly string[]) => Promise<void>;

export interface BuildContext {
  readonly folder: string;
  /** Where the folder will be when all is built. */
  readonly home: string;
  /** The Python or Java that builds the program and later runs it. */
  readonly tool: string;
  readonly run: Run;
  readonly signal: AbortSignal;
}

/** Resolves with the name of the file that is the program. */
export type Build = (site: BuildContext) => Promise<string>;

const isWindows = process.platform === 'win32';

export const builders: Readonly<Record<Manifest, Build>> = {
  'requirements.txt': async ({ folder, home, run, tool: python }) => {
    // Beside the program, where Python looks first. PEP 668 does not restrict --target.
    await run(python, '-m', 'pip', 'install', '--target', '.', '--requirement', 'requirements.txt');
    return writeCommand(folder, [python, join(home, 'lock.py')]);
  },

  'go.mod': async ({ run }) => {
    const program = isWindows ? 'lock.exe' : 'lock';
    await run('go', 'build', '-o', program);
    return program;
  },

  'jars.json': async (site) => {
    const jars = JSON.parse(await readFile(join(site.folder, 'jars.json'), 'utf8')) as Jars;
    await fetchJars(jars, site.folder, site.signal);
    return compileJava(
      site,
      'Client.java',
      'Client',
      Object.keys(jars).map((path) => basename(path)),
    );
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

/** The JDK for clients. Many also work on Java 11, so it is tried when there is no newer one. @throws HumanError 'no-builder' */
export function clientJdk(name: string): Promise<Jdk> {
  return findJdk(name, { code: 'no-builder', fallback: 11 });
}

/** @param jars absolute paths, or those of the site */
export async function compileJava(
  { folder, home, run, tool: java }: BuildContext,
  source: string,
  main: string,
  jars: readonly string[],
): Promise<string> {
  const options = ['-encoding', 'UTF-8', '-proc:none', '-d', '.', '-cp', jars.join(delimiter)];
  // In English, because javac prints other languages in the console's code page.
  await run(java, '-Duser.language=en', '-m', 'jdk.compiler/com.sun.tools.javac.Main', ...options, source);
  const quick = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx128m', '-Dfile.encoding=UTF-8'];
  const classPath = ['.', ...jars].map((path) => resolve(home, path)).join(delimiter);
  return writeCommand(folder, [java, ...quick, '-cp', classPath, main]);
}

/** Writes the file that stands for a command, and returns its name. */
export async function writeCommand(folder: string, words: readonly string[]): Promise<string> {
  await writeFile(join(folder, commandFile), JSON.stringify(words));
  return commandFile;
}

function notOnWindows(): HumanError {
  return new HumanError(
    'not-here',
    text('Libraries of npm cannot be played on Windows.', 'Windows 上无法运行 npm 的库。'),
    text('Use WSL, or a container.', '请使用 WSL 或容器。'),
  );
}
