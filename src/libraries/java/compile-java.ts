/** Compiles Java sources in a build folder and writes the command that runs them. */

import { delimiter, resolve } from 'node:path';
import { type BuildContext, writeCommand } from '../build-context.ts';

/**
 * The build folder is the root of the program's class path, so its other files are available as resources.
 * @param sources paths relative to the build folder
 * @param jars paths that are absolute or relative to the build folder
 * @returns the name of the command file
 */
export async function compileJava(
  { folder, home, run, tool: java }: BuildContext,
  sources: readonly string[],
  main: string,
  jars: readonly string[],
): Promise<string> {
  const options = ['-encoding', 'UTF-8', '-proc:none', '-d', '.', '-cp', jars.join(delimiter)];
  // Request English messages, because javac prints other languages in the console's code page.
  await run(java, '-Duser.language=en', '-m', 'jdk.compiler/com.sun.tools.javac.Main', ...options, ...sources);
  const quick = ['-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-Xmx128m', '-Dfile.encoding=UTF-8'];
  const classPath = ['.', ...jars].map((path) => resolve(home, path)).join(delimiter);
  return writeCommand(folder, [java, ...quick, '-cp', classPath, main]);
}
