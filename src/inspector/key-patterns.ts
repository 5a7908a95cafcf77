/** Classifies Redis keys and ZooKeeper paths by name, using the user's patterns and the words in the name. */
import type { KeyPatterns } from '../common/protocol/inspector/controls.ts';

const anyText = 0;
const anyCharacter = 1;
type Glob = readonly (string | typeof anyText | typeof anyCharacter)[];

function parseGlob(pattern: string): Glob {
  return [...pattern.matchAll(/\\(.)|./gsu)].map(
    ([part, escaped]) => escaped ?? (part === '*' ? anyText : part === '?' ? anyCharacter : part),
  );
}

/**
 * Matches a key against a glob, backtracking only to the most recent `*`. Regular expressions are avoided because a
 * user-supplied pattern could take exponential time to match.
 */
function matches(glob: Glob, key: string): boolean {
  let next = 0;
  let star = -1;
  let resume = 0;
  for (let at = 0; at < key.length; ) {
    const part = glob[next++];
    if (part === anyText) {
      star = next;
      resume = at;
    } else if (part === anyCharacter) at += (key.codePointAt(at) ?? 0) > 0xffff ? 2 : 1;
    else if (part !== undefined && key.startsWith(part, at)) at += part.length;
    else if (star < 0) return false;
    else {
      next = star;
      at = ++resume;
    }
  }
  while (glob[next] === anyText) next++;
  return next === glob.length;
}

const parsed = new WeakMap<readonly string[], Glob[]>();

function matchesAny(patterns: readonly string[], key: string): boolean {
  if (patterns.length === 0) return false;
  if (!parsed.has(patterns)) parsed.set(patterns, patterns.map(parseGlob));
  return parsed.get(patterns)?.some((glob) => matches(glob, key)) ?? false;
}

/** Classifies a key according to the user's patterns. Returns undefined if no pattern matches. */
export function overrideFor({ lockKeys, ignoreKeys }: KeyPatterns, key: string): 'declared' | 'ignored' | undefined {
  if (matchesAny(ignoreKeys, key)) return 'ignored';
  return matchesAny(lockKeys, key) ? 'declared' : undefined;
}

/** Splits a name into words so that `\b` matches each one: 'orderLock:42' becomes 'order lock'. */
export function wordsOf(name: string): string {
  return name
    .replace(/([a-z])(?=[A-Z])/g, '$1 ')
    .toLowerCase()
    .replace(/[^a-z]+/g, ' ')
    .trim();
}

const lockHint = /lock|mutex|semaphore|lease|leader|锁/i;
const lockWord =
  /(?<!b|c|un|sher|war|dead)(locks?|lockkey)\b|\b(job|db|sync)lock\b|mutex|semaphore|\b(lease|leader)\b(?! board)/;

export function hasLockWord(name: string): boolean {
  return lockHint.test(name) && (name.includes('锁') || lockWord.test(wordsOf(name)));
}

/** Returns whether the name suggests an exclusive job, such as a cron task or a migration. */
export function hasJobWord(name: string): boolean {
  return /\b(jobs?|tasks?|cron|scheduler?|migrations?|running|processing|busy|guard|master)\b/.test(wordsOf(name));
}
