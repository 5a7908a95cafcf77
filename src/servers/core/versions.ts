/** Minimum server versions for labs. */
import type { ServerKind } from '../../common/servers/server-kinds.ts';

/**
 * Minimum versions required by Distributed Lab's own queries, and therefore by every lab. Postgres must support
 * `pg_current_snapshot` and `DROP DATABASE … WITH (FORCE)`.
 * Sources: https://postgresql.org/docs/13/sql-dropdatabase.html and the Postgres commit "Introduce xid8-based
 * functions to replace txid_XXX".
 */
export const oldestVersions: Readonly<Partial<Record<ServerKind, string>>> = { postgres: '13' };

/** Compares versions numerically, so '6.0.16' is older than '6.2'. Returns false if the version is unknown. */
export function isOlder(version: string, than: string): boolean {
  return version !== '' && version.localeCompare(than, 'en', { numeric: true }) < 0;
}
