/** Determines the SQL server and the database that each service uses. */
import type { InspectedKind } from '../../common/protocol/inspector/records.ts';
import { isDatabase } from '../../common/protocol/server-kinds.ts';
import type { SqlDialect } from '../../common/sql/tokens.ts';
import type { AppData, SqlData } from '../../servers/core/app-data.ts';
import type { App } from '../service-file/read.ts';
import type { Endpoints } from './gateway.ts';

/** Returns the name of a service's own database. Here and below, an undefined service is the main one. */
export const ownDatabase = ({ config }: App, service: string | undefined): string | undefined =>
  service === undefined ? undefined : config.services?.[service]?.database;

/** Returns the names of the services' own databases. Each exists on every SQL server. */
export const ownDatabases = ({ config }: App): string[] => [
  ...new Set(Object.values(config.services ?? {}).flatMap(({ database }) => database ?? [])),
];

/** Returns a database's name as the server lists it. MySQL may store names in lower case. */
export const listedName = (listed: ReadonlyMap<string, number> | undefined, name: string): string =>
  listed?.has(name) ? name : name.toLowerCase();

/** Returns the server that a service's `DATABASE_URL` and SQL refer to by default. */
export function sqlServerOf({ config, servers }: App, service?: string): InspectedKind | undefined {
  const kinds = servers.filter(isDatabase);
  if (kinds.length < 2) return kinds[0];
  const namedIn = (part: unknown): InspectedKind[] =>
    kinds.filter((kind) => new RegExp(`\\$\\{${kind}\\.|"server":"${kind}"`).test(JSON.stringify(part ?? '')));
  const { services, start, workers, env } = config;
  const [ofMain, ofOthers] = [namedIn([start, workers, env]), namedIn(services)];
  const main = kinds.find((kind) => ofMain.includes(kind) || !ofOthers.includes(kind)) ?? kinds[0];
  return namedIn(service && services?.[service])[0] ?? main;
}

/** Points the SQL servers' endpoints at a service's own database. */
export function endpointsOf(app: App, endpoints: Endpoints, service: string | undefined): Endpoints {
  const database = ownDatabase(app, service);
  if (!database) return endpoints;
  return new Map([...endpoints].map(([kind, one]) => [kind, isDatabase(kind) ? { ...one, database } : one]));
}

/** The fields with which a query or a SQL step chooses its database. */
export interface SqlTarget {
  readonly server?: InspectedKind | undefined;
  readonly service?: string | undefined;
}

export interface SqlDatabase {
  readonly kind: InspectedKind;
  readonly dialect: SqlDialect;
  readonly name: string;
  readonly service: string | undefined;
  readonly data: SqlData;
}

interface Servers {
  readonly app: App;
  readonly endpoints: Endpoints;
  readonly data: ReadonlyMap<InspectedKind, AppData>;
}

export function databaseOf(sandbox: Servers, { server, service }: SqlTarget = {}): SqlDatabase | undefined {
  const kind = server ?? sqlServerOf(sandbox.app, service);
  if (!kind) return undefined;
  const name = ownDatabase(sandbox.app, service) ?? sandbox.endpoints.get(kind)?.database ?? '';
  const data = sandbox.data.get(kind)?.in?.(name);
  return data && { kind, dialect: kind === 'postgres' ? kind : 'mariadb', name, service, data };
}

/** Lists every database once. The main service comes first, and so does each service's default server. */
export function databasesOf(sandbox: Servers): SqlDatabase[] {
  const { config, servers } = sandbox.app;
  const all = [undefined, ...Object.keys(config.services ?? {})].flatMap((service) =>
    [undefined, ...servers].flatMap((server) => databaseOf(sandbox, { server, service }) ?? []),
  );
  return all.filter((one) => one === all.find(({ data }) => data === one.data));
}

/** Lists the databases that have separate catalogs. One MySQL connection sees its whole server. */
export const catalogDatabases = (sandbox: Servers): SqlDatabase[] =>
  databasesOf(sandbox).filter(({ kind, service }) => kind === 'postgres' || service === undefined);
