/** Finds the database that a service, a query or a SQL step uses. */
import type { SandboxKind } from '../../../common/protocol/inspector/records.ts';
import { isDatabase } from '../../../common/servers/server-kinds.ts';
import type { SqlDialect } from '../../../common/sql/tokens.ts';
import type { AppData, SqlData } from '../../../servers/core/app-data.ts';
import { type SqlTarget, serviceOf } from '../../setup/service-file/config.ts';
import type { App } from '../../setup/service-file/read.ts';
import type { Endpoints } from '../traffic/gateway.ts';

/** Returns a database's name as the server lists it. MySQL may store names in lower case. */
export const listedName = (listed: ReadonlyMap<string, number> | undefined, name: string): string =>
  listed?.has(name) ? name : name.toLowerCase();

/** Points the SQL servers' endpoints at a service's own database. */
export function endpointsOf(endpoints: Endpoints, database: string | undefined): Endpoints {
  if (!database) return endpoints;
  return new Map([...endpoints].map(([kind, one]) => [kind, isDatabase(kind) ? { ...one, database } : one]));
}

export interface SqlDatabase {
  readonly kind: SandboxKind;
  readonly dialect: SqlDialect;
  readonly name: string;
  readonly service: string | undefined;
  readonly data: SqlData;
}

interface Servers {
  readonly app: App;
  readonly endpoints: Endpoints;
  readonly data: ReadonlyMap<SandboxKind, AppData>;
}

export function databaseOf(sandbox: Servers, { server, service }: SqlTarget = {}): SqlDatabase | undefined {
  const { sqlServer, database } = serviceOf(sandbox.app.config, service);
  const kind = server ?? sqlServer;
  if (!kind) return undefined;
  const name = database ?? sandbox.endpoints.get(kind)?.database ?? '';
  const data = sandbox.data.get(kind)?.in?.(name);
  return data && { kind, dialect: kind === 'postgres' ? kind : 'mariadb', name, service, data };
}

/** Lists every database once. The main service comes first, and so does each service's default server. */
export function databasesOf(sandbox: Servers): SqlDatabase[] {
  const { config, servers } = sandbox.app;
  const all = [undefined, ...Object.keys(config.services)].flatMap((service) =>
    [undefined, ...servers].flatMap((server) => databaseOf(sandbox, { server, service }) ?? []),
  );
  return all.filter((one) => one === all.find(({ data }) => data === one.data));
}

/** Lists the databases that have separate catalogs. One MySQL connection sees its whole server. */
export const catalogDatabases = (sandbox: Servers): SqlDatabase[] =>
  databasesOf(sandbox).filter(({ kind, service }) => kind === 'postgres' || service === undefined);
