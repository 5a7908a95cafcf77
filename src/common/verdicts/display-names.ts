/** The names that verdicts give to commands and servers. */
import type { Invoke } from '../protocol/history.ts';
import { serverName } from '../servers/server-kinds.ts';
import { analyzeCommand } from '../sql/analyze.ts';

/** Returns a command's display name, such as DEL for 'redis.del'. Names of client operations are unchanged. */
export function commandName(operation: string): string {
  return operation.includes('.') ? operation.slice(operation.lastIndexOf('.') + 1).toUpperCase() : operation;
}

/** Returns a command's display name or, for a SQL statement, its command name, such as 'COMMIT PREPARED'. */
export function commandPhrase(command: Pick<Invoke, 'operation' | 'value'>): string {
  return analyzeCommand(command).verb || commandName(command.operation);
}

/**
 * Returns the English display name for a database or broker, such as 'Redis', 'the broker' or 'the orders database'.
 */
export function formatStore(id: string): string {
  if (serverName(id) !== id) return serverName(id);
  return id === 'broker' ? 'the broker' : `the ${id} database`;
}
