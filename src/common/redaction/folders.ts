/** Replaces folder paths in any separator style, letter case and encoding, including file URLs. */
import { encodedPattern, replaceTruncated, spellingsOf } from './encodings.ts';

export interface Folder {
  readonly path: string;
  /** Replacement for the path. With '.', paths inside the folder become relative. */
  readonly label: string;
}

/**
 * Matches a path separator, including the doubled backslashes used in JSON. A single backslash before a quote is an
 * escape character rather than a separator.
 */
const separator = String.raw`(?:\\?/|\\{4}|\\{2}|\\(?!")|%2f|%5c)`;
const urlOrLongPathPrefix = String.raw`(?:file:(?:\\?/){0,3}|\\{2,4}\?\\{1,2})?`;

function patternOf(segments: readonly string[]): RegExp {
  // macOS may return folder names in decomposed Unicode form (NFD).
  const names = segments.map(
    (name) => `(?:${[...new Set([name, name.normalize('NFC'), name.normalize('NFD')])].map(encodedPattern).join('|')})`,
  );
  // Git Bash writes C: as /c, and WSL as /mnt/c.
  if (/^[a-z]:$/i.test(segments[0] ?? '')) names[0] = `(?:/?${names[0]}|(?:/mnt)?/${segments[0]?.[0]})`;
  // Match a top-level folder only at the start of a path. For example, /app must not match in /locks/app, and /root
  // must not match in mysql://root@host.
  const boundary = segments.length === 2 ? String.raw`(?:(?<![\w~]|:/)|(?<=\\[nrt]|\[\d{1,2}m))` : '';
  return new RegExp(
    `${boundary}${urlOrLongPathPrefix}${names.join(separator)}(?:(${separator})|(?![\\w-]|\\.\\w))`,
    'gi',
  );
}

function replacerOf({ path, label }: Folder): (text: string) => string {
  const segments = path.replace(/[\\/]+$/, '').split(/[\\/]+/);
  if (segments.length < 2) return (text) => text;
  const pattern = patternOf(segments);
  const spellings = [...new Set([path, segments.join('/')].flatMap(spellingsOf))];
  // A truncated path is recognized only if it includes at least the first character of the folder's name.
  const minLength = Math.max(5, segments.slice(0, -1).join('/').length + 2);
  return (text) => {
    const short = text.replace(pattern, (_, slash = '') => (label === '.' && slash ? '' : label + slash));
    if (!short.includes('…')) return short;
    return spellings.reduce((rest, spelling) => replaceTruncated(rest, spelling, minLength, label), short);
  };
}

/**
 * Returns a function that replaces folder paths with their labels. The innermost folder takes precedence, and a file
 * system root is ignored.
 */
export function folderShortener(folders: readonly Folder[]): (text: string) => string {
  const replacers = folders.toSorted((a, b) => b.path.length - a.path.length).map(replacerOf);
  return (text) => (/[\\/%]/.test(text) ? replacers.reduce((rest, replace) => replace(rest), text) : text);
}
