/** Computes a digest of source code that changes only if a recorded run could change. */

import { createHash } from 'node:crypto';
import { dirname, join } from 'node:path';

type Read = (file: string) => string;

interface Source {
  /** The code without comments, formatting, display text, challenges, or the lab's position and starter. */
  readonly code: string;
  /** The digest of `code`, without the paths and order of its imports. */
  readonly digest: string;
}

const string = /'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`(?:\\.|[^`\\])*`/.source;
const comments = new RegExp(`(${string})|//.*|/\\*[\\s\\S]*?\\*/`, 'g');
/** Matches bilingual display text. */
const texts = new RegExp(`\\btext\\(\\s*(?:${string}),\\s*(?:${string}),?\\s*\\)`, 'g');
const metadata = /^ {2}(?:position: \d+|starter: '[\w-]+'),$/gm;
const challenges = /^(?:import .* from '\.\/challenges\.ts';| {2}challenges\b.*,)$/gm;
const relativeImports = /\b(import|export) (type )?([^;']*)from '(\.[^']+)'; ?/g;

const sources = new Map<string, Source>();
const hash = (value: unknown): string => createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);

/** Returns a digest of `entries` and their imports. Moving an imported file does not change it. */
export function sourceDigest(entries: readonly string[], read: Read): string {
  const files = entries.map((entry) => [...withImports(entry, read)]);
  return hash([...new Set(files.flat())].map((file) => sourceOf(file, read).digest).sort());
}

/**
 * Returns `file` and its transitive imports from src/labs, src/course/workloads and src/patterns. Checkers and fault search
 * definitions are excluded, because they do not affect a run.
 */
function withImports(file: string, read: Read, found = new Set<string>()): ReadonlySet<string> {
  found.add(file);
  for (const [, , isType, , path = ''] of sourceOf(file, read).code.matchAll(relativeImports)) {
    const next = join(dirname(file), path);
    const isOwned = !isType && /[/\\]src[/\\](labs|patterns|course[/\\]workloads)[/\\]/.test(next);
    if (isOwned && !found.has(next) && !/\/(check-result|lab-search)\.ts'/.test(sourceOf(next, read).code))
      withImports(next, read, found);
  }
  return found;
}

function sourceOf(file: string, read: Read): Source {
  const known = sources.get(file);
  if (known) return known;
  const code = read(file)
    .replace(comments, '$1')
    .replace(texts, 'text()')
    .replace(metadata, '')
    .replace(challenges, '')
    .replace(/\s+/g, ' ');
  // The formatter sorts imports by path, so a move also reorders them.
  const names = [...code.matchAll(relativeImports)]
    .flatMap(([, , isType, list = '']) => (isType ? [] : list.split(/[{},]/)))
    .map((name) => name.trim())
    .filter((name) => name && !name.startsWith('type '));
  const source = { code, digest: hash([names.sort(), code.replace(relativeImports, '').trim()]) };
  sources.set(file, source);
  return source;
}
