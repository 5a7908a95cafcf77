/**
 * Programs report source paths with forward slashes, and some resolve symbolic links. The editor treats each spelling
 * as a different file, so paths are converted where they enter the extension. Other code can compare them exactly.
 */
import { realpathSync } from 'node:fs';
import { isAbsolute, join, relative, sep } from 'node:path';
import type { History } from '../../common/protocol/history.ts';
import { mapFiles } from '../../common/redaction/source-paths.ts';
import { exerciseFolder } from '../../common/workspace/exercise-paths.ts';
import { yieldingMap } from '../../course/sharing/yielding-map.ts';

/**
 * Returns a function that converts each source path in a value to the path under which the editor opens that file.
 * @param roots the editor's paths for the workspace folders
 */
export function editorPaths(roots: readonly string[]): <T>(value: T) => T {
  const known = new Map<string, string>();
  return (value) =>
    mapFiles(value, (file) => {
      const converted = known.get(file) ?? editorPath(file, roots);
      known.set(file, converted);
      return converted;
    });
}

export async function inEditorPaths(history: History, roots: readonly string[]): Promise<History> {
  return { ...history, events: await yieldingMap(history.events, editorPaths(roots)) };
}

export function editorPath(file: string, roots: readonly string[]): string {
  if (!isAbsolute(file)) return file;
  // The exercise folder can be a link of its own.
  const folders = [...roots, ...roots.map(exerciseFolder)];
  for (const spell of [(folder: string): string => folder, realPath]) {
    for (const folder of folders) {
      const inner = relative(spell(folder), file);
      if (!inner.startsWith(`..${sep}`) && !isAbsolute(inner)) return join(folder, inner);
    }
  }
  return file;
}

function realPath(folder: string): string {
  try {
    return realpathSync.native(folder);
  } catch {
    return folder;
  }
}
