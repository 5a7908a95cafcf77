/** Infers a znode's purpose from its path. */
import { hasJobWord, hasLockWord, wordsOf } from '../key-patterns.ts';

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';
export const leafOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/**
 * Guesses from a node's name whether it is sequential, because samples do not include the creation mode. Unlike most
 * numeric IDs, sequence numbers are padded with zeros.
 */
export const looksSequential = (path: string): boolean =>
  /(0|lock-\d|__\d)\d{9}$/.test(path) && !/(^|\D)[1-9]\d{10,}$/.test(path);

/** Matches the read-lock nodes of Curator, kazoo and the ZooKeeper recipe, and Curator's semaphore leases. */
export const isShared = (path: string): boolean => /(__READ__|__rlock__|\bread-|\blease-)\d{10}$/.test(path);

const registryWord =
  /\b(services?|registry|discovery|instances?|providers?|consumers?|brokers?|members?|workers|servers|nodes|endpoints?|dubbo|party|barriers?|live|online)\b/;

export function classifyPath(path: string): 'lock' | 'neutral' | 'registration' {
  if (/(lock[-_]*|__READ__|__WRIT__|latch-)\d{10}$|\/(locks?|mutex|leader)(\/|$)|[-_.]lock$/.test(path)) return 'lock';
  if (registryWord.test(wordsOf(parentOf(path))) || /:\d{2,5}$|__party__/.test(path)) return 'registration';
  return hasLockWord(path) || hasJobWord(path) || /\belection\b|\/(read|write)-\d{10}$/.test(path) ? 'lock' : 'neutral';
}
