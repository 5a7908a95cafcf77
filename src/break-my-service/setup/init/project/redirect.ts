/** Replaces the settings that describe a connection with the sandbox's variables. */
import type { SandboxKind } from '../../../../common/protocol/inspector/records.ts';
import { isDatabase, protocolOf } from '../../../../common/servers/server-kinds.ts';
import { kindNamed, type ServerAddress, serversIn } from '../../service-file/server-addresses.ts';
import { note } from './notes.ts';
import { type Connections, type Database, variable } from './service.ts';
import { type Lookup, pairOf, resolved, serversNamedBy } from './settings.ts';

const drivers: readonly (readonly [SandboxKind, RegExp])[] = [
  ['postgres', /postgres|psycopg|asyncpg|\bpgx?\b|lib\/pq/i],
  ['mysql', /mysql|asyncmy/i],
  ['mariadb', /mariadb/i],
  ['redis', /redis\b|redisson|jedis|lettuce|redigo|\bbull(?:mq)?\b/i],
  ['zookeeper', /zookeeper|curator|kazoo/i],
  ['rabbitmq', /(?<!core-)amqp|rabbit|(?<![a-z])pika\b|\brascal\b/i],
];

/** Celery always installs the `amqp` package, so only its settings show which broker it uses. */
export const hasCelery = (dependencies: string): boolean => /\b(?:celery|kombu)\b/i.test(dependencies);

export function driversIn(dependencies: string): SandboxKind[] {
  const chosen = hasCelery(dependencies) ? dependencies.replace(/(?<![\w-])amqp(?![\w-])/gi, '') : dependencies;
  return drivers.flatMap(([kind, pattern]) => (pattern.test(chosen) ? kind : []));
}
export const databasesIn = (dependencies: string): Database[] =>
  driversIn(dependencies).filter(isDatabase) as Database[];

/** Maps each connection parameter to the suffixes of the settings that specify it. */
const parts = Object.entries({
  url: 'jdbc[-_]?url|ur[li]|dsn|(?<!data)source|conn(?:ect(?:ion)?)?[-_]?str(?:ing)?',
  vhost: '(?:(?<![a-z])v|virtual)[-_]?host',
  host: 'host(?:[-_]?name)?|server|ip',
  hosts: 'hosts|addr(?:ess(?:es)?)?|servers',
  port: 'port',
  user: 'user(?:[-_]?name)?',
  password: 'pass(?:w(?:or)?d)?|pwd?|auth',
  database: '(?:(?<=[._])(?:db|database)-?)?name|database|db',
}).map(([part, words]) => ({ part, pattern: new RegExp(`^(.*?)(?:${words})$`, 'i') }));

/** Parameters that change how SQL or AMQP behaves. Others may hold credentials, or turn on TLS or compression. */
const keptParameter =
  /^(?:allowMultiQueries|\w*timezone|characterEncoding|useUnicode|charset|\w*collation|zeroDateTimeBehavior|tinyInt1isBit|useAffectedRows|clientFoundRows|rewriteBatched\w+|null\w+MeansCurrent|useServerPrepStmts|sessionVariables|(?:current)?schema|search_path|stringtype|parseTime|loc|multi(?:ple)?Statements|(?:frame|channel)_?max|heartbeat|connection_attempts|retry_delay)=[^$\s]*$/i;
const databasePrefix = /(?:^|[_.])(?:db|database|datasource|sql|typeorm)[_.]?$/i;
const otherServer = /mongo|oracle|mssql|sqlite|influx|dynamo|clickhouse|elastic|geo|vector|sentinel|cluster/i;

/** Returns a URL of the sandbox in the same notation as `original`. */
function sandboxUrl(kind: SandboxKind, original: string): string {
  const own = (part: string): string => variable(`${kind}.${part}`);
  const scheme = /^([\w+:-]+):\/\//.exec(original)?.[1] ?? '';
  if (kind === 'zookeeper') return (scheme && `${scheme}://`) + own('hosts');
  if (kind === 'redis') return own('url') + (/\/[1-9]\d?$/.exec(original)?.[0] ?? '');
  const kept = (original.split('?')[1] ?? '').split('&').filter((one) => keptParameter.test(one));
  const query = (...more: string[]): string => [...more, ...kept].join('&').replace(/^./, '?$&');
  if (kind === 'rabbitmq') return own('url') + query();
  const [login, place] = [`${own('user')}:${own('password')}`, `${own('hosts')}/${own('database')}`];
  if (scheme.replace('postgresql', 'postgres') === `jdbc:${kind}`) return [own('jdbcUrl'), ...kept].join('&');
  if (scheme.startsWith('jdbc:'))
    return `${scheme}://${place}${kind === 'postgres' ? query() : query('useSSL=false', 'allowPublicKeyRetrieval=true')}`;
  if (original.includes('tcp(')) return `${login}@tcp(${own('hosts')})/${own('database')}${query()}`;
  return (/[+:]/.test(scheme) ? `${scheme}://${login}@${place}` : own('url')) + query();
}

/** A setting whose name is split into a prefix and the connection parameter that it specifies, if any. */
interface Parameter {
  readonly name: string;
  readonly prefix: string;
  readonly part: string;
  readonly value: string;
  /** The server that the value names. */
  readonly server: ServerAddress | undefined;
  readonly isUrl: boolean;
}

function parameterOf(name: string, lookup: Lookup): Parameter {
  const { part = '', pattern } = parts.find((one) => one.pattern.test(name)) ?? {};
  const value = resolved(lookup(name) ?? '', lookup);
  const [server] = serversNamedBy(name, lookup);
  return { name, part, value, server, prefix: pattern?.exec(name)?.[1] ?? name, isUrl: serversIn(value).length > 0 };
}

/** Returns the server of the sandbox whose address a setting should hold. */
function kindOf({ name, part, prefix, value, server, isUrl }: Parameter, database?: Database): SandboxKind | undefined {
  const isAddress = /^(?:url|host)/.test(part) && !otherServer.test(`${name} ${value.split(/sqlite|:/)[0]}`);
  if (!server && (!isAddress || /^(?:https?:|true|false)/.test(value))) return undefined;
  const isGeneric = !isUrl && (databasePrefix.test(prefix) || name === 'DSN');
  const named = (isUrl ? undefined : kindNamed(name)) ?? (isGeneric ? database : server && (server.kind ?? database));
  const kind = protocolOf(named) === protocolOf(database) ? database : named;
  return !server && isDatabase(kind) && kind !== database ? undefined : kind;
}

function hostSettings({ name, value }: Parameter, kind: SandboxKind, hasPort: boolean): Record<string, string> {
  const port = pairOf(name)?.port;
  if (value.includes(':') || !(hasPort || port)) return { [name]: variable(`${kind}.hosts`) };
  return { [name]: variable(`${kind}.host`), ...(port && !hasPort && { [port]: variable(`${kind}.port`) }) };
}

const accountParts: Partial<Record<SandboxKind, readonly string[]>> = {
  redis: ['password'],
  rabbitmq: ['user', 'password', 'vhost'],
};

/** Beside a URL, "name" is the name of a pool. Redis keeps the number of its database. */
function siblingValue(part: string, kind: SandboxKind, isUrl: boolean, hasHost: boolean): string | undefined {
  if (kind === 'redis' && part === 'user') return 'default';
  const login = isDatabase(kind) ? ['user', 'password', hasHost && 'database'] : (accountParts[kind] ?? []);
  return [...login, !isUrl && 'port'].includes(part) ? variable(`${kind}.${part}`) : undefined;
}

function withoutTls(suffix: string, value: string, kind: SandboxKind): string | undefined {
  if (/^ssl[-_]?mode$/i.test(suffix) && kind === 'postgres') return 'disable';
  return /^(?:use_)?(?:ssl|tls)(?:.enabled)?$/i.test(suffix) && value === 'true' ? 'false' : undefined;
}

/**
 * Returns the new value of each setting that holds an address, and of the credentials that share its prefix.
 * @param usualUrl shows the notation of the database driver, for a setting that has no value
 */
export function redirect(
  names: readonly string[],
  lookup: Lookup,
  database: Database | undefined,
  usualUrl: string,
): Connections {
  const settings = [...new Set(names)].map((name) => parameterOf(name, lookup));
  const env: Record<string, string> = {};
  const set = (name: string, value: string | undefined): void => {
    if (value) env[name] = value;
  };
  const servers = new Set<SandboxKind>();
  const clusters: string[] = [];
  const unprotected: Partial<Record<SandboxKind, string[]>> = { redis: [], rabbitmq: [] };
  for (const setting of settings) {
    const { name, part, prefix, value, server, isUrl } = setting;
    const kind = kindOf(setting, database);
    if (!kind) continue;
    if (kind === 'redis' && /sentinel|cluster/i.test(name)) {
      clusters.push(name.replace(/\[\d+\]$/, ''));
      continue;
    }
    servers.add(kind);
    const siblings = settings.filter((one) => one.prefix === prefix);
    const has = (wanted: string): boolean => siblings.some((one) => one.part === wanted);
    // A Spring property can be bound even if no file sets it.
    if (kind === 'redis' && part && prefix.endsWith('.')) set(`${prefix}password`, variable('redis.password'));
    if (isUrl && /redisson/.test(name)) set(name, `redis://${variable('redis.hosts')}`);
    else if (isUrl || (part === 'url' && !server))
      set(name, sandboxUrl(kind, isUrl || !isDatabase(kind) ? value : usualUrl));
    else if (part !== 'port') {
      Object.assign(env, hostSettings(setting, kind, has('port')));
      if (!has('password') && !name.startsWith('spring.')) unprotected[kind]?.push(name);
    }
    for (const one of siblings) set(one.name, siblingValue(one.part, kind, isUrl, has('host') || has('hosts')));
    for (const one of settings.filter((other) => prefix && other.name.startsWith(prefix)))
      set(one.name, withoutTls(one.name.slice(prefix.length), one.value, kind));
  }
  const notes = [
    ...note('cluster', ...clusters),
    ...note('password', ...(unprotected.redis ?? [])),
    ...note('account', ...(unprotected.rabbitmq ?? [])),
  ];
  return { database, servers: [...servers], env, notes };
}
