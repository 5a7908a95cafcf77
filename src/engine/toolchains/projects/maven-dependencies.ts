/** Resolves the dependencies that a pom.xml declares. */
import { existsSync } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { delimiter, dirname, join } from 'node:path';
import { firstExecutable, inHomebrew, onPath } from '../../../common/platform/executables/find-executable.ts';
import type { Text } from '../../../common/text/text.ts';
import { buildCached } from '../build.ts';
import type { Build } from '../builders.ts';
import { fetchJavaLibraries } from '../java-jars.ts';
import { type JavaLibrary, javaLibraries, mavenCoordinates } from '../pinned-libraries.ts';
import { noBuilder } from '../run-build-tool.ts';

const dependency =
  /<dependency>\s*<groupId>([^<]+)<\/groupId>\s*<artifactId>([^<]+)<\/artifactId>\s*<version>([^<]+)<\/version>\s*<\/dependency>/g;

/**
 * Returns the pinned libraries that a POM declares, or undefined if the POM declares anything else. Only the plain form
 * of a dependency is recognized. Maven handles every other form.
 */
export function pinnedLibrariesOf(pom: string): JavaLibrary[] | undefined {
  const xml = pom.replace(/<!--[\s\S]*?(?:-->|$)/g, '');
  if (/<(?:dependency|parent|profile)\b/.test(xml.replace(dependency, ''))) return undefined;
  const declared = Array.from(xml.matchAll(dependency), (match) => match.slice(1).join(':'));
  const libraries = javaLibraries.filter(({ artifacts: [main] }) => declared.some((id) => id.includes(`:${main}:`)));
  const pinned = mavenCoordinates(libraries);
  return declared.every((id) => pinned.includes(id)) ? libraries : undefined;
}

/**
 * Returns the paths of a project's jars. Maven is needed only if the learner has changed the dependencies.
 * @throws HumanError 'no-builder', 'not-built' or 'not-fetched'
 */
export async function classPathOf(
  pom: string,
  report: (message: Text) => void,
  signal: AbortSignal,
): Promise<string[]> {
  const libraries = pinnedLibrariesOf(pom);
  if (libraries) return fetchJavaLibraries(libraries, report, signal);
  const plan = { id: 'maven', name: 'pom.xml', files: new Map([['pom.xml', pom]]), build: resolveWithMaven };
  const resolve = async (): Promise<{ list: string; jars: string[] }> => {
    const list = await buildCached(plan, report, signal);
    return { list, jars: (await readFile(list, 'utf8')).trim().split(delimiter).filter(Boolean) };
  };
  const { list, jars } = await resolve();
  if (jars.every((jar) => existsSync(jar))) return jars;
  // The local Maven repository has been cleaned since the list was cached.
  await rm(dirname(list), { recursive: true, force: true });
  return (await resolve()).jars;
}

const resolveWithMaven: Build = async ({ run }) => {
  const isWindows = process.platform === 'win32';
  const script = (path: string): string => (isWindows ? join(dirname(path), 'mvn.cmd') : path);
  const maven = await firstExecutable([...onPath('mvn').map(script), ...inHomebrew('bin/mvn')]);
  if (!maven) throw noBuilder('pom.xml', 'mvn');
  const list = 'classpath.txt';
  const goal = 'org.apache.maven.plugins:maven-dependency-plugin:3.8.1:build-classpath';
  const args = ['--batch-mode', goal, '-DincludeScope=runtime', `-Dmdep.outputFile=${list}`];
  // On Windows, Maven's launcher is a batch file.
  await (isWindows ? run('cmd.exe', '/d', '/c', maven, ...args) : run(maven, ...args));
  return list;
};
