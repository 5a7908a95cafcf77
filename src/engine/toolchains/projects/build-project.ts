/** Builds an exercise project. */
import { join } from 'node:path';
import type { Text } from '../../../common/text/text.ts';
import { type Project, projectInputs } from '../../../common/workspace/exercise-projects.ts';
import type { PythonChoice } from '../find-python.ts';
import { readSourceFile } from '../source-files.ts';
import { buildGoProject } from './go-project.ts';
import { buildJavaProject } from './java-project.ts';
import { preparePythonProject } from './python-project.ts';

const projectBuilders = { go: buildGoProject, java: buildJavaProject, python: preparePythonProject };

/**
 * Installs a project's dependencies, compiles its code and returns the program to run.
 * @throws CompileError, or another HumanError if a tool is missing or fails.
 */
export async function buildProject(
  project: Project,
  report: (message: Text) => void,
  signal: AbortSignal,
  python: PythonChoice,
): Promise<string> {
  const { folder, language } = project;
  const files = new Map<string, Buffer>();
  for (const path of await projectInputs(project)) files.set(path, await readSourceFile(join(folder, path)));
  return projectBuilders[language]({ folder, files, report, signal, python });
}
