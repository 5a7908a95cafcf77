/** Replaces the settings that describe a connection with the sandbox's variables. */
import type { InspectedKind } from '../../../common/protocol/inspector/records.ts';
import { isDatabase, protocolOf } from '../../../common/protocol/server-kinds.ts';
import { kindNamed, serversIn } from '../server-addresses.ts';
import { note } from './notes.ts';
import { type Connections, type Database, variable } from './service.ts';
import { type Lookup, pairOf, resolved, serversNamedBy } from './settings.ts';

const drivers: readonly (readonly [InspectedKind, RegExp])[] = [
  ['postgres', /postgres|psycopg|asyncpg|\bpgx?\b|lib\/pq/i],
  ['mysql', /mysql|asyncmy/i],
  ['mariadb', /mariadb/i],
  ['redis', /redis\b|redisson|jedis|lettuce|redigo|\bbull(?:mq)?\b/i],
  ['zookeeper', /zookeeper|curator|kazoo/i],
];

export const driversIn = (dependencies: string): InspectedKind[] =>
  drivers.flatMap(([kind, pattern]) => (pattern.test(dependencies) ? kind : []));
export const databasesIn = (dependencies: string): Database[] =>
  driversIn(dependencies).filter(isDatabase) as Database[];

/** Maps each connection parameter to the suffixes of the settings that specify it. */
const parts = Object.entries({
  url: 'jdbc[-_]?url|ur[li]|dsn|(?<!data)source|conn(?:ect(?:ion)?)?[-_]?str(?:ing)?',
  host: 'host(?:[-_]?name)?|server|ip',
  hosts: 'hosts|addr(?:ess)?|servers',
  port: 'port',
  user: 'user(?:[-_]?name)?',
  password: 'pass(?:w(?:or)?d)?|pwd?|auth',
  database: '(?:(?<=[._])(?:db|database)-?)?name|database|db',
}).map(([part, words]) => ({ part, pattern: new RegExp(`^(.*?)(?:${words})$`, 'i') }));

/** Parameters that change how SQL behaves. Others may hold credentials, or turn on TLS or compression. */
const keptParameter =
  /^(?:allowMultiQueries|\w*timezone|characterEncoding|useUnicode|charset|\w*collation|zeroDateTimeBehavior|tinyInt1isBit|useAffectedRows|clientFoundRows|rewriteBatched\w+|null\w+MeansCurrent|useServerPrepStmts|sessionVariables|(?:current)?schema|search_path|stringtype|parseTime|loc|multi(?:ple)?Statements)=[^$\s]*$/i;
const databasePrefix = /(?:^|[_.])(?:db|database|datasource|sql|typeorm)[_.]?$/i;
const otherServer = /mongo|oracle|mssql|sqlite|influx|dynamo|clickhouse|elastic|geo|vector|sentinel|cluster/i;

/** Returns a URL of the sandbox in the same notation as `original`. */
export function sandboxUrl(kind: InspectedKind, original: string): string {
  const own = (part: string): string => variable(`${kind}.${part}`);
  const scheme = /^([\w+:-]+):\/\//.exec(original)?.[1] ?? '';
  if (kind === 'zookeeper') return (scheme && `${scheme}://`) + own('hosts');
  if (kind === 'redis') return own('url') + (/\/[1-9]\d?$/.exec(original)?.[0] ?? '');
  const kept = (original.split('?')[1] ?? '').split('&').filter((one) => keptParameter.test(one));
  const query = (...more: string[]): string => [...more, ...kept].join('&').replace(/^./, '?$&');
  const [login, place] = [`${own('user')}:${own('password')}`, `${own('hosts')}/${own('database')}`];
  if (scheme.replace('postgresql', 'postgres') === `jdbc:${kind}`) return [own('jdbcUrl'), ...kept].join('&');
  if (scheme.startsWith('jdbc:'))
    return `${scheme}://${place}${kind === 'postgres' ? query() : query('useSSL=false', 'allowPublicKeyRetrieval=true')}`;
  if (original.includes('tcp(')) return `${login}@tcp(${own('hosts')})/${own('database')}${query()}`;
  return (/[+:]/.test(scheme) ? `${scheme}://${login}@${place}` : own('url')) + query();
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
  const settings = [...new Set(names)].map((name) => {
    const { part, pattern } = parts.find((one) => one.pattern.test(name)) ?? {};
    return { name, part, prefix: pattern?.exec(name)?.[1] ?? name, value: resolved(lookup(name) ?? '', lookup) };
  });
  const env: Record<string, string> = {};
  const servers = new Set<InspectedKind>();
  const [clusters, unprotected]: [string[], string[]] = [[], []];
  for (const { name, part = '', prefix, value } of settings) {
    const [server] = serversNamedBy(name, lookup);
    const isAddress = /url|host/.test(part) && !otherServer.test(`${name} ${value.split(/sqlite|:/)[0]}`);
    if (!server && (!isAddress || /^(?:https?:|true|false)/.test(value))) continue;
    const isUrl = serversIn(value).length > 0;
    const isGeneric = !isUrl && (databasePrefix.test(prefix) || name === 'DSN');
    const named = (isUrl ? undefined : kindNamed(name)) ?? (isGeneric ? database : server && (server.kind ?? database));
    const kind = protocolOf(named) === protocolOf(database) ? database : named;
    if (!kind || (!server && isDatabase(kind) && kind !== database)) continue;
    if (kind === 'redis' && /sentinel|cluster/i.test(name)) {
      clusters.push(name.replace(/\[\d+\]$/, ''));
      continue;
    }
    servers.add(kind);
    const siblings = settings.filter((one) => one.prefix === prefix);
    const has = (wanted: string): boolean => siblings.some((one) => one.part === wanted);
    const set = (setting: string, property: string): void => {
      env[setting] = variable(`${kind}.${property}`);
    };
    // A Spring property can be bound even if no file sets it.
    if (kind === 'redis' && part && prefix.endsWith('.')) set(`${prefix}password`, 'password');
    if (isUrl && /redisson/.test(name)) env[name] = `redis://${variable('redis.hosts')}`;
    else if (isUrl || (part === 'url' && !server))
      env[name] = sandboxUrl(kind, isUrl || !isDatabase(kind) ? value : usualUrl);
    else if (part !== 'port') {
      const port = pairOf(name)?.port;
      const isHostOnly = !value.includes(':') && (has('port') || port);
      set(name, isHostOnly ? 'host' : 'hosts');
      if (isHostOnly && port && !has('port')) set(port, 'port');
      if (kind === 'redis' && !has('password')) unprotected.push(name);
    }
    // Beside a URL, "name" is the name of a pool. Redis keeps the number of its database.
    const wanted = isDatabase(kind)
      ? ['user', 'password', ...(has('host') || has('hosts') ? ['database'] : [])]
      : ['password'];
    for (const one of siblings) {
      if (one.part === 'port' ? !isUrl : kind !== 'zookeeper' && wanted.includes(one.part ?? ''))
        set(one.name, one.part ?? '');
      else if (kind === 'redis' && one.part === 'user') env[one.name] = 'default';
    }
    for (const one of settings.filter((other) => other.name.startsWith(prefix) && prefix)) {
      const rest = one.name.slice(prefix.length);
      if (/^ssl[-_]?mode$/i.test(rest) && kind === 'postgres') env[one.name] = 'disable';
      if (/^(?:use_)?(?:ssl|tls)(?:.enabled)?$/i.test(rest) && one.value === 'true') env[one.name] = 'false';
    }
  }
  const custom = unprotected.filter((name) => !name.startsWith('spring.'));
  return {
    database,
    servers: [...servers],
    env,
    notes: [...note('cluster', ...clusters), ...note('password', ...custom)],
  };
}
