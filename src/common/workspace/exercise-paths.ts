/** Locates exercises in a workspace. */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, parse, relative, sep } from 'node:path';
import { readUserFileSync } from '../platform/files/size-limits.ts';
import { decodeSource } from '../platform/files/text-encoding.ts';
import {
  exerciseLanguages,
  isExerciseLanguage,
  type ProjectLanguage,
  projectLanguages,
} from '../protocol/exercise-languages.ts';
import { projectLayouts } from './exercise-projects.ts';
import { extensionOf, languages } from './programming-languages.ts';

/**
 * The workspace folder for exercises and workspace labs. The name starts with a dot so that TypeScript ignores the
 * folder when compiling the user's project.
 * Source: https://github.com/microsoft/TypeScript/pull/9528
 */
export const folderName = '.distributed-lab';

/** Returns the folder that contains a workspace's exercises and progress. */
export function exerciseFolder(workspace: string): string {
  return join(workspace, folderName);
}

/** Returns the folder of a lab's exercise project, which may not exist. */
export function projectFolder(workspace: string, lab: string, language: ProjectLanguage): string {
  return join(exerciseFolder(workspace), language, lab);
}

/** Returns the path of the file that records the language chosen for a lab. It contains a language ID, such as 'java'. */
export function languageFile(workspace: string, lab: string): string {
  return join(exerciseFolder(workspace), 'languages', `${lab}.txt`);
}

/**
 * Returns the path of the learner's file for a lab, which may not exist yet. If there are several files, the recorded
 * language decides. Without a record, other languages take precedence over TypeScript. A single file takes precedence
 * over a project.
 * @param extension restricts the search to one language
 */
export function exerciseFile(workspace: string, lab: string, extension?: string): string {
  const folder = exerciseFolder(workspace);
  const names = namesIn(folder).filter((name) => parse(name).name === lab);
  const wanted = extension === undefined ? [...recordedExtension(workspace, lab), ...languages, '.ts'] : [extension];
  // Extensions are matched case-insensitively. If both `.py` and `.PY` exist, prefer the lowercase extension. Also try
  // the standard file name, which matches variants such as `Redis-Lock.py` on macOS and Windows.
  const found = wanted
    .flatMap((each) => {
      const listed = names.filter((name) => extensionOf(name) === each);
      const standalone = [...listed.sort().reverse(), `${lab}${each}`].map((name) => join(folder, name));
      return [...standalone, ...projectFile(workspace, lab, each)];
    })
    .find((path) => existsSync(path));
  return found ?? join(folder, `${lab}${extension ?? '.ts'}`);
}

/** Returns the path of the learner's file in a project, or an empty list if the language has no projects. */
function projectFile(workspace: string, lab: string, extension: string): string[] {
  return projectLanguages
    .filter((language) => exerciseLanguages[language].extension === extension)
    .map((language) => join(projectFolder(workspace, lab, language), projectLayouts[language].exercise));
}

/** Returns the ID of the lab that a path in the exercise folder would belong to. The lab may not exist. */
export function labOfPath(workspace: string, path: string): string | undefined {
  const [first, second] = relative(exerciseFolder(workspace), path).split(sep);
  return first === '..' ? undefined : parse(second ?? first ?? '').name;
}

function recordedExtension(workspace: string, lab: string): string[] {
  const file = languageFile(workspace, lab);
  try {
    const id = statSync(file).isFile() && decodeSource(readUserFileSync(file)).trim().toLowerCase();
    return isExerciseLanguage(id) ? [exerciseLanguages[id].extension] : [];
  } catch {
    // Most labs have no record.
    return [];
  }
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    // Any problem with the folder is reported when the exercise is created.
    return [];
  }
}
