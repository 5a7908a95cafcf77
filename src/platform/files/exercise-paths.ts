/** Where an exercise lies in a workspace. */
import { existsSync, readdirSync } from 'node:fs';
import { join, parse } from 'node:path';
import { extensionOf, languages } from '../programming-languages.ts';

/**
 * Name of the folder in the workspace, which labs of the workspace are in, too. Compilers leave hidden folders out.
 * Source: https://github.com/microsoft/TypeScript/pull/9528
 */
export const folderName = '.distributed-lab';
/** Where it was before. Who has exercises there goes on there. */
export const legacyFolderName = 'distributed-lab';

/** The folder of exercises and progress of a workspace. */
export function exerciseFolder(workspace: string): string {
  const earlier = join(workspace, legacyFolderName);
  // One with a history of its own is a checkout of Distributed Lab.
  const isExercises = existsSync(earlier) && !existsSync(join(earlier, '.git'));
  return isExercises ? earlier : join(workspace, folderName);
}

/**
 * The learner's file for a lab, which may not exist yet. A file in another language, such as `redis-lock.py`, takes precedence
 * over TypeScript. The extension of an existing file may be in any case.
 * @param extension restricts the search to one language
 */
export function exerciseFile(workspace: string, lab: string, extension?: string): string {
  const folder = exerciseFolder(workspace);
  const names = namesIn(folder).filter((name) => parse(name).name === lab);
  const wanted = extension === undefined ? [...languages, '.ts'] : [extension];
  // Lower case wins if both spellings exist. On macOS and Windows, the standard name also finds `Redis-Lock.py`.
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
    // Creating the exercise reports what is wrong with the folder.
    return [];
  }
}
