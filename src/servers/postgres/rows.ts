/** Reads Postgres rows, keyed by table and primary key. */
import type { Client } from 'pg';
import type { ObservedState } from '../core/admin.ts';
import { ownSchemas } from './stored-data.ts';

/** Maximum number of rows reported per table. */
const limit = 1000;

interface Table {
  readonly name: string;
  /** The table's SQL identifier, quoted and schema-qualified as needed. */
  readonly table: string;
  /** A SQL expression for the primary key as text. */
  readonly id: string;
}

/**
 * SQL conditions on pg_class, which has the alias `c`. The keys are used as prepared statement names, so that each
 * query is planned only once.
 */
const conditions = {
  'tables by prefix': 'EXISTS (SELECT FROM unnest($1::text[]) prefix WHERE starts_with(c.relname, prefix))',
  'table by number': 'c.oid = $1::oid',
} as const;

/** Lists the tables that have a primary key and match a condition. */
async function tablesWhere(client: Client, condition: keyof typeof conditions, value: unknown): Promise<Table[]> {
  const { rows } = await client.query<{ name: string; table: string; key: string[] }>({
    name: condition,
    text: `SELECT c.relname AS name, c.oid::regclass::text AS table, array_agg(a.attname::text ORDER BY a.attnum) AS key
     FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace JOIN pg_index i ON i.indrelid = c.oid AND i.indisprimary
     JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum = ANY (i.indkey)
     WHERE ${ownSchemas} AND c.relkind IN ('r', 'p') AND ${conditions[condition]}
     GROUP BY 1, 2 ORDER BY 2`,
    values: [value],
  });
  const idOf = (key: readonly string[]): string =>
    key.map((column) => `${client.escapeIdentifier(column)}::text`).join(` || ',' || `);
  return rows.map(({ name, table, key }) => ({ name, table, id: idOf(key) }));
}

/** Lists the tables that have a primary key and whose names start with one of the prefixes. */
export function tablesOf(client: Client, prefixes: readonly string[]): Promise<Table[]> {
  return tablesWhere(client, 'tables by prefix', prefixes);
}

/**
 * Reads the rows in the given tables. Row keys use the history's format, such as 'accounts/alice'.
 * @param ownerless If true, rows are reported without an owner, even if they contain a client's name. Set this flag
 * when a journal already records which client wrote each row.
 */
export async function readRows(client: Client, tables: readonly Table[], ownerless: boolean): Promise<ObservedState[]> {
  if (tables.length === 0) return [];
  const selects = tables.map(
    ({ name, table, id }) => `SELECT ${client.escapeLiteral(name)} AS name, ${id} AS id, to_jsonb(t)::text AS value
      FROM ${table} t ORDER BY 2 LIMIT ${limit}`,
  );
  // The driver returns an array of results if the query has several statements.
  const results = [await client.query<{ name: string; id: string; value: string }>(selects.join(';'))].flat();
  const whose = ownerless ? { whose: null } : {};
  return results.flatMap(({ rows }) =>
    rows.map(({ name, id, value }) => ({ key: `${name}/${id}`, value, left: null, ...whose, cause: 'seen' })),
  );
}

/**
 * Returns the key of the row at a tuple ID, such as 'accounts/alice', or just the table name if no row is visible
 * there.
 * @param tupleId The '(page,tuple)' location from a Postgres lock.
 */
export async function rowAt(client: Client, relation: number, tupleId: string | null): Promise<string> {
  const [table] = await tablesWhere(client, 'table by number', relation);
  if (!table) return `relation ${relation}`;
  if (tupleId === null) return table.name;
  const { rows } = await client.query<{ id: string }>(
    `SELECT ${table.id} AS id FROM ${table.table} WHERE ctid = $1::tid`,
    [tupleId],
  );
  return rows[0] ? `${table.name}/${rows[0].id}` : table.name;
}
