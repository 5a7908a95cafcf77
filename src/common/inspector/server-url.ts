/**
 * Parses server URLs for attach mode. Error messages never include the URL, because a malformed URL could contain the
 * password anywhere.
 */

import type { InspectedKind } from '../protocol/inspector/records.ts';
import { HumanError } from '../text/errors.ts';
import { type Text, text } from '../text/text.ts';

/** TLS modes, with the same meanings as libpq's `sslmode` for every kind of server. */
export type TlsMode = 'disable' | 'prefer' | 'require' | 'verify-ca' | 'verify-full';

export interface Host {
  readonly host: string;
  readonly port: number;
}

export interface ServerUrl {
  readonly kind: InspectedKind;
  /** Only ZooKeeper URLs can have more than one host. */
  readonly hosts: readonly Host[];
  /** The hosts and ports, for display. */
  readonly address: string;
  readonly user?: string;
  readonly password?: string;
  /** The database name, Redis database number or ZooKeeper chroot ('/app'). */
  readonly database?: string;
  readonly allowPublicKeyRetrieval?: boolean;
  /** For a Sentinel: the only primary to inspect, and the primaries' account if they have their own. */
  readonly primary?: Readonly<Record<'name' | 'user' | 'password', string | undefined>>;
  /** `ca`, `cert` and `key` are paths of PEM files. */
  readonly tls: { readonly mode: TlsMode; readonly ca?: string; readonly cert?: string; readonly key?: string };
  /** Whether the URL has an `sslmode`. */
  readonly hasTlsMode: boolean;
}

const maxLength = 8192;
export const defaultPorts: Record<InspectedKind, number> = {
  redis: 6379,
  zookeeper: 2181,
  postgres: 5432,
  mysql: 3306,
  mariadb: 3306,
};

const schemes = new Map<string, readonly [InspectedKind, TlsMode]>([
  ['redis', ['redis', 'disable']],
  ['rediss', ['redis', 'verify-full']],
  ['postgres', ['postgres', 'prefer']],
  ['postgresql', ['postgres', 'prefer']],
  ['mysql', ['mariadb', 'prefer']],
  ['mariadb', ['mariadb', 'prefer']],
  ['zookeeper', ['zookeeper', 'disable']],
  ['zk', ['zookeeper', 'disable']],
]);

/** The names that libpq, JDBC drivers and other clients use for each TLS mode, in {@link normalized} form. */
const modeSpellings: Record<TlsMode, readonly string[]> = {
  disable: ['disable', 'disabled', 'false', '0'],
  prefer: ['prefer', 'preferred', 'allow'],
  require: ['require', 'required', 'trust', 'noverify'],
  'verify-ca': ['verifyca'],
  'verify-full': ['verifyfull', 'verifyidentity', 'true', '1'],
};
const parameterSpellings = {
  user: ['user', 'username'],
  password: ['password'],
  database: ['dbname', 'db'],
  primaryName: ['primaryname', 'mastername', 'sentinelmasterid'],
  primaryUser: ['primaryuser'],
  primaryPassword: ['primarypassword'],
  keyRetrieval: ['allowpublickeyretrieval'],
  host: ['host'],
  port: ['port'],
  mode: ['sslmode', 'ssl', 'usessl', 'tls'],
  ca: ['sslrootcert', 'sslca', 'sslcacerts', 'cacert', 'serversslcert'],
  cert: ['sslcert', 'sslcertfile'],
  key: ['sslkey', 'sslkeyfile'],
} as const;
const knownParameters: readonly string[] = Object.values(parameterSpellings).flat();
type Options = Partial<Record<keyof typeof parameterSpellings, string>>;

const examples = 'redis://host:6379, postgresql://user@host:5432/db, mysql://user@host:3306, zookeeper://host:2181';
const followExample = text(`Use one of these forms: ${examples}`, `请使用以下格式之一：${examples}`);

function badUrl(cause: Text, next: Text = followExample): HumanError {
  return new HumanError('bad-url', cause, next);
}

function badEncoding(): HumanError {
  return badUrl(
    text('The server URL contains a special character that is not encoded.', '服务器 URL 中有未编码的特殊字符。'),
    text(
      'Percent-encode the user name and password: %25 for %, %2F for /, %3F for ? and %40 for @.',
      '请对用户名和密码做百分号编码：% 写作 %25，/ 写作 %2F，? 写作 %3F，@ 写作 %40。',
    ),
  );
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    throw badEncoding();
  }
}

function normalized(word: string): string {
  return word.toLowerCase().replace(/[-_]/g, '');
}

function splitAt(whole: string, separator: string): [string, string] {
  const at = whole.indexOf(separator);
  return at < 0 ? [whole, ''] : [whole.slice(0, at), whole.slice(at + 1)];
}

function nameOf(parameter: string): string {
  return normalized(splitAt(parameter, '=')[0]);
}

/** The parts of a URL, still encoded. */
interface Parts {
  readonly scheme: string;
  readonly user: string;
  readonly password: string;
  readonly hosts: string;
  readonly path: string;
  readonly parameters: readonly string[];
}

/** Splits a URL into its parts. The standard URL class accepts neither `jdbc:` prefixes nor lists of hosts. */
function partsOf(url: string): Parts {
  if (url.length > maxLength) {
    throw badUrl(
      text(`The server URL is longer than ${maxLength} characters.`, `服务器 URL 超过 ${maxLength} 个字符。`),
    );
  }
  if (/\p{Cc}/u.test(url.trim())) throw badEncoding();
  const match = /^((?:jdbc:)?[a-z][a-z\d+]*):\/\/([^/?]*)([^?]*)\??(.*)$/is.exec(url.trim());
  if (!match) throw badUrl(text('The server URL does not begin with a scheme.', '服务器 URL 缺少协议前缀。'));
  const [, scheme = '', authority = '', path = '', query = ''] = match;
  const parameters = query.split('&').filter(Boolean);
  const unknown = parameters.filter((parameter) => !knownParameters.includes(nameOf(parameter)));
  // An unexpected @ indicates that the password contains an unescaped / or ?, which split the URL in the wrong place.
  if ([path, ...unknown].some((part) => part.includes('@')) || /[;&]\s*password=/i.test(path)) throw badEncoding();
  const at = authority.lastIndexOf('@');
  const userInfo = authority.slice(0, Math.max(at, 0));
  // If a Redis URL's credentials contain no colon, treat them as a password, as redis-cli does. The exception is the
  // user name 'default'.
  const passwordOnly = /^redis/i.test(scheme) && !userInfo.includes(':') && userInfo !== 'default';
  const [user, password] = passwordOnly ? ['', userInfo] : splitAt(userInfo, ':');
  return { scheme, user, password, hosts: authority.slice(at + 1), path, parameters };
}

/**
 * Parses the query parameters. Unknown parameters are ignored, because they may be meant for other drivers. However,
 * unknown TLS parameters are rejected, so that a typo cannot disable certificate verification.
 */
function optionsOf(parameters: readonly string[]): Options {
  const values = new Map(parameters.map((parameter) => [nameOf(parameter), splitAt(parameter, '=')[1]]));
  if ([...values.keys()].some((name) => /^(ssl|tls)/.test(name) && !knownParameters.includes(name))) {
    throw badUrl(
      text('The server URL has an unsupported TLS parameter.', '服务器 URL 含有不支持的 TLS 参数。'),
      text('Use sslmode, sslrootcert, sslcert and sslkey.', '请使用 sslmode、sslrootcert、sslcert 和 sslkey。'),
    );
  }
  return Object.fromEntries(
    Object.entries(parameterSpellings).flatMap(([option, spellings]) => {
      const value = spellings.map((name) => values.get(name)).find((found) => found !== undefined);
      return value === undefined ? [] : [[option, decoded(value)]];
    }),
  );
}

/** @throws HumanError 'bad-url' */
export function hostOf(written: string, defaultPort: string): Host {
  const [, ipv6, name, digits] = /^(?:\[([\da-f:.]+)\]|([\p{L}\d_.-]+))(?::(\d+))?$/iu.exec(written) ?? [];
  const host = ipv6 ?? name;
  const port = Number(digits ?? defaultPort);
  if (host && Number.isInteger(port) && port >= 1 && port <= 65_535) return { host, port };
  throw badUrl(
    text('The server URL has no valid host and port.', '服务器 URL 中的主机或端口无效。'),
    text(
      'Write host:port, or [::1]:port for IPv6, with a port from 1 to 65535. Unix sockets are not supported.',
      '请写成 host:port（IPv6 写成 [::1]:port），端口范围为 1 到 65535。不支持 Unix 套接字。',
    ),
  );
}

function tlsOf({ mode: written, ca, cert, key }: Options, byScheme: TlsMode): ServerUrl['tls'] {
  const modes = Object.keys(modeSpellings) as TlsMode[];
  const implied = ca || cert ? 'verify-full' : byScheme;
  const mode = written === undefined ? implied : modes.find((one) => modeSpellings[one].includes(normalized(written)));
  if (!mode) {
    throw badUrl(
      text('The server URL has an unknown sslmode.', '服务器 URL 中的 sslmode 无效。'),
      text(`Use one of: ${modes.join(', ')}.`, `可选值：${modes.join('、')}。`),
    );
  }
  if (!cert !== !key) {
    throw badUrl(
      text('A client certificate needs both sslcert and sslkey.', '客户端证书需要同时指定 sslcert 和 sslkey。'),
      text('Add the missing parameter to the URL.', '请在 URL 中补上缺少的参数。'),
    );
  }
  const identity = cert && key ? { cert, key } : {};
  if (!ca || mode === 'disable') return { mode, ...identity };
  if (ca === 'system') return { mode: 'verify-full', ...identity };
  return { mode: mode === 'verify-full' ? mode : 'verify-ca', ca, ...identity };
}

function databaseOf(kind: InspectedKind, name: string): string {
  if (/\p{Cc}/u.test(name)) throw badEncoding();
  if (kind === 'redis' && !/^\d{0,9}$/.test(name)) {
    throw badUrl(
      text('The Redis database in the URL is not a number.', 'URL 中的 Redis 数据库编号不是数字。'),
      text('Use a URL such as redis://host:6379/0.', '请使用 redis://host:6379/0 这样的 URL。'),
    );
  }
  if (kind !== 'zookeeper' || name === '') return name;
  if (name.split('/').every((segment) => !['', '.', '..'].includes(segment))) return `/${name}`;
  throw badUrl(
    text('The ZooKeeper chroot in the URL is not a valid path.', 'URL 中的 ZooKeeper chroot 不是有效路径。'),
    text('Use a URL such as zookeeper://host:2181/app.', '请使用 zookeeper://host:2181/app 这样的 URL。'),
  );
}

export const isLoopback = ({ host }: Host): boolean => /^(localhost|127(\.\d+){3}|::1|0\.0\.0\.0)$/i.test(host);

export function hostAndPort({ host, port }: Host): string {
  return `${host.includes(':') ? `[${host}]` : host}:${port}`;
}

/** @throws HumanError 'bad-url' if the URL is invalid. */
export function parseServerUrl(url: string): ServerUrl {
  const parts = partsOf(url);
  // SQLAlchemy adds the driver to the scheme: postgresql+psycopg.
  const scheme = schemes.get(parts.scheme.toLowerCase().replace(/^jdbc:|(?<=sql|mariadb)\+.*/g, ''));
  if (!scheme) throw badUrl(text('The server URL has an unsupported scheme.', '不支持该服务器 URL 的协议。'));
  const [kind, tlsMode] = scheme;
  const options = optionsOf(parts.parameters);
  const port = options.port ?? String(defaultPorts[kind]);
  const hosts = (parts.hosts || options.host || '').split(',').map((host) => hostOf(host, port));
  if (hosts.length > 1 && kind !== 'zookeeper') {
    throw badUrl(
      text('Only a ZooKeeper URL can list several hosts.', '只有 ZooKeeper URL 可以包含多个主机。'),
      text('Provide a separate URL for each server.', '请为每台服务器分别提供一个 URL。'),
    );
  }
  const user = decoded(parts.user) || options.user;
  const password = decoded(parts.password) || options.password;
  if (/\p{Cc}/u.test(user ?? '')) throw badEncoding();
  const database = databaseOf(kind, decoded(parts.path.replace(/^\/|\/$/g, '')) || options.database || '');
  const primary = { name: options.primaryName, user: options.primaryUser, password: options.primaryPassword };
  return {
    kind,
    hosts,
    address: hosts.map(hostAndPort).join(','),
    ...(user ? { user } : {}),
    ...(password ? { password } : {}),
    ...(database ? { database } : {}),
    ...(Object.values(primary).some(Boolean) ? { primary } : {}),
    ...(options.keyRetrieval?.toLowerCase() === 'true' ? { allowPublicKeyRetrieval: true } : {}),
    tls: tlsOf(options, tlsMode === 'prefer' && !hosts.every(isLoopback) ? 'verify-full' : tlsMode),
    hasTlsMode: options.mode !== undefined,
  };
}

/**
 * Replaces the password, wherever it appears in the URL.
 * @throws HumanError 'bad-url' if the URL is invalid.
 */
export function withPassword(url: string, password: string): string {
  const { kind } = parseServerUrl(url);
  const { scheme, user, hosts, path, parameters } = partsOf(url);
  // Without the colon, a Redis user name would be read as a password.
  const needsColon = password !== '' || (kind === 'redis' && user !== '' && user !== 'default');
  const userInfo = needsColon ? `${user}:${encodeURIComponent(password)}` : user;
  const query = parameters.filter((parameter) => !/pass|pwd|secret|token/.test(nameOf(parameter))).join('&');
  return `${scheme}://${userInfo && `${userInfo}@`}${hosts}${path}${query && `?${query}`}`;
}

/**
 * Returns the URL in a form that is safe to display and store.
 * @throws HumanError 'bad-url' if the URL is invalid.
 */
export function withoutPassword(url: string): string {
  return withPassword(url, '');
}
