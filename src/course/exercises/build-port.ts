/** Builds a built-in lab's client in Java, Python or Go as an exercise project in the cache. */
import { symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { fileIn, type ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import type { Text } from '../../common/text/text.ts';
import { environmentFolder, projectLayouts } from '../../common/workspace/exercise-projects.ts';
import { portBuildId } from '../../common/workspace/port-copies.ts';
import { buildCached } from '../../engine/toolchains/build.ts';
import type { Build } from '../../engine/toolchains/builders.ts';
import type { PythonChoice } from '../../engine/toolchains/find-python.ts';
import { prepareProgram } from '../../engine/toolchains/user-program.ts';
import { readLabFile, unknownFile } from '../documents/read-document.ts';
import type { Lab } from '../lab.ts';
import { findClient } from '../lookup.ts';
import { portsOf } from './describe-languages.ts';
import { starterProject } from './starter-code.ts';

/**
 * Returns the program for a client. It is built from the text that the learner reads, so that the line numbers in its
 * histories match.
 * @throws HumanError 'unknown-file' if the client has no port in the language, or the errors of {@link prepareProgram}.
 */
export async function buildPort(
  lab: Lab,
  client: string,
  language: ProjectLanguage,
  report: (message: Text) => void,
  signal: AbortSignal,
  python: PythonChoice = {},
): Promise<string> {
  const ports = portsOf(lab, client);
  const name = ports[language];
  if (name === undefined) throw unknownFile(fileIn(language, findClient(lab, client).file));
  const code = await readLabFile(name);
  const starter = starterProject(join(labsFolder, fileIn(language, lab.exercise.file)), labsFolder, 'en', code);
  const { exercise } = projectLayouts[language];
  const files = new Map(starter?.files ?? [[exercise, code]]);
  const environment = language === 'python' && (await sharedEnvironment(files, report, signal, python));
  const build: Build = async ({ folder }) => {
    if (environment) await symlink(environment, join(folder, environmentFolder), 'junction');
    return exercise;
  };
  const file = await buildCached({ id: portBuildId(name), name, files, kept: 3, build }, () => {}, signal);
  return prepareProgram(file, report, signal, python);
}

/** Returns the virtual environment of all Python ports with the same requirements, so that a fix installs nothing. */
async function sharedEnvironment(
  project: ReadonlyMap<string, string>,
  report: (message: Text) => void,
  signal: AbortSignal,
  python: PythonChoice,
): Promise<string> {
  const { exercise, manifest, support } = projectLayouts.python;
  const files = new Map(
    [manifest, exercise, support].map((one) => [one, (one === manifest && project.get(one)) || '']),
  );
  const build: Build = async ({ folder }) => {
    await prepareProgram(join(folder, exercise), report, signal, python);
    return environmentFolder;
  };
  return buildCached({ id: 'python-environment', name: manifest, files, build }, () => {}, signal);
}
