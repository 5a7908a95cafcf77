/** What a command of the history means, where that is the same for every lab. */
import type { Completion, HistoryEvent } from './history.ts';

const preparing: ReadonlySet<string> = new Set(
  ['subscribe', 'psubscribe', 'ssubscribe', 'script', 'function', 'client', 'time', 'ping'].map(
    (name) => `redis.${name}`,
  ),
);

/**
 * Whether a command only prepares what is to be asked for, as a subscription to the channel on which an answer may come:
 * whoever has sent nothing else stands in no queue yet.
 * @param operation 'redis.subscribe'
 */
export function isPreparation(operation: string): boolean {
  return preparing.has(operation);
}

/** Whether a command is SQL. @param operation 'postgres.query' */
export const isStatement = (operation: string): boolean => operation.endsWith('.query');

const verb = /^\s*((?:commit|rollback)\s+prepared|prepare\s+transaction|xa\s+[a-z]+|[a-z]+)/i;

/** What a statement of SQL does, as people call it: 'UPDATE', 'COMMIT PREPARED', 'XA COMMIT'. */
export function verbOf(statement: string): string {
  return (verb.exec(statement)?.[1] ?? '').toUpperCase().replace(/\s+/g, ' ');
}

/** Whether a transaction is open after a statement. Of several in one it is not known, and taken for ended. */
export function leavesTransactionOpen(statement: string, wasOpen: boolean): boolean {
  const does = verbOf(statement);
  if (/;\s*\S/.test(statement) || /COMMIT|ROLLBACK|PREPARE|^END/.test(does)) return false;
  return wasOpen || /BEGIN|START/.test(does);
}

const reading = /^(redis\.(get|exists|p?ttl|hget|hgetall|hexists|time)|zookeeper\.(get|exists|children))$/;

/**
 * What a command does to what others see. In doubt it writes: a SELECT may lock, or call a function that does.
 * @param words what is sent, in a line
 */
export function effectOf(operation: string, words: string): 'none' | 'reads' | 'writes' {
  if (!isStatement(operation)) return reading.test(operation) ? 'reads' : 'writes';
  if (/^\s*begin\s*$/i.test(words)) return 'none';
  return verbOf(words) === 'SELECT' && !/[(;…]|\b(for|into|lock)\b/i.test(words) ? 'reads' : 'writes';
}

/** Whether a command calls a script by its hash, and so counts on the server to know it. */
export function isCallByHash(operation: string): boolean {
  return operation === 'redis.evalsha';
}

/** Whether a server has refused a command since it does not know the script. */
export function isUnknownScript(event: HistoryEvent): event is Completion {
  return (event.type === 'fail' || event.type === 'info') && event.error?.includes('NOSCRIPT') === true;
}
