/** Locates exercises in a workspace. */
import { existsSync, readdirSync } from 'node:fs';
import { join, parse } from 'node:path';
import { extensionOf, languages } from '../programming-languages.ts';

/**
 * The workspace folder for exercises and workspace labs. The name starts with a dot so that TypeScript ignores the
 * folder when compiling the user's project.
 * Source: https://github.com/microsoft/TypeScript/pull/9528
 */
export const folderName = '.distributed-lab';
/** The folder name from earlier versions. Workspaces that have this folder continue to use it. */
export const legacyFolderName = 'distributed-lab';

/** Returns the folder that contains a workspace's exercises and progress. */
export function exerciseFolder(workspace: string): string {
  const legacy = join(workspace, legacyFolderName);
  // If the legacy folder contains `.git`, it is a clone of the Distributed Lab repository rather than an exercise
  // folder.
  const isExercises = existsSync(legacy) && !existsSync(join(legacy, '.git'));
  return isExercises ? legacy : join(workspace, folderName);
}

/**
 * Returns the path of the learner's file for a lab, which may not exist yet. A file in another language, such as
 * `redis-lock.py`, takes precedence over TypeScript. Extensions are matched case-insensitively.
 * @param extension restricts the search to one language
 */
export function exerciseFile(workspace: string, lab: string, extension?: string): string {
  const folder = exerciseFolder(workspace);
  const names = namesIn(folder).filter((name) => parse(name).name === lab);
  const wanted = extension === undefined ? [...languages, '.ts'] : [extension];
  // If both `.py` and `.PY` exist, prefer the lowercase extension. Also try the standard file name, which matches
  // variants such as `Redis-Lock.py` on macOS and Windows.
  const found = wanted
    .flatMap((each) => {
      const listed = names.filter((name) => extensionOf(name) === each);
      return [...listed.sort().reverse(), `${lab}${each}`];
    })
    .find((name) => existsSync(join(folder, name)));
  return join(folder, found ?? `${lab}${extension ?? '.ts'}`);
}

function namesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    // Any problem with the folder is reported when the exercise is created.
    return [];
  }
}
