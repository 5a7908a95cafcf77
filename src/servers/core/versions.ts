/** How old a server may be for a lab. */
import type { ServerKind } from '../../protocol/server-kinds.ts';

/**
 * What every lab needs, for what we ask servers ourselves: of Postgres, snapshots as `pg_current_snapshot` tells them and
 * `DROP DATABASE … WITH (FORCE)`. Source: https://postgresql.org/docs/13/sql-dropdatabase.html, and
 * commit 4c04be9 of Postgres, "Introduce xid8-based functions to replace txid_XXX"
 */
export const oldestVersions: Readonly<Partial<Record<ServerKind, string>>> = { postgres: '13' };

/** Whether '6.0.16' is older than '6.2'. A version that is not known is not taken for an old one. */
export function isOlder(version: string, than: string): boolean {
  return version !== '' && version.localeCompare(than, 'en', { numeric: true }) < 0;
}
