/** Queries, resets and ages an application's MySQL or MariaDB data. */
import type { Connection } from 'mysql2/promise';
import type { Endpoint } from '../core/admin.ts';
import type { AppData, Column, QueryResult, SqlData, TableStamps } from '../core/app-data.ts';
import type { ScriptOptions, ScriptSession } from '../scripts/session.ts';
import { systemDatabases } from './admin.ts';
import { unlogged } from './change-log.ts';
import { connectMariaDb, disconnect } from './connection.ts';
import { MariaDbScriptSession } from './script-session.ts';
import { lenient, ServerSnapshot, tablesOf, withoutTriggers } from './snapshot.ts';
import { columnsOf, run, type TableName } from './tables.ts';
import { rollBackPrepared } from './xa-branches.ts';

const setup = `SET foreign_key_checks = 0, innodb_lock_wait_timeout = 3, lock_wait_timeout = 3, innodb_strict_mode = OFF,
  autocommit = 1, ${unlogged} = 1, ${lenient}`;

/** Each is set only if the server has it. */
const globalSettings: Readonly<Record<string, number>> = {
  // Recent MariaDB rejects a stale write by default, which would hide the lost updates that MySQL allows.
  innodb_snapshot_isolation: 0,
  // The data is temporary, so commits need not wait for the disk.
  innodb_flush_log_at_trx_commit: 2,
  // Dumps have long statements, and foreign keys that MySQL 8.4 rejects by default.
  max_allowed_packet: 2 ** 30,
  restrict_fk_on_non_standard_key: 0,
};
/** Backslashes must escape, whichever SQL mode the application has made the default. */
const readOnly = `SET SESSION TRANSACTION READ ONLY; SET autocommit = 1, sql_mode = REPLACE(@@sql_mode, 'NO_BACKSLASH_ESCAPES', '')`;

const columnsQuery = `
SELECT NULLIF(table_schema, DATABASE()), table_name, column_name,
  CASE WHEN column_type LIKE 'tinyint(1)%' OR column_type = 'bit(1)' THEN 'boolean'
    WHEN data_type IN ('tinyint', 'smallint', 'mediumint', 'int', 'bigint') THEN 'integer'
    WHEN data_type = 'decimal' THEN 'decimal' WHEN data_type IN ('float', 'double') THEN 'float'
    WHEN data_type IN ('date', 'time', 'datetime', 'timestamp', 'year') THEN 'time'
    WHEN character_set_name IS NOT NULL THEN 'text' ELSE 'other' END,
  CASE WHEN column_key = 'PRI' THEN 'primary' WHEN (table_schema, table_name, column_name) IN (
    SELECT table_schema, table_name, column_name FROM information_schema.key_column_usage
    WHERE referenced_table_name IS NOT NULL) THEN 'foreign' END,
  extra LIKE '%auto_increment%'
FROM information_schema.columns WHERE table_schema NOT IN ${systemDatabases} AND LOWER(table_name) = ?
ORDER BY 1, 2, ordinal_position`;

/** Asks the server, because the reserved words differ between versions. */
async function quoteIfNeeded(client: Connection, name: string): Promise<string> {
  const isPlain = /^[a-z_]\w*$/i.test(name) && (await run(client, `SELECT 1 AS ${name}`).catch(() => false));
  return isPlain ? name : client.escapeId(name);
}

export class MariaDbData implements AppData {
  #endpoint: Endpoint;
  readonly #others = new Map<string, MariaDbData>();
  readonly #snapshot = new ServerSnapshot();
  /** Keyed by the statement that configures the connection. */
  readonly #clients = new Map<string, Promise<Connection>>();

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  async configure(): Promise<void> {
    const client = await this.#connect(setup);
    const [variables] = await run(client, 'SHOW GLOBAL VARIABLES');
    for (const [name = ''] of variables)
      if (name in globalSettings) await run(client, `SET GLOBAL ${name} = ${globalSettings[name]}`);
  }

  async save(): Promise<void> {
    await this.#snapshot.save(await this.#connect(setup));
  }

  async saveScenario(): Promise<boolean> {
    return this.#snapshot.saveScenario(await this.#connect(setup));
  }

  dropScenario(): void {
    this.#snapshot.dropScenario();
  }

  async restore(thorough: boolean): Promise<void> {
    const client = await this.#connect(setup);
    if (thorough) await rollBackPrepared(client);
    await this.#snapshot.restore(client);
  }

  async query(sql: string): Promise<QueryResult> {
    const [rows, fields] = await run(await this.#connect(readOnly), sql);
    // Several statements return nested results, which cannot be checked.
    if (!fields?.[0]?.name) return { columns: [], rows: [] };
    return { columns: fields.map(({ name }) => name), rows };
  }

  /** Either kind of quote can enclose a string. */
  escape(value: string): string {
    return value.replace(/[\\'"]/g, '\\$&');
  }

  async stamps(): Promise<TableStamps> {
    const client = await this.#connect(setup);
    const [derived] = await run(
      client,
      `SELECT table_name FROM information_schema.views WHERE table_schema NOT IN ${systemDatabases}
       UNION SELECT routine_name FROM information_schema.routines WHERE routine_schema NOT IN ${systemDatabases}`,
    );
    const tables = (await tablesOf(client)).map(({ schema, name, id, checksum, logged }) => ({
      database: schema,
      name,
      stamp: `${id} ${checksum ?? logged}`,
    }));
    return { tables, derived: derived.flat() };
  }

  async columns(table: string): Promise<Column[]> {
    const client = await this.#connect(readOnly);
    const [rows] = await run(client, columnsQuery, [table]);
    const quote = (name: string): Promise<string> => quoteIfNeeded(client, name);
    return Promise.all(
      rows.map(async ([schema, owner = '', name = '', type, key, generated]) => ({
        table: `${schema ? `${await quote(schema)}.` : ''}${await quote(owner)}`,
        name,
        quoted: await quote(name),
        type: type as Column['type'],
        key: (key ?? undefined) as Column['key'],
        generated: generated === '1',
      })),
    );
  }

  openScript(options: ScriptOptions): Promise<ScriptSession> {
    return MariaDbScriptSession.open(this.#endpoint, options);
  }

  async databases(): Promise<Map<string, number>> {
    const [rows] = await run(
      await this.#connect(setup),
      `SELECT schema_name, COUNT(table_name) FROM information_schema.schemata
       LEFT JOIN information_schema.tables ON table_schema = schema_name
       WHERE schema_name NOT IN ${systemDatabases} GROUP BY 1 ORDER BY 1`,
    );
    return new Map(rows.map(([name = '', count]) => [name, Number(count)]));
  }

  async create(database: string): Promise<void> {
    const client = await this.#connect(setup);
    await run(client, `CREATE DATABASE IF NOT EXISTS ??`, [database]);
  }

  in(database: string): SqlData {
    if (database === this.#endpoint.database) return this;
    const other = this.#others.get(database) ?? new MariaDbData({ ...this.#endpoint, database });
    this.#others.set(database, other);
    return other;
  }

  async use(database: string): Promise<void> {
    await this.close();
    this.#others.clear();
    this.#clients.clear();
    this.#endpoint = { ...this.#endpoint, database };
  }

  /** InnoDB's lock tables are cached for too long, so this method reads its status report. */
  async isWaiting(session: string): Promise<boolean> {
    const id = Number(session);
    const { rows } = await this.query(
      `SELECT state FROM information_schema.processlist WHERE id = ${id} AND info IS NOT NULL`,
    );
    if (!rows[0]) return false;
    if (/^(Waiting for .*|User |Table )lock$/i.test(rows[0][0] ?? '')) return true;
    const status = (await this.query('SHOW ENGINE INNODB STATUS')).rows[0]?.[2] ?? '';
    // The report of the latest deadlock has the same format, and comes first.
    const current = status.slice(status.indexOf('\nTRANSACTIONS\n'));
    return new RegExp(`^LOCK WAIT .*\\n\\w+ thread id ${id},`, 'm').test(current);
  }

  /** Changes nothing if a transaction has locked any of the rows, or if a constraint rejects the change. */
  async age(ms: number): Promise<void> {
    const client = await this.#connect(setup);
    const updates = new Map<TableName, string>();
    for (const table of await tablesOf(client)) {
      const columns = await columnsOf(client, table, `data_type IN ('datetime', 'timestamp')`);
      // Arithmetic on a zero date gives NULL.
      const changes = columns.map((one) => `${one} = COALESCE(${one} - INTERVAL ${ms * 1000} MICROSECOND, ${one})`);
      const lock = `SELECT MAX(${columns[0]}) FROM ${table.id} USE INDEX () FOR UPDATE NOWAIT`;
      if (changes.length > 0) updates.set(table, `${lock}; UPDATE ${table.id} SET ${changes.join(', ')}`);
    }
    for (const { id } of updates.keys()) this.#snapshot.stale.add(id);
    await withoutTriggers(client, updates).catch((error: { readonly sqlState?: string }) => {
      if (!error.sqlState) throw error;
    });
  }

  async close(): Promise<void> {
    await Promise.all([...this.#others.values()].map((other) => other.close()));
    await Promise.allSettled([...this.#clients.values()].map((client) => client.then(disconnect)));
  }

  #connect(settings: string): Promise<Connection> {
    const client =
      this.#clients.get(settings) ??
      connectMariaDb(this.#endpoint).then((opened) => run(opened, settings).then(() => opened));
    this.#clients.set(settings, client);
    return client;
  }
}
