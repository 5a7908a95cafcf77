/** Queries, resets and ages an application's Postgres data. */
import type { Client } from 'pg';
import type { Endpoint } from '../core/admin.ts';
import type { AppData, Column, QueryResult, SqlData, TableStamps } from '../core/app-data.ts';
import type { ScriptOptions, ScriptSession } from '../scripts/session.ts';
import { connectPostgres, disconnect, withPostgres } from './connection.ts';
import { PostgresScriptSession } from './script-session.ts';
import { DatabaseSnapshot, run, stampOf, tablesQuery } from './snapshot.ts';
import { ownSchemas } from './stored-data.ts';
import { ageRows } from './time-skip.ts';

const databasesQuery = 'SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate';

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

export class PostgresData implements AppData {
  #endpoint: Endpoint;
  readonly #others = new Map<string, PostgresData>();
  readonly #snapshots: DatabaseSnapshot[] = [];
  #reader: Promise<Client> | undefined;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async save(): Promise<void> {
    for (const { client } of this.#snapshots.splice(0)) await disconnect(client);
    const { rows } = await this.query(databasesQuery);
    for (const [database] of rows) {
      const snapshot = new DatabaseSnapshot(await connectPostgres({ ...this.#endpoint, database: database ?? '' }));
      this.#snapshots.push(snapshot);
      await snapshot.save();
    }
  }

  async saveScenario(): Promise<boolean> {
    for (const snapshot of this.#snapshots) await snapshot.saveScenario();
    return true;
  }

  dropScenario(): void {
    for (const snapshot of this.#snapshots) snapshot.dropScenario();
  }

  async restore(thorough: boolean): Promise<void> {
    // A failure must not leave another reset running.
    for (const result of await Promise.allSettled(this.#snapshots.map((snapshot) => snapshot.restore(thorough))))
      if (result.status === 'rejected') throw result.reason;
  }

  #read(): Promise<Client> {
    this.#reader ??= connectPostgres(this.#endpoint).then(async (client) => {
      await run(client, 'SET default_transaction_read_only = on; SET jit = off; SET standard_conforming_strings = on');
      return client;
    });
    return this.#reader;
  }

  async query(sql: string): Promise<QueryResult> {
    const { fields, rows } = await run(await this.#read(), sql);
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
        tables.push({ database, name, stamp: `${database} ${id} ${await stampOf(await this.#read(), id)}` });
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
      ...this.#snapshots.map(({ client }) => disconnect(client)),
    ]);
  }
}
