/** The layout of a Java, Python or Go exercise project. */
import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join, posix, sep } from 'node:path';
import { type ProjectLanguage, projectLanguages } from '../protocol/exercise-languages.ts';
import { HumanError } from '../text/errors.ts';
import { text } from '../text/text.ts';

/** Paths are relative to the project's folder and use '/' as the separator. */
interface Layout {
  /** The file that contains the task. */
  readonly exercise: string;
  /** The file that contains the connection and protocol code. */
  readonly support: string;
  /** The file that lists the dependencies. */
  readonly manifest: string;
  /** Matches the files that affect the program. */
  readonly inputs: RegExp;
}

export const javaSourceRoot = 'src/main/java/';
export const javaResourceRoot = 'src/main/resources/';

export const projectLayouts: Readonly<Record<ProjectLanguage, Layout>> = {
  java: {
    exercise: `${javaSourceRoot}exercise/Exercise.java`,
    support: `${javaSourceRoot}exercise/Lab.java`,
    manifest: 'pom.xml',
    inputs: /^(?:pom\.xml|src\/main\/java\/.+\.java|src\/main\/resources\/.+\.(?:properties|xml|ya?ml|json|lua|sql))$/,
  },
  python: {
    exercise: 'exercise.py',
    support: 'lab.py',
    manifest: 'requirements.txt',
    inputs: /^(?:requirements\.txt|.+\.py)$/,
  },
  go: {
    exercise: 'exercise.go',
    support: 'lab.go',
    manifest: 'go.mod',
    inputs: /^(?:go\.mod|go\.sum|.+(?<!_test)\.go|.+\.(?:lua|sql))$/,
  },
};

/** The virtual environment's folder in a Python project. */
export const environmentFolder = '.venv';

/** Returns the path of the interpreter in a Python project's virtual environment. */
export function environmentPython(project: string): string {
  return join(project, environmentFolder, process.platform === 'win32' ? 'Scripts/python.exe' : 'bin/python');
}

export interface Project {
  readonly language: ProjectLanguage;
  /** An absolute path. */
  readonly folder: string;
}

/** Returns the project that a learner's file belongs to, or undefined for a standalone file. */
export function projectOf(file: string): Project | undefined {
  for (const language of projectLanguages) {
    const { exercise, support, manifest } = projectLayouts[language];
    if (!file.replaceAll(sep, '/').endsWith(`/${exercise}`)) continue;
    const folder = file.slice(0, -exercise.length - 1);
    if ([manifest, support].every((path) => existsSync(join(folder, path)))) return { language, folder };
  }
  return undefined;
}

/** Matches hidden folders and the folders that hold build output or installed packages. */
const generatedFolder = /(?:^|\/)(?:\.[^/]*|__pycache__|node_modules)$|^(?:target|venv|vendor)$/;
const maxEntries = 2000;

/**
 * Lists the files that affect a project's program, as sorted paths relative to its folder.
 * @throws HumanError 'project-too-large'
 */
export async function projectInputs({ language, folder }: Project): Promise<string[]> {
  const inputs: string[] = [];
  const folders = [''];
  let entries = 0;
  for (const parent of folders) {
    for (const entry of await readdir(join(folder, parent), { withFileTypes: true })) {
      if (++entries > maxEntries) throw tooLarge(folder);
      const path = posix.join(parent, entry.name);
      if (entry.isDirectory()) folders.push(...(generatedFolder.test(path) ? [] : [path]));
      else if (!entry.name.startsWith('.') && projectLayouts[language].inputs.test(path)) inputs.push(path);
    }
  }
  return inputs.sort();
}

function tooLarge(folder: string): HumanError {
  return new HumanError(
    'project-too-large',
    text(`${folder} contains more than ${maxEntries} files.`, `${folder} 中的文件超过 ${maxEntries} 个。`),
    text('Move the files that the exercise does not need to another folder.', '请把练习用不到的文件移到其他文件夹。'),
  );
}
