/** Classifies the commands in a history, independently of any lab. */
import type { Completion, HistoryEvent } from './history.ts';
import type { SqlDialect } from './sql-literals.ts';
import { dialectOf, statementsOf } from './sql-statements.ts';

const preparing: ReadonlySet<string> = new Set(
  ['subscribe', 'psubscribe', 'ssubscribe', 'script', 'function', 'client', 'time', 'ping'].map(
    (name) => `redis.${name}`,
  ),
);

/**
 * Returns whether a command only sets up a later request, for example by subscribing to a notification channel. A
 * client that has sent only setup commands is not yet queued for a lock.
 * @param operation An operation name such as 'redis.subscribe'.
 */
export function isPreparation(operation: string): boolean {
  return preparing.has(operation);
}

/** Returns whether an operation, such as 'postgres.query', is a SQL statement. */
export const isStatement = (operation: string): boolean => operation.endsWith('.query');

/** Returns a SQL statement's standard command name, such as 'UPDATE', 'COMMIT PREPARED' or 'XA COMMIT'. */
export function verbOf(statement: string, dialect?: SqlDialect): string {
  return statementsOf(statement, dialect)[0]?.verb ?? '';
}

/**
 * Returns whether a transaction is open after a statement runs. A string with several statements is assumed to end the
 * transaction.
 */
export function leavesTransactionOpen(statement: string, wasOpen: boolean): boolean {
  const [first, ...others] = statementsOf(statement);
  if (others.length > 0) return false;
  if (!first || /^rollback\s+(\w+\s+)?to\b/i.test(first.shape)) return wasOpen;
  return !/COMMIT|ROLLBACK|PREPARE/.test(first.verb) && (wasOpen || /BEGIN|START/.test(first.verb));
}

const reading = /^(redis\.(get|exists|p?ttl|hget|hgetall|hexists|time)|zookeeper\.(get|exists|children))$/;

/**
 * Classifies a command's effect on shared state. A command is treated as a write unless it is known to be read-only.
 * Even a SELECT can acquire locks or call a function that modifies data.
 * @param words The command's text.
 */
export function effectOf(operation: string, words: string): 'none' | 'reads' | 'writes' {
  if (!isStatement(operation)) return reading.test(operation) ? 'reads' : 'writes';
  const [first, ...others] = statementsOf(words, dialectOf(operation));
  // The missing part of a truncated statement could do anything.
  if (!first || others.length > 0 || words.includes('…')) return 'writes';
  if (first.verb === 'BEGIN' && !/\b(snapshot|atomic)\b/i.test(first.shape)) return 'none';
  return first.verb === 'SELECT' && !/[(…]|\b(for|into|lock)\b/i.test(first.shape) ? 'reads' : 'writes';
}

/** Returns whether a command calls a script by hash, and therefore depends on the server's script cache. */
export function isCallByHash(operation: string): boolean {
  return operation === 'redis.evalsha';
}

/** Returns whether the server rejected a command because its script was not cached. */
export function isUnknownScript(event: HistoryEvent): event is Completion {
  return (event.type === 'fail' || event.type === 'info') && event.error?.includes('NOSCRIPT') === true;
}

/** Returns whether a command acts on znodes, which can belong to a session. */
export const isZnodeCommand = (operation: string): boolean => operation.startsWith('zookeeper.');
