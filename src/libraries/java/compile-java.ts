/** Compiles Java sources in a build folder and writes the command that runs them. */

import { delimiter, resolve } from 'node:path';
import { type BuildContext, writeCommand } from '../build-context.ts';
import { classArchive } from './class-archive.ts';
import { compilerOptions, javacArguments, programOptions } from './jvm-options.ts';

/**
 * The build folder is on the program's class path, so its other files are available as resources.
 * @param sources paths relative to the build folder
 * @param jars paths that are absolute or relative to the build folder
 * @returns the name of the command file
 */
export async function compileJava(
  { folder, home, run, signal, tool: java }: BuildContext,
  sources: readonly string[],
  main: string,
  jars: readonly string[],
): Promise<string> {
  // The JARs come first, because the class path must start with the class path of the archive.
  const classPath = (root: string): string => [...jars, '.'].map((path) => resolve(root, path)).join(delimiter);
  await run(java, ...javacArguments, ...compilerOptions, '-d', '.', '-cp', classPath(folder), ...sources);
  const archive = await classArchive(java, jars, signal);
  // With -Xshare:auto, the JVM ignores an archive that is missing or does not match.
  const sharing = archive ? ['-Xshare:auto', `-XX:SharedArchiveFile=${archive}`] : [];
  return writeCommand(folder, [java, ...programOptions, ...sharing, '-cp', classPath(home), main]);
}
