import { realpath } from 'node:fs/promises';
import { isAbsolute, join, relative, sep } from 'node:path';
import { isAppRun } from '../../common/protocol/app/lab-info.ts';
import type { History } from '../../common/protocol/history.ts';
import { mapStrings } from '../../common/redaction/redactor.ts';
import { yieldingMap } from '../../course/sharing/yielding-map.ts';

/**
 * Returns a function that converts each `file` field in a value to the path under which the editor opens that file.
 * Programs report real paths, which differ on Windows and when the workspace is reached through a symbolic link.
 */
export async function editorPaths(root: string): Promise<<T>(value: T) => T> {
  const realRoot = await realpath(root).catch(() => root);
  if (realRoot === root && sep === '/') return (value) => value;
  return (value) =>
    mapStrings(value, (path, field) => {
      if (field !== 'file' || !isAbsolute(path)) return path;
      const inner = relative(realRoot, path);
      return inner.startsWith(`..${sep}`) || isAbsolute(inner) ? path : join(root, inner);
    });
}

/** Converts the source paths in a run of the user's service. A lab's history already has the editor's paths. */
export async function inEditorPaths(history: History, roots: readonly string[]): Promise<History> {
  let { events } = history;
  for (const root of isAppRun(history) ? roots : []) events = await yieldingMap(events, await editorPaths(root));
  return { ...history, events };
}
