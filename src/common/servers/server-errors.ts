/** The error responses that the `reject` fault can inject, and the commands that can get each of them. */

import { type Text, text } from '../text/text.ts';
import { redisErrors, redisQueueAfter } from './redis-error-rules.ts';
import type { ServerKind } from './server-kinds.ts';
import { mariaDbErrors, newSession, postgresErrors, sessionAfter } from './sql-error-rules.ts';

interface ServerError {
  /** The protocol that carries the error. */
  readonly server: ServerKind;
  /** The meaning of the error, without its code. */
  readonly label: Text;
  /** Set if the server closes the connection after it sends the error. */
  readonly fatal?: true;
  /** Set if the error reports a conflict with another transaction, after which programs usually retry their own. */
  readonly conflict?: true;
}

const entries = {
  '57P01': { server: 'postgres', label: text('connection terminated', '连接被终止'), fatal: true },
  '40001': { server: 'postgres', label: text('serialization failure', '序列化失败'), conflict: true },
  '40P01': { server: 'postgres', label: text('deadlock detected', '检测到死锁'), conflict: true },
  '57014': { server: 'postgres', label: text('statement canceled', '语句被取消') },
  READONLY: { server: 'redis', label: text('read-only replica', '只读副本') },
  OOM: { server: 'redis', label: text('out of memory', '内存不足') },
  LOADING: { server: 'redis', label: text('loading data', '正在加载数据') },
  '1927': { server: 'mariadb', label: text('connection killed', '连接被终止'), fatal: true },
  '1053': { server: 'mariadb', label: text('server shutdown', '服务器正在关闭'), fatal: true },
  '1317': { server: 'mariadb', label: text('query interrupted', '查询被中断') },
  '1213': { server: 'mariadb', label: text('deadlock found', '检测到死锁'), conflict: true },
  '1205': { server: 'mariadb', label: text('lock wait timeout', '锁等待超时') },
} as const satisfies Readonly<Record<string, ServerError>>;

/** A Postgres SQLSTATE, a Redis error prefix or a MySQL or MariaDB error number. */
export type ServerErrorCode = keyof typeof entries;
export const serverErrors: Readonly<Record<ServerErrorCode, ServerError>> = entries;
export const serverErrorCodes = Object.keys(entries) as ServerErrorCode[];

/**
 * Returns the first of a command's errors that is a conflict, the first that ends the session, and the first other one.
 * @param isDurable Whether the command has a lasting effect. If not, the end of its session is like a lost reply.
 */
export function distinctErrors(possible: readonly ServerErrorCode[], isDurable: boolean): ServerErrorCode[] {
  const groups = Map.groupBy(possible, (code) => (serverErrors[code].fatal ? 'fatal' : serverErrors[code].conflict));
  if (!isDurable) groups.delete('fatal');
  return [...groups.values()].flatMap((codes) => codes.slice(0, 1));
}

/** The options of the `reject` fault. */
export interface Rejection {
  readonly error: ServerErrorCode;
  /** The name of the command to reject, such as 'SET' or 'COMMIT PREPARED'. By default, any command matches. */
  readonly command?: string;
  /** The number of commands to reject before the fault ends. The default is 1. */
  readonly times?: number | undefined;
}

/** Returns an error's code and meaning, such as '40P01 (deadlock detected)'. */
export function serverErrorName(code: ServerErrorCode): Text {
  const { label } = serverErrors[code];
  return text(`${code} (${label.en})`, `${code}（${label['zh-cn']}）`);
}

function sqlErrorCode(error: Error): ServerErrorCode | undefined {
  const { code, errno } = error as { code?: unknown; errno?: unknown };
  return serverErrorCodes.find((one) => entries[one].server !== 'redis' && (one === code || one === String(errno)));
}

/** Returns whether a driver's error means that the server ended the session. The command may still have run. */
export function endsSession(error: Error): boolean {
  const code = sqlErrorCode(error);
  return code !== undefined && serverErrors[code].fatal === true;
}

/** Returns the text to record for a failed command. Unlike Redis, SQL servers omit the code from their messages. */
export function recordedError(error: Error): string {
  const code = sqlErrorCode(error);
  return code ? `${error.message} (${code})` : error.message;
}

/** Returns the code in a command's recorded error, if it is one of {@link serverErrors}. */
export function serverErrorIn(recorded = ''): ServerErrorCode | undefined {
  const [prefix] = recorded.replace(/^EXECABORT [^:]*: /, '').split(' ', 1);
  return serverErrorCodes.find((code) => code === prefix || recorded.endsWith(` (${code})`));
}

/** A command's `invoke` event. The history schema imports this module, so its types are not available here. */
interface Command {
  readonly operation: string;
  readonly value?: unknown;
}

const firstArgument = ({ value }: Command): string => (Array.isArray(value) ? String(value[0] ?? '') : '');
const nameOf = ({ operation }: Command): string => operation.slice(operation.indexOf('.') + 1).toLowerCase();

/**
 * Returns the errors that a real server can return for a command, starting with the most likely to reveal a bug.
 * @param earlier The same operation's earlier commands to that server, in order.
 */
export function possibleErrors(command: Command, earlier: readonly Command[]): readonly ServerErrorCode[] {
  const { operation } = command;
  const argument = firstArgument(command);
  if (operation === 'mariadb.query') return mariaDbErrors(argument);
  if (operation === 'postgres.query')
    return postgresErrors(argument, earlier.map(firstArgument).reduce(sessionAfter, newSession));
  if (!operation.startsWith('redis.')) return [];
  return redisErrors(nameOf(command), argument, earlier.map(nameOf).reduce(redisQueueAfter, undefined));
}
