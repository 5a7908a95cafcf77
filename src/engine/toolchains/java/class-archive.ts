/**
 * Creates class data sharing (CDS) archives. An archive holds JDK and library classes that are already parsed and
 * verified, which shortens the startup of every client. It contains no learner's code, so one archive serves every
 * program that uses the same JDK and JARs.
 * Source: https://docs.oracle.com/en/java/javase/17/docs/specs/man/java.html#application-class-data-sharing
 */

import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readdir, readFile, rename, rm, stat, utimes } from 'node:fs/promises';
import { basename, delimiter, isAbsolute, join } from 'node:path';
import { cacheFolder } from '../../../common/platform/files/cache-folder.ts';
import { hostsFolder } from '../../../common/platform/package-paths.ts';
import { runCommand } from '../../../common/platform/processes/run-command.ts';
import { compileServer } from './compile-server.ts';
import { compilerOptions, javacArguments, programOptions } from './jvm-options.ts';

/** The classes in `training/` that use a client library, by the name of the library's JAR. */
const trainings: readonly (readonly [jar: RegExp, name: string])[] = [
  [/^jedis-/, 'JedisTraining'],
  [/^postgresql-/, 'PostgresTraining'],
  [/^mysql-connector-j-/, 'MysqlTraining'],
  [/^curator-framework-/, 'CuratorTraining'],
];

/** The number of archives that stay in the cache. Each takes about 20 MB. */
const kept = 12;
/** Time allowed for each step of creating an archive, in milliseconds. */
const stepTimeout = 120_000;
/** Archives that this process failed to create. They are not attempted again on every save. */
const failed = new Set<string>();

/**
 * Returns the archive for a JDK and a list of JARs, and creates it on first use. A program can use the archive only if
 * its class path starts with the same JARs in the same order.
 * @returns undefined if no archive can be created
 * @throws the signal's abort reason.
 */
export async function classArchive(
  java: string,
  jars: readonly string[],
  signal: AbortSignal,
): Promise<string | undefined> {
  const names = trainings.filter(([jar]) => jars.some((path) => jar.test(basename(path)))).map(([, name]) => name);
  // An archive records the paths of its JARs. JARs inside the build folder move when the build finishes.
  if (names.length === 0 || !jars.every((jar) => isAbsolute(jar))) return undefined;
  const sources = ['Training', 'StubServer', ...names].map((name) =>
    join(hostsFolder, 'java', 'training', `${name}.java`),
  );
  // The JVM refuses to create an archive while an agent is loaded, and JAVA_TOOL_OPTIONS may name one.
  const { JAVA_TOOL_OPTIONS: _, ...env } = process.env;
  const options = { env, signal, timeout: stepTimeout, killSignal: 'SIGKILL', windowsHide: true } as const;
  const run = async (...args: string[]): Promise<string> => (await runCommand(java, args, options)).stdout;
  const folder = join(cacheFolder(), 'java-archives');
  let archive = '';
  try {
    archive = join(folder, `${await digestOf(await run('-Xinternalversion'), jars, sources)}.jsa`);
    if (failed.has(archive)) return undefined;
    if (!existsSync(archive)) {
      await mkdir(folder, { recursive: true });
      await evictOldArchives(folder);
      const staging = await mkdtemp(join(folder, 'new-'));
      try {
        const classPath = [...jars, staging].join(delimiter);
        const [list, dump] = [join(staging, 'classes.txt'), join(staging, 'classes.jsa')];
        const args = [...compilerOptions, '-d', staging, '-cp', classPath, ...sources];
        if ((await compileServer.compile(java, args, signal))?.exitCode !== 0) await run(...javacArguments, ...args);
        await run(...programOptions, `-XX:DumpLoadedClassList=${list}`, '-cp', classPath, 'Training', ...names);
        const files = [`-XX:SharedClassListFile=${list}`, `-XX:SharedArchiveFile=${dump}`];
        await run('-Xshare:dump', '-Xlog:disable', '-Xmx128m', ...files, '-cp', jars.join(delimiter));
        await rename(dump, archive);
      } finally {
        await rm(staging, { recursive: true, force: true });
      }
    }
    // Mark the archive as recently used. Nothing is evicted from a read-only cache, so errors can be ignored.
    await utimes(archive, new Date(), new Date()).catch(() => {});
    return archive;
  } catch {
    signal.throwIfAborted();
    failed.add(archive);
    return undefined;
  }
}

/** Identifies an archive. The JVM rejects an archive after its own build, or a JAR's size or time, has changed. */
async function digestOf(jvm: string, jars: readonly string[], sources: readonly string[]): Promise<string> {
  const stamps = (await Promise.all(jars.map((jar) => stat(jar)))).map(({ size, mtimeMs }) => [size, mtimeMs]);
  const training = await Promise.all(sources.map((source) => readFile(source, 'utf8')));
  return createHash('sha256')
    .update(JSON.stringify([jvm, jars, stamps, training]))
    .digest('hex')
    .slice(0, 12);
}

async function evictOldArchives(folder: string): Promise<void> {
  const paths = (await readdir(folder)).map((name) => join(folder, name));
  // Another process may be removing the same files, and Windows cannot remove an archive that is in use.
  const aged = await Promise.all(
    paths.map(async (path) => ({ path, used: (await stat(path).catch(() => undefined))?.mtimeMs ?? 0 })),
  );
  for (const { path } of aged.sort((a, b) => b.used - a.used).slice(kept - 1))
    await rm(path, { recursive: true, force: true }).catch(() => {});
}
