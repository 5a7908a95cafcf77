/** Explains a failed setup with the error that a server returned, which a service often hides or shortens. */
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { protocolOf, serverName } from '../../../common/servers/server-kinds.ts';
import { type Text, text } from '../../../common/text/text.ts';
import type { Endpoint } from '../../../servers/core/admin.ts';
import type { DecodedReply } from '../../../servers/instrumentation/wire/decoder.ts';
import { problemOf as mariaDbProblem } from '../../../servers/mariadb/script-session.ts';
import { tableInOtherCase } from '../../../servers/mariadb/table-case.ts';
import { problemOf as postgresProblem } from '../../../servers/postgres/script-session.ts';

export interface Rejection {
  readonly connection: { readonly kind: SandboxKind | 'http'; readonly database?: string | undefined };
  readonly error: NonNullable<DecodedReply['error']>;
}

/** Drivers handle these errors themselves, or they only follow from an earlier error. */
const secondary = /^(?:312|25P02|skipped|EXECABORT|NOSCRIPT|BUSYGROUP)$/;

/** ZooKeeper's errors are ordinary replies, and a call's response is shown elsewhere. */
export function rejectionOf(connection: Rejection['connection'], reply: DecodedReply | undefined): Rejection[] {
  const isRelevant = connection.kind !== 'http' && connection.kind !== 'zookeeper';
  return isRelevant && reply?.error && !secondary.test(reply.error.code) ? [{ connection, error: reply.error }] : [];
}

/** Returns the cause and the next step if a table is missing only because of the case of its name. */
export async function tableCaseAdvice(server: Endpoint | undefined, message: string): Promise<Text | undefined> {
  const table = server && (await tableInOtherCase(server, message));
  if (!table) return undefined;
  return text(
    `The table ${table} differs only in case, and this server's table names are case-sensitive. To ignore case, as on Windows and macOS, add "lowerCaseTableNames": true to the service file.`,
    `表 ${table} 与它只有大小写不同，而该服务器的表名区分大小写。如需像在 Windows 和 macOS 上一样忽略大小写，请在服务文件中添加 "lowerCaseTableNames": true。`,
  );
}

const diagnoses = new WeakMap<Rejection['error'], Text | undefined>();

/** Asks the server about a missing table before the service receives the error and can change the schema. */
export async function diagnoseMissingTable(server: Endpoint | undefined, error: Rejection['error']): Promise<void> {
  diagnoses.set(error, await tableCaseAdvice(server, error.message));
}

function adviceFor(kind: SandboxKind, code: string): Text {
  const own = (part: string): string => `\${${kind}.${part}}`;
  if (code === 'NOAUTH')
    return text(
      `Pass ${own('password')} or ${own('url')} in "env". If the service cannot be given a password, add "redisPassword": false to the service file.`,
      `请在 "env" 中传入 ${own('password')} 或 ${own('url')}。如果服务无法配置密码，请在服务文件中添加 "redisPassword": false。`,
    );
  if (/^(?:WRONGPASS|28...|104[45]|1698|403)$/.test(code))
    return text(
      `The service does not use the sandbox's account. Pass ${own('url')} or ${own('password')} in "env", under the name that the service reads.`,
      `服务没有使用沙箱的账号。请在 "env" 中用服务读取的变量名传入 ${own('url')} 或 ${own('password')}。`,
    );
  if (code === 'FRAME_MAX')
    return text(
      'RabbitMQ 4.1 and later refuse frames below 8192 bytes. Append ?frameMax=8192 to the URL in "env", or use amqplib 0.10.7 or later.',
      'RabbitMQ 4.1 及以上版本拒绝小于 8192 字节的帧。请在 "env" 中的 URL 后追加 ?frameMax=8192，或使用 amqplib 0.10.7 及以上版本。',
    );
  if (kind === 'rabbitmq')
    return text(
      `Use the virtual host ${own('vhost')}. The sandbox has no plugins, and no exchanges or queues until the service or a "prepare" step declares them.`,
      `请使用虚拟主机 ${own('vhost')}。沙箱没有启用插件；交换机和队列要由服务或 "prepare" 中的步骤声明。`,
    );
  const problem = protocolOf(kind) === 'mariadb' ? mariaDbProblem(Number(code)) : postgresProblem(code);
  if (problem === 'database')
    return text(
      `Create that database in "prepare", or pass ${own('database')} in "env".`,
      `请在 "prepare" 中创建该数据库，或在 "env" 中传入 ${own('database')}。`,
    );
  if (problem === 'missing')
    return text(
      'The schema does not match the code. Update the schema in "prepare", or add the missing migration.',
      '表结构与代码不一致。请更新 "prepare" 中的表结构，或补上缺少的迁移。',
    );
  return problem === 'exists' || problem === 'data' || code === 'WRONGTYPE'
    ? text("Check the request's values, the seed data and the schema.", '请检查请求中的值、初始数据和表结构。')
    : text(
        'Correct the command, or check that the sandbox has the server that it was written for.',
        '请修正该命令，或确认沙箱中的服务器正是它所需要的。',
      );
}

/** Returns the server's whole error, followed by the next step. */
export function explainRejection({ connection, error }: Rejection): Text {
  const { code, message, detail } = error;
  const kind = connection.kind as SandboxKind;
  const [server, advice] = [serverName(kind), diagnoses.get(error) ?? adviceFor(kind, code)];
  const whole = `${kind === 'redis' ? '' : `${code} `}${message}${detail ? ` (${detail})` : ''}`.replace(/\.$/, '');
  return text(
    `${server} returned an error: ${whole}. ${advice.en}`,
    `${server} 返回了错误：${whole}。${advice['zh-cn']}`,
  );
}

/** The errors that one process has received. */
export class ServerErrors {
  /** The latest login that a server refused, unless the process has recovered from it. */
  login: Rejection | undefined;
  /** The last error during the `before` steps of the latest run. */
  inSetup: Rejection | undefined;
  #latest: (Rejection & { readonly at: number }) | undefined;

  note(connection: Rejection['connection'], reply: DecodedReply | undefined): void {
    for (const rejection of rejectionOf(connection, reply)) this.#latest = { ...rejection, at: performance.now() };
    if (!this.login || !reply || reply.error) return;
    // A Redis driver may probe before it logs in, and a service may create its database after a failed login.
    const { kind, database } = this.login.connection;
    const isSame = kind !== 'redis' && kind === connection.kind && database === connection.database;
    if (isSame || connection === this.login.connection) this.login = undefined;
  }

  /** Returns the refused login, or else the last error after a `performance.now()`. */
  since(time: number): Rejection | undefined {
    return this.login ?? (this.#latest && this.#latest.at >= time ? this.#latest : undefined);
  }
}
