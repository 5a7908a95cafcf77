/** Rows of a Postgres by their table and primary key. */
import type { Client } from 'pg';
import type { ObservedState } from '../core/admin.ts';
import { ownSchemas } from './stored-data.ts';

/** At most so many rows of a table are told. */
const limit = 1000;

interface Table {
  readonly name: string;
  /** As SQL has it: quoted, with its schema where that is needed. */
  readonly table: string;
  /** An expression of its primary key as text. */
  readonly id: string;
}

/** Conditions on `c` (pg_class), by the name under which the statement is planned once. */
const conditions = {
  'tables by prefix': 'EXISTS (SELECT FROM unnest($1::text[]) prefix WHERE starts_with(c.relname, prefix))',
  'table by number': 'c.oid = $1::oid',
} as const;

/** Tables with a primary key, of those that fit a condition. */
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

/** Tables with a primary key whose name begins with one of the prefixes. */
export function tablesOf(client: Client, prefixes: readonly string[]): Promise<Table[]> {
  return tablesWhere(client, 'tables by prefix', prefixes);
}

/**
 * All rows of some tables, by what is their key on the history: 'accounts/alice'.
 * @param ownerless whoever is named in a row, it is not his: a journal says who wrote it
 */
export async function readRows(client: Client, tables: readonly Table[], ownerless: boolean): Promise<ObservedState[]> {
  const seen: ObservedState[] = [];
  for (const { name, table, id } of tables) {
    const { rows } = await client.query<{ id: string; value: string }>(
      `SELECT ${id} AS id, to_jsonb(t)::text AS value FROM ${table} t ORDER BY 1 LIMIT ${limit}`,
    );
    const whose = ownerless ? { whose: null } : {};
    for (const { id: row, value } of rows)
      seen.push({ key: `${name}/${row}`, value, left: null, ...whose, cause: 'seen' });
  }
  return seen;
}

/**
 * The row that is, or was, at a place of a table: 'accounts/alice'; the table alone where there is none.
 * @param place '(page,tuple)', as a lock of Postgres names it
 */
export async function rowAt(client: Client, relation: number, place: string | null): Promise<string> {
  const [table] = await tablesWhere(client, 'table by number', relation);
  if (!table) return `relation ${relation}`;
  if (place === null) return table.name;
  const { rows } = await client.query<{ id: string }>(
    `SELECT ${table.id} AS id FROM ${table.table} WHERE ctid = $1::tid`,
    [place],
  );
  return rows[0] ? `${table.name}/${rows[0].id}` : table.name;
}
