/**
 * Converts source paths between their stored and in-memory forms. History files store paths relative to `~`. In memory,
 * the paths are absolute so that the source files can be opened.
 */
import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { posix, sep } from 'node:path';
import type { HistoryEvent, SourceLine } from '../protocol/history.ts';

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

function mapFiles(event: HistoryEvent, change: (file: string) => string): HistoryEvent {
  const mapped = <T extends { line?: SourceLine | undefined }>(item: T): T =>
    item.line ? { ...item, line: { ...item.line, file: change(item.line.file) } } : item;
  if (event.type === 'verdict' && event.places) return mapped({ ...event, places: event.places.map(mapped) });
  return 'line' in event ? mapped(event) : event;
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
