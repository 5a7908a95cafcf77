/** Compiles Java sources in a build folder and writes the command that runs them. */

import { delimiter, resolve } from 'node:path';
import { redactOutput } from '../../../common/redaction/process-secrets.ts';
import { CompileError } from '../../../common/text/errors.ts';
import { hostCommandFile } from '../../../common/workspace/programming-languages.ts';
import { type BuildContext, writeCommand } from '../build-context.ts';
import { buildError } from '../build-error.ts';
import { classArchive } from './class-archive.ts';
import { compileServer } from './compile-server.ts';
import { compilerOptions, javacArguments, programOptions } from './jvm-options.ts';

/**
 * The build folder is on the program's class path, so its other files are available as resources.
 * @param sources paths relative to the build folder
 * @param jars paths that are absolute or relative to the build folder
 * @param host the folder of the compiled `ProgramHost.java`, if the program can run in it
 * @returns the name of the command file
 * @throws CompileError, the errors of `context.run`, or the signal's abort reason.
 */
export async function compileJava(
  context: BuildContext,
  sources: readonly string[],
  main: string,
  jars: readonly string[],
  host?: string,
): Promise<string> {
  const { folder, home, signal, tool: java } = context;
  // The JARs come first, because the class path must start with the class path of the archive.
  const classPath = (root: string): string => [...jars, '.'].map((path) => resolve(root, path)).join(delimiter);
  const files = sources.map((source) => resolve(folder, source));
  await javac(context, [...compilerOptions, '-d', folder, '-cp', classPath(folder), ...files]);
  const archive = await classArchive(java, jars, signal);
  // With -Xshare:auto, the JVM ignores an archive that is missing or does not match.
  const sharing = archive ? ['-Xshare:auto', `-XX:SharedArchiveFile=${archive}`] : [];
  const jvm = [java, ...programOptions, ...sharing];
  if (host) {
    // The host changes the environment variables for each run, which needs reflection.
    const options = ['--add-opens=java.base/java.util=ALL-UNNAMED', '-cp', classPath(home) + delimiter + host];
    await writeCommand(folder, [...jvm, ...options, 'distributedlab.ProgramHost', home, main], hostCommandFile);
  }
  return writeCommand(folder, [...jvm, '-cp', classPath(home), main]);
}

/** Compiles with the compile server. A separate javac process retries any failure that is not an error in the code. */
async function javac({ run, signal, tool: java }: BuildContext, args: readonly string[]): Promise<void> {
  const result = await compileServer.compile(java, args, signal);
  if (result?.exitCode === 0) return;
  if (result) {
    const lines = result.output.split('\n').map((line) => redactOutput(line.trim()));
    const error = buildError('', java, lines.filter(Boolean), `exit code ${result.exitCode}`);
    if (error instanceof CompileError) throw error;
  }
  await run(java, ...javacArguments, ...args);
}
