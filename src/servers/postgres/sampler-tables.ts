/** Table names for the relation IDs in `pg_locks`. Each database has its own catalog. */
import type { Client } from 'pg';
import { within } from '../../platform/timeouts.ts';
import { claimMark } from '../core/external-claim.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { connectPostgres, disconnect } from './connection.ts';

export const samplerName = `${claimMark} inspector`;

const keepNameMs = 60_000;
/**
 * Cache duration for a missing table, or for a lookup that failed for a reason other than denied access. The duration
 * is short because a new table appears in the catalog as soon as its CREATE TABLE statement commits.
 */
const keepMissingMs = 2000;
/**
 * Maximum time to wait for a table name lookup. A slower lookup continues in the background, and the names appear in a
 * later sample.
 */
const waitMs = 2000;

/**
 * This query reads only the catalog, so it does not lock the user's tables. It returns a null name for indexes,
 * sequences and system tables.
 */
const query = `
SELECT c.oid, CASE WHEN c.relkind IN ('r', 'p', 'm', 'f', 'v') AND n.nspname <> 'pg_catalog'
  THEN concat(nullif(n.nspname, 'public') || '.', c.relname) END AS name
FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace WHERE c.oid = ANY ($1::oid[])`;

export class TableNames {
  /** Databases where the sampler was denied access to the catalog. */
  readonly denied = new Set<string>();
  readonly #client: Client;
  readonly #endpoint: SecureEndpoint;
  readonly #names = new Map<string, { readonly name: string | undefined; readonly until: number }>();
  #loading: Promise<void> | undefined;

  constructor(client: Client, endpoint: SecureEndpoint) {
    this.#client = client;
    this.#endpoint = endpoint;
  }

  get(database: string, relation: number): string | undefined {
    return this.#names.get(`${relation} ${database}`)?.name;
  }

  async load(wanted: readonly { readonly database: string; readonly relations: readonly number[] }[]): Promise<void> {
    if (this.#loading) return;
    const now = performance.now();
    for (const [id, { until }] of this.#names) if (until < now) this.#names.delete(id);
    const loadAll = async (): Promise<void> => {
      for (const [database, users] of Map.groupBy(wanted, (user) => user.database)) {
        const relations = [...new Set(users.flatMap((user) => user.relations))];
        const unknown = relations.filter((relation) => !this.#names.has(`${relation} ${database}`));
        if (unknown.length > 0) await this.#lookUp(database, unknown);
      }
    };
    this.#loading = loadAll().finally(() => {
      this.#loading = undefined;
    });
    await within(waitMs, this.#loading).catch(() => {});
  }

  /**
   * Looks up table names. If the lookup needs a connection to another database, that connection is closed immediately
   * afterward. An open connection would prevent the user from dropping the database.
   */
  async #lookUp(database: string, relations: readonly number[]): Promise<void> {
    const remember = (relation: number, name: string | undefined, ms: number): void => {
      this.#names.set(`${relation} ${database}`, { name, until: performance.now() + ms });
    };
    let client = this.#client;
    try {
      if (database !== client.database) client = await connectPostgres({ ...this.#endpoint, database }, samplerName);
      const { rows } = await client.query<{ oid: number; name: string | null }>(query, [relations]);
      for (const relation of relations) remember(relation, undefined, keepMissingMs);
      for (const { oid, name } of rows) remember(oid, name ?? undefined, keepNameMs);
      this.denied.delete(database);
    } catch (error) {
      const denied = ['42501', '28000'].includes((error as { code?: string }).code ?? '');
      if (denied) this.denied.add(database);
      for (const relation of relations) remember(relation, undefined, denied ? keepNameMs : keepMissingMs);
    } finally {
      if (client !== this.#client) await disconnect(client);
    }
  }
}
