/** The error responses that the `reject` fault can inject, and the commands that can get each of them. */
import type { Invoke, Unrecorded } from './history.ts';
import { redisErrors, redisQueueAfter } from './redis-error-rules.ts';
import type { ServerErrorCode } from './server-error-codes.ts';
import { mariaDbErrors, newSession, postgresErrors, sessionAfter } from './sql-error-rules.ts';

export { type Rejection, type ServerErrorCode, serverErrorIn, serverErrors } from './server-error-codes.ts';

const firstArgument = ({ value }: Unrecorded<Invoke>): string => (Array.isArray(value) ? String(value[0] ?? '') : '');
const nameOf = ({ operation }: Unrecorded<Invoke>): string => operation.slice(operation.indexOf('.') + 1).toLowerCase();

/**
 * Returns the errors that a real server can return for a command, starting with the most likely to reveal a bug.
 * @param earlier The same operation's earlier commands to that server, in order.
 */
export function possibleErrors(
  command: Unrecorded<Invoke>,
  earlier: readonly Unrecorded<Invoke>[],
): readonly ServerErrorCode[] {
  const { operation } = command;
  const argument = firstArgument(command);
  if (operation === 'mariadb.query') return mariaDbErrors(argument);
  if (operation === 'postgres.query')
    return postgresErrors(argument, earlier.map(firstArgument).reduce(sessionAfter, newSession));
  if (!operation.startsWith('redis.')) return [];
  return redisErrors(nameOf(command), argument, earlier.map(nameOf).reduce(redisQueueAfter, undefined));
}
