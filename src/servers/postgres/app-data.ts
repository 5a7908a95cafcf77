/**
 * Resets an application's Postgres data by deleting and refilling the tables that changed. TRUNCATE and template
 * databases are much slower, and the latter would close the application's connections.
 */
import type { Client, QueryArrayConfig, QueryArrayResult } from 'pg';
import type { Endpoint } from '../core/admin.ts';
import {
  type AppData,
  type Column,
  dataTimeout,
  type QueryResult,
  type SqlData,
  type TableStamps,
} from '../core/app-data.ts';
import type { ScriptOptions, ScriptSession } from '../scripts/session.ts';
import { connectPostgres, disconnect, withPostgres } from './connection.ts';
import { PostgresScriptSession } from './script-session.ts';
import { ownSchemas } from './stored-data.ts';
import { ageRows } from './time-skip.ts';

const databasesQuery = 'SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate';

const tablesQuery = `
SELECT format('%I.%I', nspname, relname), string_agg(quote_ident(attname), ', ' ORDER BY attnum)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
WHERE relkind = 'r' AND ${ownSchemas} AND attnum > 0 AND NOT attisdropped AND attgenerated = '' GROUP BY 1`;

/** A sequence that hands out blocks is never reset, because running instances still use their old blocks. */
const sequencesQuery = `
SELECT format('%I.%I', nspname, relname) FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
JOIN pg_namespace n ON n.oid = relnamespace WHERE ${ownSchemas} AND seqincrement = 1 AND seqcache = 1`;

/** Rows are saved as text, so the snapshot does not depend on types that the application may recreate. */
const setup = `
SET session_replication_role = replica; SET synchronous_commit = off; SET lock_timeout = '3s'; SET jit = off;
CREATE TEMPORARY TABLE saved_rows (owner text, content text); CREATE INDEX ON saved_rows (owner)`;

const namesQuery = `
SELECT relname, CASE WHEN relkind = 'r' AND NOT relhassubclass THEN format('%I.%I', nspname, relname) END
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND ${ownSchemas}
UNION ALL SELECT proname, NULL FROM pg_proc JOIN pg_namespace n ON n.oid = pronamespace WHERE ${ownSchemas}`;

const columnsQuery = (table: string): string => `
SELECT json_strip_nulls(json_build_object('table', c.oid::regclass, 'name', attname, 'quoted', quote_ident(attname),
  'type', CASE WHEN base IN ('smallint', 'integer', 'bigint') THEN 'integer' WHEN base = 'numeric' THEN 'decimal'
    WHEN base IN ('real', 'double precision') THEN 'float' WHEN typcategory IN ('S', 'E') THEN 'text'
    WHEN typcategory = 'B' THEN 'boolean' WHEN typcategory = 'D' THEN 'time' ELSE 'other' END,
  'key', (SELECT max(CASE contype WHEN 'p' THEN 'primary' WHEN 'f' THEN 'foreign' END)
    FROM pg_constraint WHERE conrelid = c.oid AND attnum = ANY (conkey)),
  'generated', attidentity <> '' OR EXISTS (SELECT FROM pg_attrdef
    WHERE adrelid = c.oid AND adnum = attnum AND pg_get_expr(adbin, adrelid) LIKE 'nextval(%')))
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
JOIN pg_type t ON t.oid = atttypid, format_type(coalesce(nullif(typbasetype, 0), t.oid), NULL) base
WHERE relkind = 'r' AND ${ownSchemas} AND attnum > 0 AND NOT attisdropped AND lower(relname) = '${table}'
ORDER BY NOT pg_table_is_visible(c.oid), c.oid, attnum`;

/** Any write changes a table's stamp, including a write by a trigger, a function or a cascade. */
const stampOf = (table: string): string => `(SELECT concat(count(*), ' ', sum(xmin::text::bigint)) FROM ONLY ${table})`;

const asText = { getTypeParser: () => String };

/** Runs SQL and returns the last statement's result, with every value as text. */
async function run(client: Client, sql: string): Promise<QueryArrayResult<string[]>> {
  const config = { text: sql, rowMode: 'array', types: asText, query_timeout: dataTimeout } as QueryArrayConfig;
  const result = await client.query<string[]>(config);
  return [result].flat().at(-1) ?? result;
}

/** The snapshot of one database. It is stored in the session, so it lasts as long as the connection. */
class DatabaseSnapshot {
  readonly client: Client;
  readonly #sequences: string[] = [];
  readonly #tableIds = new Map<string, number>();

  constructor(client: Client) {
    this.client = client;
  }

  async save(): Promise<void> {
    const { client } = this;
    await run(client, `${setup}; COMMIT; BEGIN ISOLATION LEVEL REPEATABLE READ`);
    for (const [table = ''] of (await run(client, tablesQuery)).rows) {
      const copy = `INSERT INTO saved_rows SELECT ${client.escapeLiteral(table)}, ROW(t.*)::text FROM ONLY ${table} t`;
      await run(client, `${copy}; SELECT ${this.#stamp(table).store}`);
    }
    for (const [sequence = ''] of (await run(client, sequencesQuery)).rows) {
      const [[value, isCalled] = []] = (await run(client, `SELECT last_value, is_called FROM ${sequence}`)).rows;
      this.#sequences.push(`PERFORM setval(to_regclass(${client.escapeLiteral(sequence)}), ${value}, '${isCalled}');`);
    }
    await run(client, 'COMMIT');
    await this.#defineRestore();
  }

  async restore(thorough: boolean): Promise<void> {
    const { client } = this;
    if (thorough) {
      const { rows } = await run(client, 'SELECT gid FROM pg_prepared_xacts WHERE database = current_database()');
      for (const [id = ''] of rows) await run(client, `ROLLBACK PREPARED ${client.escapeLiteral(id)}`);
      await this.#defineRestore();
    }
    await run(client, 'SELECT pg_temp.restore()');
  }

  #stamp(table: string): { readonly store: string; readonly differs: string } {
    if (!this.#tableIds.has(table)) this.#tableIds.set(table, this.#tableIds.size);
    const name = `'distributed_lab.stamp_${this.#tableIds.get(table)}'`;
    const stamp = stampOf(table);
    return {
      store: `set_config(${name}, ${stamp}, false)`,
      differs: `${stamp} IS DISTINCT FROM current_setting(${name}, true)`,
    };
  }

  /** Defines a function, so that the server plans the statements only once. */
  async #defineRestore(): Promise<void> {
    const { client } = this;
    const refills = (await run(client, tablesQuery)).rows.map(([table = '', columns]) => {
      const { store, differs } = this.#stamp(table);
      // OFFSET 0 keeps the planner from parsing the row again for each column.
      const saved = `SELECT content::${table} AS r FROM saved_rows WHERE owner = ${client.escapeLiteral(table)} OFFSET 0`;
      return `IF ${differs} THEN
        DELETE FROM ONLY ${table};
        INSERT INTO ${table} (${columns}) OVERRIDING SYSTEM VALUE SELECT ${columns} FROM (SELECT (r).* FROM (${saved}) a) b;
        PERFORM ${store};
      END IF;`;
    });
    const body = ['#variable_conflict use_column', 'BEGIN', ...refills, ...this.#sequences, 'END'].join('\n');
    await run(
      client,
      `CREATE OR REPLACE FUNCTION pg_temp.restore() RETURNS void LANGUAGE plpgsql AS ${client.escapeLiteral(body)}`,
    );
  }
}

export class PostgresData implements AppData {
  #endpoint: Endpoint;
  readonly #others = new Map<string, PostgresData>();
  readonly #snapshots: DatabaseSnapshot[] = [];
  readonly #scenario: DatabaseSnapshot[] = [];
  #hasScenario = false;
  #reader: Promise<Client> | undefined;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async saveScenario(): Promise<boolean> {
    await this.save(this.#scenario);
    this.#hasScenario = true;
    return true;
  }

  dropScenario(): void {
    this.#hasScenario = false;
  }

  async save(snapshots = this.#snapshots): Promise<void> {
    for (const { client } of snapshots.splice(0)) await disconnect(client);
    const { rows } = await this.query(databasesQuery);
    for (const [database] of rows) {
      const snapshot = new DatabaseSnapshot(await connectPostgres({ ...this.#endpoint, database: database ?? '' }));
      snapshots.push(snapshot);
      await snapshot.save();
    }
  }

  async restore(thorough: boolean): Promise<void> {
    const snapshots = this.#hasScenario ? this.#scenario : this.#snapshots;
    // A failure must not leave another reset running.
    for (const result of await Promise.allSettled(snapshots.map((snapshot) => snapshot.restore(thorough))))
      if (result.status === 'rejected') throw result.reason;
  }

  async query(sql: string): Promise<QueryResult> {
    this.#reader ??= connectPostgres(this.#endpoint).then(async (client) => {
      await run(client, 'SET default_transaction_read_only = on; SET jit = off; SET standard_conforming_strings = on');
      return client;
    });
    const { fields, rows } = await run(await this.#reader, sql);
    return { columns: fields.map(({ name }) => name), rows };
  }

  escape(value: string): string {
    return value.replaceAll("'", "''");
  }

  async stamps(): Promise<TableStamps> {
    const { rows } = await this.query(namesQuery);
    const { database = '' } = this.#endpoint;
    const tables: TableStamps['tables'][number][] = [];
    for (const [name, id] of rows)
      if (name && id)
        tables.push({ database, name, stamp: `${database} ${id} ${(await this.query(`SELECT ${stampOf(id)}`)).rows}` });
    return { tables, derived: rows.flatMap(([name, id]) => (name && !id ? name : [])) };
  }

  async columns(table: string): Promise<Column[]> {
    const { rows } = await this.query(columnsQuery(this.escape(table)));
    return rows.map(([json]) => ({ key: undefined, ...JSON.parse(json ?? '') }));
  }

  openScript(options: ScriptOptions): Promise<ScriptSession> {
    return PostgresScriptSession.open(this.#endpoint, options);
  }

  /** Leaves no connection open, because the next script may drop the database. */
  async databases(): Promise<Map<string, number>> {
    const rowsIn = async (endpoint: Endpoint, sql: string): Promise<string[][]> =>
      (await withPostgres(endpoint, (client) => run(client, sql))).rows;
    const counts = new Map<string, number>();
    for (const [database = ''] of await rowsIn(this.#endpoint, databasesQuery)) {
      const { length } = await rowsIn({ ...this.#endpoint, database }, tablesQuery);
      counts.set(database, length);
    }
    return counts;
  }

  async create(database: string): Promise<void> {
    await withPostgres(this.#endpoint, async (client) => {
      const { rows } = await run(client, databasesQuery);
      if (!rows.flat().includes(database)) await run(client, `CREATE DATABASE ${client.escapeIdentifier(database)}`);
    });
  }

  in(database: string): SqlData {
    if (database === this.#endpoint.database) return this;
    const other = this.#others.get(database) ?? new PostgresData({ ...this.#endpoint, database });
    this.#others.set(database, other);
    return other;
  }

  async use(database: string): Promise<void> {
    await this.close();
    this.#others.clear();
    this.#reader = undefined;
    this.#endpoint = { ...this.#endpoint, database };
  }

  async isWaiting(session: string): Promise<boolean> {
    return (await this.query(`SELECT unnest(pg_blocking_pids(${Number(session)}))`)).rows.length > 0;
  }

  async age(ms: number): Promise<void> {
    for (const { client } of this.#snapshots) await run(client, ageRows(ms));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#others.values()].map((other) => other.close()));
    await Promise.allSettled([
      this.#reader?.then(disconnect),
      ...[...this.#snapshots, ...this.#scenario].map(({ client }) => disconnect(client)),
    ]);
  }
}
