/** Builds a learner's Java sources into a cached program. */
import { basename } from 'node:path';
import type { Jdk } from '../../common/platform/executables/find-java.ts';
import type { Text } from '../../common/text/text.ts';
import { buildCached } from './build.ts';
import type { Build } from './builders.ts';
import { compileJava } from './java/compile-java.ts';
import { programOptions } from './java/jvm-options.ts';

export interface JavaSource {
  /** The file's path in the build folder, which is the root of the class path. */
  readonly name: string;
  readonly code: string;
  /** The absolute path of the file that the learner edits. */
  readonly original: string;
  /** Whether commands are attributed to lines in this file. */
  readonly isUserCode: boolean;
}

export interface JavaProgram {
  /** Display name. */
  readonly name: string;
  /** Java sources and resources. */
  readonly sources: readonly JavaSource[];
  /** The fully qualified name of the main class. */
  readonly main: string;
  readonly jars: readonly string[];
  readonly tool: Jdk;
  /** The folder of the compiled `ProgramHost.java`, if the program can run in it. */
  readonly host?: string | undefined;
}

/** The resource that tells the Java agent where the user's source files are. */
const sourceList = 'distributed-lab-sources.txt';

/** Prefixes a name with the package that the code declares, if any. */
export function qualified(code: string, name: string, separator = '.'): string {
  const [, inPackage] = /^package\s+([\w.]+)/m.exec(code) ?? [];
  return [...(inPackage?.split('.') ?? []), name].join(separator);
}

/** @throws CompileError, or the other errors of {@link buildCached}. */
export function buildJavaProgram(
  { name, sources, main, jars, tool, host }: JavaProgram,
  report: (message: Text) => void,
  signal: AbortSignal,
): Promise<string> {
  const listed = sources
    .filter(({ isUserCode }) => isUserCode)
    .map((source) => `${qualified(source.code, basename(source.name), '/')}\t${source.original}\n`);
  const files = new Map([
    ['inputs.txt', jars.concat(host ?? [], programOptions).join('\n')],
    [sourceList, listed.join('')],
    ...sources.map((source): [string, string] => [source.name, source.code]),
  ]);
  const originals = new Map(sources.map((source) => [source.name, source.original]));
  const compiled = [...originals.keys()].filter((file) => file.endsWith('.java'));
  const build: Build = (context) => compileJava(context, compiled, main, jars, host);
  return buildCached({ id: 'own', name, files, originals, tool, build }, report, signal);
}
