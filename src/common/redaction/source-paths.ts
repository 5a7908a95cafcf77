/**
 * Converts source paths between their stored and in-memory forms. History files store paths relative to `~`. In memory,
 * the paths are absolute so that the source files can be opened.
 */
import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { posix, sep } from 'node:path';
import type { HistoryEvent } from '../protocol/history.ts';

/** A prefix of stored paths, and the folder that it stands for. Both end with a slash. */
type Home = readonly [stored: string, absolute: string];

function withSlashes(path: string): string {
  return path.replaceAll(sep, '/');
}

/**
 * Returns separate prefixes for the home folder and its real path. The two must remain distinct, because editors treat
 * a symbolic link and its target as different files.
 */
function homes(): Home[] {
  const found: Home[] = [];
  try {
    found.push(['~/', posix.join(withSlashes(homedir()), '/')]);
    found.push(['~/./', posix.join(withSlashes(realpathSync.native(homedir())), '/')]);
  } catch {
    // A container's user may have no home folder.
  }
  return found;
}

function isInside(file: string, folder: string): boolean {
  // VS Code writes drive letters in lower case.
  return sep === '/' ? file.startsWith(folder) : withSlashes(file).toLowerCase().startsWith(folder.toLowerCase());
}

/** Changes the path of every source line, stack frame and covered file. `value` and `rows` are application data. */
export function mapFiles<T>(item: T, change: (file: string) => string): T {
  if (typeof item !== 'object' || item === null) return item;
  const isSource = ('line' in item && typeof item.line === 'number') || 'unexecuted' in item;
  if (isSource && 'file' in item && typeof item.file === 'string') return { ...item, file: change(item.file) };
  let copy: T | undefined;
  for (const field in item) {
    const mapped = field === 'value' || field === 'rows' ? item[field] : mapFiles(item[field], change);
    if (mapped === item[field]) continue;
    copy ??= (Array.isArray(item) ? [...item] : { ...item }) as T;
    copy[field] = mapped;
  }
  return copy ?? item;
}

export class SourcePaths {
  readonly #homes = homes();

  /** Converts an event's paths to their stored form. */
  shorten(event: HistoryEvent): HistoryEvent {
    return mapFiles(event, (file) => {
      const home = this.#homes.find(([, absolute]) => absolute !== '/' && isInside(file, absolute));
      return home ? home[0] + withSlashes(file.slice(home[1].length)) : file;
    });
  }

  /** Reverses {@link shorten}. Absolute paths, which appear in older histories, are left unchanged. */
  resolve(event: HistoryEvent): HistoryEvent {
    return mapFiles(event, (file) => {
      const home = this.#homes.findLast(([stored]) => file.startsWith(stored));
      return home ? posix.join(home[1], withSlashes(file.slice(home[0].length))) : file;
    });
  }
}
