/**
 * Builds an executable program from a library and its client code. Each type of manifest, such as go.mod, has its own
 * builder. Each build runs in a separate folder.
 */

import { chmod, readFile, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import type { Manifest } from '../../common/course/library-list.ts';
import { fetchJars, type Jars } from '../../common/platform/downloads/maven.ts';
import { findJdk, type Jdk } from '../../common/platform/executables/find-java.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import { type BuildContext, writeCommand } from './build-context.ts';
import { compileJava } from './java/compile-java.ts';

/** Builds the program and returns its file name. */
export type Build = (context: BuildContext) => Promise<string>;

const isWindows = process.platform === 'win32';

export const builders: Readonly<Record<Manifest, Build>> = {
  'requirements.txt': async ({ folder, home, run, tool: python }) => {
    // Install the packages in the program's folder, which Python searches first. The --target option works even in an
    // externally managed environment (PEP 668).
    await run(python, '-m', 'pip', 'install', '--target', '.', '--requirement', 'requirements.txt');
    return writeCommand(folder, [python, join(home, 'lock.py')]);
  },

  'go.mod': async ({ run }) => {
    const program = isWindows ? 'lock.exe' : 'lock';
    await run('go', 'build', '-o', program);
    return program;
  },

  'jars.json': async (context) => {
    const jars = JSON.parse(await readFile(join(context.folder, 'jars.json'), 'utf8')) as Jars;
    await fetchJars(jars, context.folder, context.signal);
    return compileJava(
      context,
      ['Client.java'],
      'Client',
      Object.keys(jars).map((path) => basename(path)),
    );
  },

  'package.json': async ({ folder, run }) => {
    if (isWindows) throw notOnWindows();
    await run('npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund');
    // A file without an extension runs as a program, whereas an .mjs file would be imported as a client module.
    await writeFile(join(folder, 'lock'), '#!/bin/sh\nexec node "$(dirname "$0")/lock.mjs"\n');
    await chmod(join(folder, 'lock'), 0o755);
    return 'lock';
  },
};

/**
 * Finds the JDK for building and running clients. Falls back to Java 11 if no newer version is available, because many
 * clients also work on Java 11.
 * @throws HumanError 'no-builder' if there is no suitable JDK.
 */
export function clientJdk(name: string): Promise<Jdk> {
  return findJdk(name, { code: 'no-builder', fallback: 11 });
}

function notOnWindows(): HumanError {
  return new HumanError(
    'not-here',
    text('Clients for npm libraries cannot run on Windows.', 'Windows 上无法运行 npm 库的客户端。'),
    text('Use WSL or a container.', '请使用 WSL 或容器。'),
  );
}
