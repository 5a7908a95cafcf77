/** Resets a MySQL or MariaDB server. A table with a log gets its changed rows back, and any other is refilled. */
import type { Connection } from 'mysql2/promise';
import { systemDatabases } from './admin.ts';
import { loggedTables, logLength, logOf, logPrefix, startLog, stopLog } from './change-log.ts';
import { columnsOf, run, type TableName } from './tables.ts';

/** A reset must accept every value that a dump has stored, such as a zero date. */
export const lenient = `sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'`;

/** A cascade fires no trigger, and neither does truncating a partition, so a log can be incomplete. */
const tablesQuery = `
SELECT table_schema, table_name, auto_increment,
  engine = 'InnoDB' AND table_type = 'BASE TABLE', create_options NOT LIKE '%partitioned%'
FROM information_schema.tables WHERE table_schema NOT IN ${systemDatabases} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')`;
const cascadesQuery = `
SELECT table_name FROM information_schema.referential_constraints WHERE constraint_schema = ? AND table_name = ?
  AND (update_rule NOT IN ('RESTRICT', 'NO ACTION') OR delete_rule NOT IN ('RESTRICT', 'NO ACTION'))`;

interface Table extends TableName {
  readonly nextId: string | undefined;
  readonly canLog: boolean;
  /** See {@link logLength}. It is undefined if the table has no log. */
  logged?: number;
  /** It is undefined if the log has every change. */
  checksum?: string | undefined;
}

interface SavedTable extends Table {
  readonly copy: string;
  readonly columns: string[];
  /** The primary key, if the table has a log. */
  readonly key: string | undefined;
  readonly refill: string;
  /** The statements that turn the base's rows into the scenario's, and log the keys for the next reset. */
  readonly patch?: string;
}

/**
 * Hibernate emulates a sequence with a table, and by default takes 50 IDs at a time. Running instances still use their
 * blocks, so rewinding that table would cause negative and duplicate IDs.
 */
const rewind = (table: string, copy: string): string =>
  `UPDATE ${table} t, ${copy} c SET t.next_val = c.next_val WHERE (t.next_val - c.next_val) % 50 <> 0`;

/** Replaces the rows whose keys are in the table `keys` with those of `source`. The left table gives a key its case. */
const replace = ({ id, columns, key }: SavedTable, keys: string, source: string): string => `
DELETE ${id} FROM ${keys} JOIN ${id} USING (${key});
INSERT INTO ${id} (${columns}) SELECT ${columns} FROM ${source} JOIN (SELECT DISTINCT * FROM ${keys}) k USING (${key})`;

async function addChecksums(client: Connection, tables: readonly Table[]): Promise<void> {
  if (tables.length === 0) return;
  const [sums] = await run(client, `CHECKSUM TABLE ${tables.map(({ id }) => id)}`);
  for (const [i, table] of tables.entries()) table.checksum = sums[i]?.[1];
}

export async function tablesOf(client: Connection): Promise<Table[]> {
  const hasLog = await loggedTables(client);
  const [tables, unsure]: [Table[], Table[]] = [[], []];
  for (const [schema = '', name = '', nextId, canLog, isWhole] of (await run(client, tablesQuery))[0]) {
    const table: Table = { schema, name, id: client.format('??.??', [schema, name]), nextId, canLog: canLog === '1' };
    tables.push(table);
    if (hasLog(table)) table.logged = await logLength(client, table);
    const isComplete = hasLog(table) && isWhole === '1' && !(await run(client, cascadesQuery, [schema, name]))[0][0];
    if (!isComplete) unsure.push(table);
  }
  await addChecksums(client, unsure);
  return tables;
}

/** Runs statements in one transaction. MariaDB cannot disable triggers, so they are dropped and then recreated. */
export async function withoutTriggers(client: Connection, statements: ReadonlyMap<TableName, string>): Promise<void> {
  if (statements.size === 0) return;
  const definitions: [context: string, sql: string][] = [];
  try {
    const [triggers] = await run(
      client,
      `SELECT trigger_name, event_object_schema, event_object_table FROM information_schema.triggers
       WHERE event_object_schema IN (${client.escape([...statements.keys()].map(({ schema }) => schema))})
         AND trigger_name NOT LIKE '${logPrefix}%' ORDER BY action_order`,
    );
    for (const { schema, name } of statements.keys()) {
      for (const [trigger = ''] of triggers.filter((row) => row[1] === schema && row[2] === name)) {
        const [[[, mode, sql = '', , collation] = []]] = await run(client, 'SHOW CREATE TRIGGER ??.??', [
          schema,
          trigger,
        ]);
        await run(client, 'DROP TRIGGER ??.??', [schema, trigger]);
        definitions.push([
          client.format('USE ??; SET sql_mode = ?, collation_connection = ?', [schema, mode, collation]),
          sql,
        ]);
      }
    }
    await run(client, ['BEGIN', ...statements.values(), 'COMMIT'].join('; '));
  } catch (error) {
    await run(client, 'ROLLBACK');
    throw error;
  } finally {
    // A trigger keeps the settings that it was created with.
    for (const [context, sql] of definitions)
      await run(client, `${context}; ${sql}`).finally(() => run(client, `SET NAMES utf8mb4, ${lenient}`));
  }
}

async function store(client: Connection, name: string, definition: string): Promise<void> {
  await run(client, `DROP TEMPORARY TABLE IF EXISTS ${name}; CREATE TEMPORARY TABLE ${name} ${definition}`);
}

async function saveTable(client: Connection, table: Table, name: string, key?: string): Promise<SavedTable> {
  const columns = await columnsOf(client, table);
  const copy = `${client.escapeId(table.schema)}.distributed_lab_${name}`;
  await store(client, copy, `${key ? `(PRIMARY KEY (${key}))` : ''} AS SELECT ${columns} FROM ${table.id}`);
  const refill = `DELETE FROM ${table.id}; INSERT INTO ${table.id} (${columns}) SELECT ${columns} FROM ${copy}`;
  const isSequence = `${columns}` === '`next_val`' && (await run(client, `SELECT 1 FROM ${copy}`))[0].length === 1;
  return { ...table, copy, columns, key, refill: isSequence ? rewind(table.id, copy) : refill };
}

/** Saves the logged rows. Returns undefined if any other row has changed. */
async function savePatch(client: Connection, table: Table, base: SavedTable): Promise<SavedTable | undefined> {
  const { id, copy, columns, key } = base;
  const [log, keys, rows] = [logOf(table), `${copy}_keys`, `${copy}_rows`];
  const same = columns
    .map((one) => `t.${one} <=> c.${one} AND CAST(t.${one} AS BINARY) <=> CAST(c.${one} AS BINARY)`)
    .join(' AND ');
  const missed = `SELECT 1 FROM ${copy} c WHERE (${key}) NOT IN (SELECT * FROM ${log})
    AND NOT EXISTS (SELECT 1 FROM ${id} t WHERE ${same}) LIMIT 1`;
  if (table.logged === -1 || (table.checksum !== base.checksum && (await run(client, missed))[0][0])) return undefined;
  await store(client, keys, `AS SELECT DISTINCT * FROM ${log}`);
  await store(client, rows, `AS SELECT ${columns} FROM ${id} JOIN ${keys} USING (${key})`);
  return { ...base, ...table, patch: `${replace(base, keys, rows)}; INSERT INTO ${log} SELECT * FROM ${keys}` };
}

const countReplaces = async (client: Connection): Promise<string> =>
  String((await run(client, `SHOW GLOBAL STATUS LIKE 'Com_replace%'`))[0]);

/** The copies are temporary tables, so every method needs the same connection. */
export class ServerSnapshot {
  /** The tables that the next reset must refill, whatever their logs say. */
  readonly stale = new Set<string>();
  readonly #base = new Map<string, SavedTable>();
  #scenario: Map<string, SavedTable> | undefined;
  #replaces = '';

  async save(client: Connection): Promise<void> {
    this.#base.clear();
    this.#replaces = await countReplaces(client);
    const keys = new Map<string, string | undefined>();
    for (const table of await tablesOf(client))
      if (table.canLog) keys.set(table.id, await startLog(client, table).catch(() => undefined));
    for (const [i, table] of (await tablesOf(client)).entries())
      this.#base.set(table.id, await saveTable(client, table, `saved_${i}`, keys.get(table.id)));
  }

  async saveScenario(client: Connection): Promise<boolean> {
    const scenario = new Map<string, SavedTable>();
    for (const [i, table] of (await tablesOf(client)).entries()) {
      const base = this.#base.get(table.id);
      if (!base || this.stale.has(table.id)) return false;
      let saved: SavedTable | undefined = { ...base, ...table };
      if (base.key && table.logged !== undefined) saved = await savePatch(client, table, base);
      else if (table.checksum !== base.checksum) saved = await saveTable(client, table, `scenario_${i}`);
      if (!saved) return false;
      scenario.set(table.id, saved);
    }
    this.#scenario = scenario;
    return true;
  }

  dropScenario(): void {
    this.#scenario = undefined;
  }

  async restore(client: Connection): Promise<void> {
    const saved = this.#scenario ?? this.#base;
    const tables = await tablesOf(client);
    const statements = new Map<Table, string>();
    for (const table of tables) {
      const sql = this.#undo(table, saved.get(table.id));
      if (sql) statements.set(table, sql);
    }
    await withoutTriggers(client, statements);
    this.stale.clear();
    const unsure = [...statements.keys()].filter(({ id, checksum }) => saved.get(id)?.key && checksum);
    await addChecksums(client, unsure);
    // A table that has lost its log was just refilled, and needs a checksum from now on.
    for (const { id, logged, checksum } of unsure)
      if (logged === undefined) (saved.get(id) as Table).checksum = checksum;
    // Such a table now differs only by what its log has missed.
    const missed = unsure.filter(({ id, checksum }) => checksum !== saved.get(id)?.checksum);
    await withoutTriggers(
      client,
      new Map(missed.map((one) => [one, this.#undo({ ...one, logged: -1 }, saved.get(one.id))])),
    );
    for (const { id, nextId } of tables) {
      const wanted = saved.get(id)?.nextId ?? '1';
      if (nextId && nextId !== wanted) await run(client, `ALTER TABLE ${id} AUTO_INCREMENT = ${wanted}`);
    }
    // A DELETE trigger changes how REPLACE works, and with it the number of affected rows.
    const logged = tables.filter((table) => table.logged !== undefined);
    if (logged.length > 0 && (await countReplaces(client)) !== this.#replaces)
      for (const table of logged) await stopLog(client, table);
  }

  /** Returns the statements that restore a table, or '' if it has not changed. */
  #undo(table: Table, saved: SavedTable | undefined): string {
    const { id, logged, checksum } = table;
    if (!saved) return `DELETE FROM ${id}`;
    const { key, copy, refill, patch = 'DO 0' } = saved;
    const isSame = checksum === saved.checksum;
    if (!key || logged === undefined) return isSame && checksum ? '' : `${refill}; ${patch}`;
    const isLost = logged < 0 || this.stale.has(id);
    if (isSame && !isLost && logged === 0) return '';
    return `${isLost ? refill : replace(saved, logOf(table), copy)}; DELETE FROM ${logOf(table)}; ${patch}`;
  }
}
