/** Classifies the commands in a history, independently of any lab. */

import { hasTrait } from '../commands/traits.ts';
import type { Completion, HistoryEvent } from '../protocol/history.ts';
import { analyze, dialectOf, isStatement } from '../sql/analyze.ts';
import { endsTransaction } from '../sql/predicates.ts';
import { isPureRead } from '../sql/roles.ts';

/**
 * Returns whether a command only sets up a later request, for example by subscribing to a notification channel. A
 * client that has sent only setup commands is not yet queued for a lock.
 * @param operation An operation name such as 'redis.subscribe'.
 */
export function isPreparation(operation: string): boolean {
  // Saved schedules have a move for each command that the client spelled in uppercase.
  return hasTrait(operation, 'prepares') && operation === operation.toLowerCase();
}

/**
 * Returns whether a transaction is open after a statement runs. A string with several statements is assumed to end the
 * transaction.
 */
export function leavesTransactionOpen(statement: string, wasOpen: boolean, operation = 'postgres.query'): boolean {
  const sql = analyze(statement, dialectOf(operation));
  return sql.statements.length <= 1 && !endsTransaction(sql) && (wasOpen || sql.step === 'begin');
}

/**
 * Classifies a command's effect on shared state. A command is treated as a write unless it is known to be read-only.
 * Receiving a message also counts as a write, because it starts work that a fault can interrupt.
 * @param words The command's text.
 */
export function effectOf(operation: string, words: string): 'none' | 'reads' | 'writes' {
  if (!isStatement(operation))
    return hasTrait(operation, 'readonly') && !hasTrait(operation, 'delivers') ? 'reads' : 'writes';
  const sql = analyze(words, dialectOf(operation));
  // The missing part of a truncated statement could do anything.
  if (sql.statements.length !== 1 || words.includes('…')) return 'writes';
  if (sql.verb === 'BEGIN' && !sql.words.includes('SNAPSHOT')) return 'none';
  return isPureRead(sql) ? 'reads' : 'writes';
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

/** Returns whether a command waits on the server until there is data. */
export function isBlockingCommand(operation: string, args: readonly unknown[]): boolean {
  if (!hasTrait(operation, 'blocks')) return false;
  return !hasTrait(operation, 'delivers') || args.some((word) => /^block$/i.test(String(word)));
}

/** Returns whether the command's client reconnects by itself, instead of opening a connection when it needs one. */
export const reconnectsEagerly = (operation: string): boolean => /^(redis|zookeeper)\./.test(operation);
