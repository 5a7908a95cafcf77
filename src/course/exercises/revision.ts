/** Computes the revision of an exercise: its file name and a digest of its code. */
import { createHash } from 'node:crypto';
import { stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';
import { readUserFile } from '../../common/platform/files/size-limits.ts';
import { decodeSource } from '../../common/platform/files/text-encoding.ts';
import { projectInputs, projectOf } from '../../common/workspace/exercise-projects.ts';
import { isModule, isReadable } from '../../common/workspace/programming-languages.ts';

export interface Revision {
  readonly id: string;
  /** The absolute paths of the files that the digest covers. */
  readonly files: ReadonlySet<string>;
}

const relativeImport = /\b(?:from|import|require)[\s(]{0,40}['"](\.{1,2}\/[^'"\n]{1,260})['"]/g;
const maxFiles = 100;

/**
 * Covers the file, the rest of its project and, for TypeScript, the files that it imports by a relative path. Line
 * endings, the encoding and the folder's location are ignored, so a checkout on another machine has the same revision.
 * @param unsaved returns a file's text in the editor, if it has unsaved changes
 */
export async function readRevision(file: string, unsaved?: (path: string) => string | undefined): Promise<Revision> {
  const hash = createHash('sha256');
  const project = projectOf(file);
  // The run reports a project that cannot be read.
  const inputs = project
    ? (await projectInputs(project).catch(() => [])).map((path) => join(project.folder, path))
    : [];
  const files = new Set([file, ...inputs]);
  for (const path of files) {
    // A missing file counts as empty. The run reports the problem.
    const code = unsaved?.(path) ?? (await contentOf(path, project !== undefined).catch(() => ''));
    hash.update(`${code.replace(/\r\n?/g, '\n')}\0`);
    if (!isModule(path)) continue;
    for (const [, name = ''] of code.matchAll(relativeImport)) {
      if (files.size < maxFiles) files.add(resolve(dirname(path), name));
    }
  }
  return { id: `${basename(file)}@${hash.digest('hex').slice(0, 12)}`, files };
}

/** Returns a file's text. A binary, such as a JAR, is represented by its size and modification time. */
async function contentOf(path: string, isInProject: boolean): Promise<string> {
  const stats = await stat(path);
  const isText = stats.isFile() && (isInProject || isReadable(path) || path.endsWith('.json'));
  return isText ? decodeSource(await readUserFile(path)) : `${stats.size} ${stats.mtimeMs}`;
}
