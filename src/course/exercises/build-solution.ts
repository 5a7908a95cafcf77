/** Builds a built-in lab's Java, Python or Go solution as an exercise project in the cache. */
import { dirname, join } from 'node:path';
import { projectLayouts } from '../../common/platform/files/exercise-projects.ts';
import { solutionBuildId } from '../../common/platform/files/solution-copies.ts';
import { labsFolder } from '../../common/platform/package-paths.ts';
import { exerciseLanguages, type ProjectLanguage } from '../../common/protocol/exercise-languages.ts';
import type { Text } from '../../common/text/text.ts';
import { buildCached } from '../../engine/toolchains/build.ts';
import type { Build } from '../../engine/toolchains/builders.ts';
import type { PythonChoice } from '../../engine/toolchains/find-python.ts';
import { prepareProgram } from '../../engine/toolchains/user-program.ts';
import { documentPath, readDocument } from '../documents/read-document.ts';
import type { Lab } from '../lab.ts';
import { starterProject } from './starter-code.ts';

/**
 * Returns the program for the client 'solution'. It is built from the text that the learner reads, so that the line
 * numbers in its histories match.
 * @throws HumanError 'unknown-file' if the lab has no solution in the language, or the errors of {@link prepareProgram}.
 */
export async function buildSolution(
  lab: Lab,
  language: ProjectLanguage,
  report: (message: Text) => void,
  signal: AbortSignal,
  python: PythonChoice = {},
): Promise<string> {
  const inLanguage = (file: string): string => file.replace(/\.ts$/, exerciseLanguages[language].extension);
  const name = inLanguage(lab.exercise.solution);
  const code = await readDocument(dirname(labsFolder), documentPath(name));
  const starter = starterProject(join(labsFolder, inLanguage(lab.exercise.file)), labsFolder, 'en');
  const { exercise } = projectLayouts[language];
  const files = new Map(starter?.files).set(exercise, code);
  const build: Build = async ({ folder }) => {
    // Python installs its packages into the project, so it must do so before another window can see the folder.
    if (language === 'python') await prepareProgram(join(folder, exercise), report, signal, python);
    return exercise;
  };
  const file = await buildCached({ id: solutionBuildId(lab.id), name, files, kept: 3, build }, () => {}, signal);
  return prepareProgram(file, report, signal, python);
}
