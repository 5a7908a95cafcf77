/**
 * Converts a driver error into a message that explains the cause and the next step. The original error is discarded
 * because it can contain the password.
 */

import { hostAndPort } from '../../common/inspector/server-url.ts';
import type { InspectedKind } from '../../common/protocol/inspector/records.ts';
import { redactOutput, registerPassword } from '../../common/redaction/process-secrets.ts';
import { protocolOf, serverKindInfo } from '../../common/servers/server-kinds.ts';
import { errorMessage, HumanError } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { statementLimitMs } from '../../servers/core/statement-guard.ts';
import type { SecureEndpoint } from '../../servers/core/tls-socket.ts';
import { aclCommand } from '../../servers/redis/sampler-commands.ts';
import { bypassPooler, capacityExplanations, capacitySignatures, type Explanation } from './capacity-errors.ts';

export const passwordVariables: Partial<Record<InspectedKind, string>> = {
  redis: 'REDISCLI_AUTH',
  postgres: 'PGPASSWORD',
  mysql: 'MYSQL_PWD',
  mariadb: 'MYSQL_PWD',
};

/**
 * Patterns for classifying errors, in priority order. Each pattern is tested against a string that starts with the
 * error's code (or name) and ends with its message.
 */
const signatures = {
  ...capacitySignatures,
  unknownHost: /^(ENOTFOUND|EAI_AGAIN)/,
  refused: /^(ECONNREFUSED|EHOSTUNREACH|ENETUNREACH|EADDRNOTAVAIL)/,
  unknownDatabase: /^(3D000|08P01 no such database|ER_BAD_DB_ERROR)|DB index is out of range|SELECT is not allowed/,
  privilege: /^(42501|ER_\w+ACCESS_DENIED_ERROR)|NOPERM/,
  clientCertificate: /alert (certificate|bad certificate|unknown ca|handshake failure)|valid client certificate/,
  hostRule: /pg_hba\.conf|^ER_HOST_NOT_PRIVILEGED|DENIED Redis/,
  tlsRequired: /insecure transport/,
  login:
    /^(28P01|08P01 \w+ authentication failed|28000|ER_ACCESS_DENIED|NO_AUTH|AUTH_FAILED)|WRONGPASS|NOAUTH|invalid password|password must be|Unknown code: -124/,
  wrongHostName: /ERR_TLS_CERT_ALTNAME_INVALID|does not match certificate/,
  untrusted: /self.signed|unable to (verify|get .*issuer)|certificate (has expired|is not yet valid|signature)/i,
  tlsUnavailable: /does not support (SSL|secure)|wrong version number|packet length too long/,
  slow: /^(57014|ER_QUERY_TIMEOUT|StillRunningError)|max_statement_time|execution time limit/,
  silent: /^(TimeoutError|ETIMEDOUT)|time(d )?out/,
  closed: /^(ECONNRESET|EPIPE|57P0[12])|CONNECTION_LOS|connection.* (closed|terminated|error)|isn't writeable/i,
} as const;
/** 'stalled' is silence from a server that has accepted the connection. */
export type Failure = keyof typeof signatures | 'stalled' | 'other';

export function failureOf(error: unknown): Failure {
  if (error instanceof HumanError) return 'other';
  const { code, name, message, wasAccepted } = error as NodeJS.ErrnoException & { wasAccepted?: boolean };
  const summary = `${typeof code === 'string' ? code : name} ${message}`;
  const failure = (Object.keys(signatures) as (keyof typeof signatures)[]).find((one) => signatures[one].test(summary));
  return failure === 'silent' && wasAccepted ? 'stalled' : (failure ?? 'other');
}

function passwordStep(kind: InspectedKind, { tls, password }: SecureEndpoint): Text {
  if (protocolOf(kind) === 'mariadb' && password && !tls) {
    return text(
      'Check both. The server gives the same error when it requires TLS, so also try sslmode=verify-full.',
      '请核对用户名和密码。服务器要求 TLS 时也会返回同样的错误，可尝试 sslmode=verify-full。',
    );
  }
  const variable = passwordVariables[kind];
  return variable
    ? text(
        `Check the user name, and provide the password in the URL (percent-encoded) or in ${variable}.`,
        `请核对用户名，并在 URL（需百分号编码）或环境变量 ${variable} 中提供密码。`,
      )
    : text(
        'Use zookeeper://user:password@host with a digest user that has READ permission. SASL is not supported.',
        '请使用 zookeeper://user:password@host，其中的 digest 用户需有 READ 权限。不支持 SASL。',
      );
}

function privilegeStep(kind: InspectedKind, { user, database = 'postgres' }: SecureEndpoint, detail: string): Text {
  if (protocolOf(kind) === 'mariadb') {
    return text(
      'Remove the database from the URL. The Inspector needs no privilege on it.',
      '请从 URL 中去掉数据库名。检查器不需要该数据库的权限。',
    );
  }
  const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
  const [, type, object] = /for (view|table|function) (\w+)/.exec(detail) ?? [];
  const onObject = type === 'function' ? `EXECUTE ON FUNCTION ${object}` : `SELECT ON ${object}`;
  const privilege = object ? onObject : `CONNECT ON DATABASE ${quoted(database)}`;
  const grant = kind === 'redis' ? aclCommand(user) : `GRANT ${privilege} TO ${user ? quoted(user) : '<user>'};`;
  return text(`Ask an administrator to run: ${grant}`, `请让管理员执行：${grant}`);
}

export function explain(
  kind: InspectedKind,
  endpoint: SecureEndpoint,
  error: unknown,
  failure: Failure = failureOf(error),
  name: string = serverKindInfo[kind].name,
): HumanError {
  if (error instanceof HumanError) return error;
  const { host, password, database = 'postgres' } = endpoint;
  const en = `${name} at ${hostAndPort(endpoint)}`;
  const zh = `${name}（${hostAndPort(endpoint)}）`;
  // Redis includes arguments in its "unknown command" error. Remove them, because the arguments to AUTH contain the
  // password.
  const message = errorMessage(error).replace(/, with args.*/s, '');
  registerPassword(password);
  const detail = redactOutput(message)
    .replace(/\p{Cc}+/gu, ' ')
    .slice(0, 200)
    .replace(/[. ]+$/, '');
  const checkServer = text(
    `Check that ${name} is running at this host and port, and that no firewall blocks it.`,
    `请确认 ${name} 正在该主机和端口上运行，且未被防火墙拦截。`,
  );
  const tlsOn = kind === 'redis' ? 'rediss://' : 'sslmode=verify-full';
  const explanations: Record<Failure, Explanation> = {
    ...capacityExplanations(kind, text(en, zh), hostAndPort(endpoint), detail),
    unknownHost: [
      'unreachable',
      text(`The host name ${host} could not be resolved.`, `无法解析主机名 ${host}。`),
      text('Check its spelling and your DNS or VPN connection.', '请检查拼写以及 DNS 或 VPN 连接。'),
    ],
    refused: ['unreachable', text(`${en} is not accepting connections.`, `无法连接到 ${zh}。`), checkServer],
    silent: ['unreachable', text(`${en} did not respond in time.`, `${zh}响应超时。`), checkServer],
    stalled: [
      'unreachable',
      text(`${en} accepted the connection, but did not respond in time.`, `${zh}接受了连接，但响应超时。`),
      kind === 'postgres'
        ? bypassPooler
        : text(
            'Check whether the server is overloaded or paused, and whether a connection pooler has run out of connections.',
            '请检查服务器是否过载或已暂停，以及连接池代理的连接是否已耗尽。',
          ),
    ],
    slow: [
      'sample-timeout',
      text(
        `${en} did not finish a sample within ${statementLimitMs / 1000} s, so its current locks are unknown.`,
        `${zh}未能在 ${statementLimitMs / 1000} 秒内完成采样，当前的锁状态未知。`,
      ),
      text(
        'Check whether the server is overloaded or a system table is locked, then try again.',
        '请检查服务器是否过载、系统表是否被锁住，然后重试。',
      ),
    ],
    closed: ['unreachable', text(`${en} closed the connection.`, `${zh}关闭了连接。`), checkServer],
    login: [
      'access-denied',
      password
        ? text(`${en} rejected the user name or password.`, `${zh}拒绝了该用户名或密码。`)
        : text(`${en} requires a valid user and password.`, `${zh}需要有效的用户名和密码。`),
      passwordStep(kind, endpoint),
    ],
    hostRule: [
      'host-denied',
      text(`${en} does not allow this connection: ${detail}.`, `${zh}不允许此连接：${detail}。`),
      endpoint.tls || kind !== 'postgres'
        ? text(
            'Ask an administrator to allow this user to connect from your address.',
            '请让管理员允许该用户从你的地址连接。',
          )
        : text(
            `The server may require TLS: use ${tlsOn} in the URL. Otherwise ask an administrator to allow your address in pg_hba.conf.`,
            `服务器可能要求 TLS，请在 URL 中使用 ${tlsOn}；否则请让管理员在 pg_hba.conf 中放行你的地址。`,
          ),
    ],
    privilege: [
      'missing-privilege',
      text(`The account lacks a privilege on ${en}: ${detail}.`, `该账号在 ${zh}上权限不足：${detail}。`),
      privilegeStep(kind, endpoint, detail),
    ],
    unknownDatabase: [
      'unknown-database',
      text(`${en} has no database "${database}".`, `${zh}上没有数据库“${database}”。`),
      text('Specify an existing database at the end of the URL.', '请在 URL 末尾指定一个已存在的数据库。'),
    ],
    tlsRequired: [
      'tls-mismatch',
      text(`${en} requires TLS.`, `${zh}要求使用 TLS。`),
      text(`Use ${tlsOn} in the URL.`, `请在 URL 中使用 ${tlsOn}。`),
    ],
    tlsUnavailable: [
      'tls-mismatch',
      text(`${en} did not accept a TLS handshake.`, `${zh}未接受 TLS 握手。`),
      text(
        "Use the server's TLS port, with sslrootcert=/path/to/ca.pem for a private CA. On a trusted network, add sslmode=disable to the URL to log in without encryption.",
        '请改用服务器的 TLS 端口；私有 CA 用 sslrootcert=/path/to/ca.pem 指定。在可信网络中，也可在 URL 中加上 sslmode=disable，以不加密的方式登录。',
      ),
    ],
    untrusted: [
      'untrusted-certificate',
      text(`The certificate of ${en} is not trusted: ${detail}.`, `${zh}的证书不受信任：${detail}。`),
      text(
        'Check that it is still valid, and specify its CA in the URL with sslrootcert=/path/to/ca.pem. On a trusted network, sslmode=require skips the verification.',
        '请确认证书仍在有效期内，并在 URL 中用 sslrootcert=/path/to/ca.pem 指定签发它的 CA。在可信网络中，也可用 sslmode=require 跳过验证。',
      ),
    ],
    wrongHostName: [
      'untrusted-certificate',
      text(`The certificate of ${en} was issued for another host.`, `${zh}的证书与主机名不匹配。`),
      text(
        'Use the host name in the certificate, or sslmode=verify-ca if you connect through a tunnel.',
        '请使用证书中的主机名；通过隧道连接时可使用 sslmode=verify-ca。',
      ),
    ],
    clientCertificate: [
      'client-certificate',
      text(
        `${en} ended the TLS connection, probably because it requires a client certificate that it trusts.`,
        `${zh}中断了 TLS 连接，很可能是需要受信任的客户端证书。`,
      ),
      text(
        'Specify a certificate in the URL with sslcert=/path/to/cert.pem&sslkey=/path/to/key.pem.',
        '请在 URL 中用 sslcert=/path/to/cert.pem&sslkey=/path/to/key.pem 指定证书。',
      ),
    ],
    other: [
      'server-error',
      text(`${en} could not be read: ${detail}.`, `无法读取 ${zh}：${detail}。`),
      text(
        `Check that this port belongs to ${name}, and see the server's log.`,
        `请确认该端口属于 ${name}，并查看服务器日志。`,
      ),
    ],
  };
  return new HumanError(...explanations[failure]);
}
