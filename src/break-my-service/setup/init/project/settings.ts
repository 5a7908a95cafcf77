/** Finds the server that a setting names, either alone or together with the setting for its host or port. */

import {
  defaultPorts,
  kindAtPort,
  kindNamed,
  parseHost,
  type ServerAddress,
  serversIn,
} from '../../service-file/server-addresses.ts';

export interface Setting {
  readonly name: string;
  readonly value: string;
  /** The setting's `file:line`. */
  readonly place: string;
}

/** Returns the value that is in effect for a name. */
export type Lookup = (name: string) => string | undefined;

/** Of several settings with the same name, the last is in effect. */
export function lookupIn(settings: readonly Omit<Setting, 'place'>[]): Lookup {
  const values = new Map(settings.map(({ name, value }) => [name, value]));
  return (name) => values.get(name);
}

const maxNesting = 8;
const maxLength = 8192;

/** Expands the placeholders of Spring and dotenv, including their default values. An unknown name remains as it is. */
export function resolved(value: string, lookup: Lookup): string {
  let result = value.slice(0, maxLength);
  for (let depth = 0; depth < maxNesting && result.includes('$'); depth++) {
    result = result
      .replace(
        /\$\{([^${}:]+)(?::-?([^{}]*))?\}|\$([A-Z_]\w*)/g,
        (whole, name?: string, fallback?: string, bare?: string) => lookup(name ?? bare ?? '') ?? fallback ?? whole,
      )
      .slice(0, maxLength);
  }
  return result;
}

const addressName =
  /^(.*?)(host(?:name|s)?|port|addr(?:ess(?:es)?)?|servers?|nodes|connect[-_]?string|url)(?:\[\d+\])?$/i;
/** RabbitMQ's virtual host is a namespace, not an address. */
const virtualHost = /(?:(?<![a-z])v|virtual)[-_]?host$/i;
const databaseName = /(?:^|[_.-])(?:db|database|datasource)(?:[_.-]|host|port)/i;
/** The sandbox cannot replace these databases, so a service is expected to connect to them directly. */
const otherDatabase = /mongo|oracle|mssql|sqlserver|influx|dynamo|clickhouse|:(?:27017|1433|1521)$/i;

/** For the name of a host or a port, returns the names of both. */
export function pairOf(name: string): { readonly host: string; readonly port: string } | undefined {
  const [, prefix, suffix = ''] = /^(.*?)(host(?:name)?|port)$/i.exec(name) ?? [];
  if (prefix === undefined) return undefined;
  const other = (word: string): string => prefix + (suffix === suffix.toUpperCase() ? word.toUpperCase() : word);
  return /port/i.test(suffix) ? { host: other('host'), port: name } : { host: name, port: other('port') };
}

export function serversNamedBy(name: string, lookup: Lookup): ServerAddress[] {
  const read = (one: string): string => resolved(lookup(one) ?? '', lookup).trim();
  const value = read(name);
  const inValue = serversIn(value);
  if (inValue.length > 0 || value === '' || !addressName.test(name) || virtualHost.test(name)) return inValue;
  const pair = pairOf(name);
  const port = Number(pair && read(pair.port)) || undefined;
  if (pair?.port === name && !port) return [];
  // A path is the folder of a Unix socket.
  const hosts = pair ? read(pair.host).replace(/^\/.*/, '') : value;
  return hosts.split(',').flatMap((written) => {
    const address = parseHost(written, port ?? 0);
    if (!address || (!address.port && !/host/i.test(name))) return [];
    const kind = kindNamed(name) ?? kindAtPort(address.port);
    if (!kind && (!databaseName.test(name) || otherDatabase.test(`${name}:${address.port}`))) return [];
    return { kind, host: address.host, port: address.port || defaultPorts[kind ?? 'postgres'] };
  });
}
