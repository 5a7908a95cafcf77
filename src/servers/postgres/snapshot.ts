/**
 * Resets a Postgres database. TRUNCATE and template databases are slow, and the latter would close connections.
 * A small table is refilled, which keeps the order of its rows. In a large one, a trigger logs the place (ctid) of every
 * row version that appears or disappears, and only those rows are replaced.
 */
import type { Client, QueryArrayConfig, QueryArrayResult } from 'pg';
import { dataTimeout, maxRefilledRows } from '../core/app-data.ts';
import { ownSchemas } from './stored-data.ts';

export const tablesQuery = `
SELECT format('%I.%I', nspname, relname), string_agg(quote_ident(attname), ', ' ORDER BY attnum)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_attribute ON attrelid = c.oid
WHERE relkind = 'r' AND ${ownSchemas} AND attnum > 0 AND NOT attisdropped AND attgenerated = '' GROUP BY 1`;

/** A sequence that hands out blocks is never reset, because running instances still use their old blocks. */
const sequencesQuery = `
SELECT format('%I.%I', nspname, relname) FROM pg_sequence JOIN pg_class c ON c.oid = seqrelid
JOIN pg_namespace n ON n.oid = relnamespace WHERE ${ownSchemas} AND seqincrement = 1 AND seqcache = 1`;

/** The name of the log and of its function. Tools that inspect a schema skip this one, and internal triggers. */
const log = 'information_schema.distributed_lab_changes';

/**
 * Rows are saved as text, so the snapshot does not depend on types that the application may recreate. `origin` gives
 * their order, and `home` is their current place. `layer` is set if only the base or only the scenario has the row.
 */
const setup = `
SET session_replication_role = replica; SET synchronous_commit = off; SET lock_timeout = '3s'; SET jit = off;
SET enable_seqscan = off; SET temp_buffers = '256MB';
CREATE TEMPORARY TABLE saved_rows (owner text COLLATE "C", content text, origin tid, home tid, layer text);
CREATE UNLOGGED TABLE IF NOT EXISTS ${log} (owner oid, place tid);
CREATE OR REPLACE FUNCTION ${log}() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
  IF TG_OP <> 'INSERT' THEN INSERT INTO ${log} VALUES (TG_RELID, OLD.ctid); END IF;
  IF TG_OP <> 'DELETE' THEN INSERT INTO ${log} VALUES (TG_RELID, NEW.ctid); END IF;
  RETURN NULL;
END $$`;

const addTrigger = (table: string): string => `
CREATE TRIGGER distributed_lab AFTER INSERT OR UPDATE OR DELETE ON ${table} FOR EACH ROW
  WHEN (current_setting('distributed_lab.resetting', true) IS DISTINCT FROM 'on') EXECUTE FUNCTION ${log}();
ALTER TABLE ${table} ENABLE ALWAYS TRIGGER distributed_lab;
UPDATE pg_trigger SET tgisinternal = true WHERE tgfoid = '${log}'::regproc AND NOT tgisinternal`;

/** Logs the scenario's changes as if a run had made them. The base's own rows have no place in the meantime. */
const dropScenario = `
INSERT INTO ${log} SELECT to_regclass(owner), home FROM saved_rows WHERE layer IS NOT NULL;
DELETE FROM saved_rows WHERE layer = 'scenario'; UPDATE saved_rows SET layer = NULL WHERE layer = 'base'`;

/** Is NULL if a table has no log, and changes if the log misses something, such as TRUNCATE or a disabled trigger. */
const logVersion = (oid: string): string => `(SELECT concat(pg_relation_filenode(tgrelid), '/', xmin)
  FROM pg_trigger WHERE tgrelid = ${oid} AND tgname = 'distributed_lab' AND tgenabled = 'A')`;

const scan = (table: string): string => `(SELECT concat(count(*), ' ', sum(xmin::text::bigint)) FROM ONLY ${table})`;

/** Any write changes a table's stamp, including a write by a trigger, a function or a cascade. */
export async function stampOf(client: Client, table: string): Promise<string> {
  const oid = `${client.escapeLiteral(table)}::regclass`;
  const [[version] = []] = (await run(client, `SELECT ${logVersion(oid)}`)).rows;
  const sql = version ? `SELECT count(*) FROM ${log} WHERE owner = ${oid}` : `SELECT ${scan(table)}`;
  return `${version} ${(await run(client, sql)).rows}`;
}

const asText = { getTypeParser: () => String };

/** Runs SQL and returns the last statement's result, with every value as text. */
export async function run(client: Client, sql: string): Promise<QueryArrayResult<string[]>> {
  const config = { text: sql, rowMode: 'array', types: asText, query_timeout: dataTimeout } as QueryArrayConfig;
  const result = await client.query<string[]>(config);
  return [result].flat().at(-1) ?? result;
}

interface Changes {
  readonly table: string;
  readonly owner: string;
  readonly columns: string;
  readonly hasLog: string;
  /** The conditions that select the changed rows, in the table and in `saved_rows`. */
  readonly live: string;
  readonly saved: string;
}

const copy = ({ table, owner, live, saved }: Changes, layer: string): string => `
UPDATE saved_rows SET layer = 'base', home = '(0,0)' WHERE ${layer} IS NOT NULL AND ${saved};
INSERT INTO saved_rows SELECT ${owner}, ROW(t.*)::text, ctid, ctid, ${layer} FROM ONLY ${table} t WHERE ${live};`;

/** OFFSET 0 keeps the planner from parsing the row again for each column. */
function replace({ table, columns, hasLog, live, saved }: Changes): string {
  const rows = `FROM saved_rows WHERE ${saved} ORDER BY origin, layer OFFSET 0`;
  return `DELETE FROM ONLY ${table} WHERE ${live};
    WITH inserted AS (INSERT INTO ${table} (${columns}) OVERRIDING SYSTEM VALUE
      SELECT ${columns} FROM (SELECT (r).* FROM (SELECT content::${table} AS r ${rows}) a) b RETURNING ctid AS place)
    UPDATE saved_rows SET home = place FROM unnest(ARRAY(SELECT ctid ${rows}), ARRAY(TABLE inserted)) moved (id, place)
    WHERE ctid = id AND ${hasLog};`;
}

/** The snapshot of one database. It is stored in the session, so it lasts as long as the connection. */
export class DatabaseSnapshot {
  readonly client: Client;
  readonly #tableIds = new Map<string, number>();
  #sequences = '';
  #scenarioSequences: string | undefined;

  constructor(client: Client) {
    this.client = client;
  }

  async save(): Promise<void> {
    const { client } = this;
    await run(client, setup);
    for (const [table = ''] of (await run(client, tablesQuery)).rows) {
      const { rows } = await run(client, `SELECT FROM ONLY ${table} OFFSET ${maxRefilledRows} LIMIT 1`);
      // The trigger may exist. If a transaction is in its way, the table is refilled instead.
      if (rows.length > 0) await run(client, addTrigger(table)).catch(() => {});
    }
    this.#sequences = await this.#copy('NULL');
    await run(
      client,
      'CREATE INDEX ON saved_rows (owner, home); CREATE INDEX ON saved_rows (layer) WHERE layer IS NOT NULL',
    );
    await this.#defineRestore();
  }

  async saveScenario(): Promise<void> {
    await run(this.client, dropScenario);
    this.#scenarioSequences = await this.#copy(`'scenario'`);
  }

  dropScenario(): void {
    this.#scenarioSequences = undefined;
  }

  async restore(thorough: boolean): Promise<void> {
    const { client } = this;
    if (thorough) {
      const { rows } = await run(client, 'SELECT gid FROM pg_prepared_xacts WHERE database = current_database()');
      for (const [id = ''] of rows) await run(client, `ROLLBACK PREPARED ${client.escapeLiteral(id)}`);
      await this.#defineRestore();
    }
    const layer = this.#scenarioSequences ?? `${dropScenario}; ${this.#sequences}`;
    await run(client, `SET LOCAL distributed_lab.resetting = on; ${layer}; SELECT pg_temp.restore()`);
  }

  /** Saves the changed rows, and returns the statements that restore the sequences. */
  async #copy(layer: string): Promise<string> {
    const { client } = this;
    const block = await this.#forChanges((changes) => copy(changes, layer));
    await run(client, `SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; DO ${block}`);
    const statements: string[] = [];
    for (const [sequence = ''] of (await run(client, sequencesQuery)).rows) {
      const [[value, isCalled] = []] = (await run(client, `SELECT last_value, is_called FROM ${sequence}`)).rows;
      statements.push(`SELECT setval(to_regclass(${client.escapeLiteral(sequence)}), ${value}, '${isCalled}')`);
    }
    return statements.join('; ');
  }

  /** Defines a function, so that the server plans the statements only once. */
  async #defineRestore(): Promise<void> {
    const block = await this.#forChanges(replace);
    await run(this.client, `CREATE OR REPLACE FUNCTION pg_temp.restore() RETURNS void LANGUAGE plpgsql AS ${block}`);
  }

  /** Returns quoted PL/pgSQL that handles each table's changes since such code last ran. */
  async #forChanges(handle: (changes: Changes) => string): Promise<string> {
    const { client } = this;
    const blocks = (await run(client, tablesQuery)).rows.map(([table = '', columns = '']) => {
      if (!this.#tableIds.has(table)) this.#tableIds.set(table, this.#tableIds.size);
      const setting = `'distributed_lab.stamp_${this.#tableIds.get(table)}'`;
      const owner = client.escapeLiteral(table);
      const version = logVersion(`${owner}::regclass`);
      const stamp = `coalesce(${version}, ${scan(table)})`;
      const saved = `owner = ${owner} AND layer IS DISTINCT FROM 'base'`;
      const all = { table, owner, columns, hasLog: `${version} IS NOT NULL`, live: 'true', saved };
      return `WITH taken AS (DELETE FROM ${log} WHERE owner = ${owner}::regclass RETURNING place)
        SELECT array_agg(place) INTO logged_places FROM taken;
        IF ${stamp} IS DISTINCT FROM current_setting(${setting}, true) OR logged_places IS NOT NULL AND ${version} IS NULL THEN
          ${handle(all)} PERFORM set_config(${setting}, ${stamp}, false);
        ELSIF logged_places IS NOT NULL THEN
          ${handle({ ...all, live: 'ctid = ANY (logged_places)', saved: `${saved} AND home = ANY (logged_places)` })}
        END IF;`;
    });
    return client.escapeLiteral(
      `#variable_conflict use_column\nDECLARE logged_places tid[]; BEGIN ${blocks.join('\n')} END`,
    );
  }
}
