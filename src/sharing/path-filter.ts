/** Removes local folder names from inspection events, wherever they occur. */
import { win32 } from 'node:path';
import type { HistoryEvent } from '../protocol/history.ts';

/** Matches a folder and its trailing separator, in either separator style and letter case. */
function folderPattern(folder: string): RegExp | undefined {
  const segments = folder.replace(/[\\/]+$/, '').split(/[\\/]+/);
  if (segments.length < 2) return undefined;
  const path = segments.map((name) => name.replace(/[.*+?^${}()|[\]]/g, '\\$&')).join('(?:/|\\\\{1,2})');
  // A top-level folder such as /app must not match the end of the ZooKeeper path /locks/app.
  const boundary = segments.length === 2 ? '(?<!\\w)' : '';
  return new RegExp(`${boundary}${path}(?:([\\\\/])|(?![\\w-]))`, 'gi');
}

/** Paths in `folders` become relative, `home` becomes `~`, and other source files keep only their name. */
export function pathFilter(folders: readonly string[], home: string): (event: HistoryEvent) => HistoryEvent {
  const patterns = folders.toSorted((a, b) => b.length - a.length).flatMap((folder) => folderPattern(folder) ?? []);
  const homePattern = folderPattern(home);

  function inText(value: string): string {
    const relative = patterns.reduce((rest, folder) => rest.replace(folder, (_, slash) => (slash ? '' : '.')), value);
    return homePattern ? relative.replace(homePattern, '~$1') : relative;
  }

  function inValue(value: unknown, field?: string): unknown {
    if (typeof value === 'string') {
      const short = inText(value);
      return field === 'file' && (short.startsWith('~') || win32.isAbsolute(short)) ? win32.basename(short) : short;
    }
    if (Array.isArray(value)) return value.map((item) => inValue(item));
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [inText(name), inValue(item, name)]));
  }

  return (event) => {
    if (event.type !== 'state') return inValue(event) as HistoryEvent;
    return {
      ...event,
      key: event.key.replace(/(?<=\/).*/s, inText),
      owner: event.owner && inText(event.owner),
      value: event.value && JSON.stringify(inValue(JSON.parse(event.value))),
    };
  };
}
