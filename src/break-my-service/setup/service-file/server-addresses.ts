/** Recognizes the addresses of the kinds of server that the sandbox replaces. Nothing here resolves a name or connects. */
import { type Host, defaultPorts as inspectedPorts } from '../../../common/inspector/server-url.ts';
import { type SandboxKind, sandboxKinds } from '../../../common/protocol/inspector/records.ts';

export interface ServerAddress extends Host {
  /** Undefined for a database whose kind the setting does not reveal. */
  readonly kind: SandboxKind | undefined;
}

export const defaultPorts: Readonly<Record<SandboxKind, number>> = { ...inspectedPorts, rabbitmq: 5672 };

const kindNames: Readonly<Record<SandboxKind, RegExp>> = {
  postgres: /postg|^pg(?:host|bouncer|_|$)|[_.]pg[_.]/i,
  mysql: /mysql/i,
  mariadb: /mariadb/i,
  redis: /redis|valkey/i,
  zookeeper: /zookeeper|curator|(?:^|[_.])zk(?:[_.]|$)/i,
  rabbitmq: /rabbit|amqp/i,
};

/** Returns the kind of server that a scheme or a setting is named after. */
export const kindNamed = (name: string): SandboxKind | undefined =>
  sandboxKinds.find((kind) => kindNames[kind].test(name));

export const kindAtPort = (port: number): SandboxKind | undefined =>
  sandboxKinds.find((kind) => defaultPorts[kind] === port);

/** Parses `host`, `host:port` or `[::1]:port`. A missing host is the local one. */
export function parseHost(written: string, defaultPort: number): Host | undefined {
  const [matched, ipv6, name, port] = /^(?:\[([\da-f:.]+)\]|([\w.-]*))(?::(\d{1,5})?)?$/i.exec(written.trim()) ?? [];
  return matched === undefined ? undefined : { host: ipv6 ?? (name || 'localhost'), port: Number(port ?? defaultPort) };
}

/** Testcontainers' `jdbc:tc:` URLs start a server of their own. */
const url =
  /(?<![\w-]|jdbc:tc:)(postg(?:res|resql|is)|mysql2?|mariadb|rediss?|valkeys?|zookeeper|zk|amqps?)(?:[+:-]\w+)?:\/\/(?:[^\s?]*@)?([^\s/?;#"']*)/gi;
const goDsn = /(?:^|[@=])tcp\(([^()]*)\)\//;

/** Returns the servers in a value that contains URLs, a Go MySQL DSN or a keyword connection string. */
export function serversIn(value: string): ServerAddress[] {
  const servers = (kind: SandboxKind | undefined, hosts: string): ServerAddress[] => {
    const port = defaultPorts[kind ?? 'postgres'];
    const parsed = hosts.split(',').flatMap((host) => parseHost(host, port) ?? []);
    return (parsed.length > 0 ? parsed : [{ host: 'localhost', port }]).map((host) => ({ kind, ...host }));
  };
  const inUrls = [...value.matchAll(url)].flatMap(([, scheme = '', hosts = '']) => servers(kindNamed(scheme), hosts));
  if (inUrls.length > 0) return inUrls;
  const dsn = goDsn.exec(value)?.[1];
  if (dsn !== undefined) return servers('mysql', dsn);
  const [host, port, database] = ['host', 'port', 'dbname|database'].map(
    (keyword) => new RegExp(`(?:^|[\\s;:])(?:${keyword})=([^\\s;]+)`, 'i').exec(value)?.[1],
  );
  return host && database ? servers(kindAtPort(Number(port)), `${host}:${port ?? ''}`) : [];
}

export const isLoopback = (host: string): boolean => /^(?:localhost|127(?:\.\d+){3}|::1?|0\.0\.0\.0)$/i.test(host);

function isAllowed(outside: readonly string[] = [], { host, port }: Host): boolean {
  const isSame = (named: string): boolean =>
    named.toLowerCase() === host.toLowerCase() || (isLoopback(named) && isLoopback(host));
  return outside.flatMap((entry) => parseHost(entry, port) ?? []).some((one) => one.port === port && isSame(one.host));
}

/** Returns whether the test must not reach a server. A service may use a broker of its own unless the sandbox has one. */
export function isForbidden(
  server: ServerAddress,
  outside: readonly string[] | undefined,
  sandboxed: readonly SandboxKind[],
): boolean {
  return !isAllowed(outside, server) && (server.kind !== 'rabbitmq' || sandboxed.includes('rabbitmq'));
}

export interface ServiceUrl {
  /** The scheme and any credentials, as in `http://`. */
  readonly prefix: string;
  readonly host: string;
  readonly port: number;
  /** The base path and any query. */
  readonly suffix: string;
}

/** Returns undefined unless the URL has a host and a known port. The other parts stay as they were written. */
export function parseServiceUrl(written: string): ServiceUrl | undefined {
  const [, prefix, suffix = ''] = /^([a-z][\w+.-]*:\/\/(?:[^\s/?#\\]*@)?)[^\s/?#\\]+(\S*)$/i.exec(written.trim()) ?? [];
  if (!prefix || !URL.canParse(written)) return undefined;
  const url = new URL(written);
  const port = Number(url.port || { 'http:': 80, 'https:': 443 }[url.protocol]);
  return port ? { prefix, host: url.hostname.replace(/^\[|\]$/g, ''), port, suffix } : undefined;
}
