/**
 * Turns a table into a subquery that contains its rows, so that a query in another database can read it. Nothing is
 * stored, so the service cannot see a copy, and a copy is never out of date. `postgres_fdw` is optional and would be
 * visible, and MySQL cannot open a temporary table twice in one query. The two reads are not one snapshot.
 */

import { quoteName } from '../../../common/sql/qualified-tables.ts';
import type { SqlDialect } from '../../../common/sql/tokens.ts';
import type { QueryResult } from '../../../servers/core/app-data.ts';
import type { SqlDatabase } from './databases.ts';

export const maxCopiedRows = 50_000;

export interface Table {
  readonly database: SqlDatabase;
  /** The quoted name within its database. */
  readonly id: string;
  readonly columns: readonly Column[];
}

/** Types and values are those of Postgres, whichever server has the table. */
interface Column {
  readonly name: string;
  readonly type: string;
  /** The expression that reads the value. */
  readonly read: string;
}

/** A domain becomes its base type. Other types that are not built in, such as enums, exist only in their database. */
const postgresColumns = (table: string, schema: string): string => `
SELECT format('%I.%I', nspname, relname), attname, (
  WITH RECURSIVE base (id, modifier) AS (SELECT atttypid, atttypmod
    UNION SELECT typbasetype, typtypmod FROM base JOIN pg_type ON oid = id WHERE typtype = 'd')
  SELECT CASE WHEN typnamespace = 'pg_catalog'::regnamespace THEN format_type(id, modifier)
    WHEN typcategory = 'A' THEN 'text[]' ELSE 'text' END FROM base JOIN pg_type ON oid = id WHERE typtype <> 'd')
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND relname = '${table}' AND attnum > 0 AND NOT attisdropped AND ${
  schema ? `nspname = '${schema}'` : 'coalesce(c.oid = to_regclass(quote_ident(relname)), true)'
} ORDER BY attnum`;

const mysqlColumns = (table: string): string => `
SELECT table_name, column_name, data_type FROM information_schema.columns
WHERE table_schema = DATABASE() AND LOWER(table_name) = LOWER('${table}') ORDER BY ordinal_position`;

/** In the expressions, ? stands for the column. */
const fromMysql: readonly (readonly [mysql: RegExp, type: string, read?: string])[] = [
  [/^(tiny|small|medium|)int$|^year$/, 'bigint'],
  [/^(bigint|decimal)$/, 'numeric'],
  [/^bit$/, 'numeric', '? + 0'],
  [/^(float|double)$/, 'double precision'],
  [/^date$/, 'date'],
  [/^time$/, 'interval'],
  [/^datetime$/, 'timestamp'],
  [/^timestamp$/, 'timestamptz', `CONCAT(CONVERT_TZ(?, @@time_zone, '+00:00'), '+00')`],
  [/^json$/, 'jsonb'],
  [/^uuid$/, 'uuid'],
  [/char|text|enum|set|inet/, 'text'],
  [/./, 'bytea', `CONCAT('\\\\x', HEX(?))`],
];

/** Other types remain text. */
const toMysql: readonly (readonly [type: RegExp, convert: string])[] = [
  [/^(smallint|integer|bigint)$/, 'CAST(? AS SIGNED)'],
  [/^numeric(\([1-5]?\d,[12]?\d\))$/, 'CAST(? AS DECIMAL$1)'],
  [/^numeric[^[]*$/, 'CAST(? AS DECIMAL(65, 24))'],
  [/^(real|double precision)$/, '? + 0e0'],
  [/^boolean$/, `? = 't'`],
  [/^date$/, 'CAST(? AS DATE)'],
  [/^timestamp.* without time zone$/, 'CAST(? AS DATETIME(6))'],
  [/^timestamp.* with time zone$/, `CONVERT_TZ(CAST(? AS DATETIME(6)), '+00:00', @@time_zone)`],
  [/^bytea$/, 'UNHEX(SUBSTRING(?, 3))'],
];

/** Returns undefined unless exactly one table or view has the name. */
export async function findTable(database: SqlDatabase, table: string, schema = ''): Promise<Table | undefined> {
  const { data, dialect } = database;
  const isPostgres = dialect === 'postgres';
  if (schema && !isPostgres) return undefined;
  const sql = (isPostgres ? postgresColumns : mysqlColumns)(data.escape(table), data.escape(schema));
  const rows = (await data.query(sql)).rows as [id: string, name: string, type: string][];
  const [id, other] = new Set(rows.map(([one]) => one));
  if (!id || other) return undefined;
  const columns = rows.map(([, name, own]) => {
    const quoted = quoteName(name, dialect);
    if (isPostgres) return { name, type: own, read: quoted };
    const [, type = '', read = '?'] = fromMysql.find(([pattern]) => pattern.test(own)) ?? [];
    return { name: name.toLowerCase(), type, read: read.replace('?', () => quoted) };
  });
  return { database, id: isPostgres ? id : quoteName(id, dialect), columns };
}

/** Returns undefined if the table has too many rows. */
export async function copyOf({ database, id, columns }: Table, target: SqlDatabase): Promise<string | undefined> {
  const values = columns.map(({ type, read }) =>
    target.dialect !== 'postgres' && type.endsWith(' with time zone') ? `${read} AT TIME ZONE 'UTC'` : read,
  );
  const { rows } = await database.data.query(`SELECT ${values} FROM ${id} LIMIT ${maxCopiedRows + 1}`);
  if (rows.length > maxCopiedRows) return undefined;
  return subqueries[target.dialect](columns, rows, (value) => `'${target.data.escape(value)}'`);
}

type Subquery = (columns: readonly Column[], rows: QueryResult['rows'], literal: (value: string) => string) => string;

const subqueries: Readonly<Record<SqlDialect, Subquery>> = {
  postgres(columns, rows, literal) {
    const element = (value?: string | null): string =>
      value == null ? 'NULL' : `"${value.replace(/["\\]/g, '\\$&')}"`;
    const arrays = columns.map((_, i) => `${literal(`{${rows.map((row) => element(row[i]))}}`)}::text[]`);
    const values = columns.map(({ name, type }, i) => `c${i}::${type} AS ${quoteName(name, 'postgres')}`);
    return `(SELECT ${values} FROM unnest(${arrays}) AS copied (${columns.map((_, i) => `c${i}`)}))`;
  },
  mariadb(columns, rows, literal) {
    // Some versions read a JSON null as text, but all read a missing key as NULL.
    const objects = rows.map((row) => Object.fromEntries(row.map((value, i) => [`c${i}`, value ?? undefined])));
    // A binary collation can be compared with any other. Only a short column can get an index.
    const fields = columns.map((_, i) => {
      const type = rows.some((row) => (row[i]?.length ?? 0) > 100) ? 'LONGTEXT' : 'VARCHAR(100)';
      return `c${i} ${type} CHARACTER SET utf8mb4 COLLATE utf8mb4_bin PATH '$.c${i}' ERROR ON ERROR`;
    });
    const values = columns.map(({ name, type }, i) => {
      const [pattern, convert] = toMysql.find(([one]) => one.test(type)) ?? [/.+/, '?'];
      return `${type.replace(pattern, convert).replace('?', `c${i}`)} AS ${quoteName(name, 'mariadb')}`;
    });
    // The limit makes the server parse the rows only once.
    return `(SELECT ${values} FROM JSON_TABLE(${literal(JSON.stringify(objects))}, '$[*]' COLUMNS (${fields})) AS copied LIMIT ${maxCopiedRows})`;
  },
};
