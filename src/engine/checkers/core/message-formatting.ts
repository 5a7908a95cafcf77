/** Formatting helpers for verdicts in both languages. */
import type { Invoke } from '../../../common/protocol/history.ts';
import { serverName } from '../../../common/servers/server-kinds.ts';
import { analyzeCommand } from '../../../common/sql/analyze.ts';
import { type Text, text } from '../../../common/text/text.ts';

/** Returns a command's display name, such as DEL for 'redis.del'. Names of client operations are unchanged. */
export function commandName(operation: string): string {
  return operation.includes('.') ? operation.slice(operation.lastIndexOf('.') + 1).toUpperCase() : operation;
}

/** Returns a command's display name or, for a SQL statement, its command name, such as 'COMMIT PREPARED'. */
export function commandPhrase(command: Pick<Invoke, 'operation' | 'value'>): string {
  return analyzeCommand(command).verb || commandName(command.operation);
}

/** Formats names as a list, such as 'orders, inventory and accounts'. */
export function formatList(names: readonly string[]): Text {
  const [last = '', ...others] = names.toReversed();
  if (others.length === 0) return text(last, last);
  const before = others.toReversed();
  return text(`${before.join(', ')} and ${last}`, `${before.join('、')} 和 ${last}`);
}

/**
 * Returns the English display name for a database or broker, such as 'Redis', 'the broker' or 'the orders database'.
 */
export function formatStore(id: string): string {
  if (serverName(id) !== id) return serverName(id);
  return id === 'broker' ? 'the broker' : `the ${id} database`;
}

/** Adds an article to a process that is named after its role, such as 'coordinator'. 'A' and 'payments-1' get none. */
export function formatProcess(name: string, article: 'the' | 'The' = 'the'): string {
  return /^[a-z]{2,}$/.test(name) ? `${article} ${name}` : name;
}

/** Formats database IDs in English, such as 'the orders database' or 'the orders and accounts databases'. */
export function formatDatabases(ids: readonly string[]): string {
  return `the ${formatList(ids).en} ${ids.length === 1 ? 'database' : 'databases'}`;
}

/** Formats a number of occurrences in English, such as 'once', 'twice' or '3 times'. */
export function formatTimes(count: number): string {
  if (count === 1) return 'once';
  return count === 2 ? 'twice' : `${count} times`;
}
