/** Samples the transactions and locks in all databases of a Postgres server. It reads only system views and catalogs. */
import type { Client } from 'pg';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { SampledSession, SqlSample } from '../core/sample-types.ts';
import { type Limitation, maxStatementLength, type Sampler, type SamplerOptions } from '../core/sampler.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { isOlder, oldestVersions } from '../core/versions.ts';
import { connectPostgres, disconnect, serverVersion } from './connection.ts';
import { samplerName, TableNames } from './sampler-tables.ts';
import { lockViews, type Waiter, waitersView } from './transactions.ts';

interface TableUser {
  readonly database: string;
  readonly relations: readonly number[];
}

interface SessionRow extends TableUser {
  readonly pid: number;
  readonly name: string;
  readonly state: string | null;
  readonly statement: string;
  readonly transactionAge: number | null;
  readonly stateAge: number | null;
  /**
   * True for background processes such as autovacuum and replication. These processes are relevant only when they are
   * involved in a lock wait.
   */
  readonly background: boolean;
}

interface AdvisoryRow {
  readonly key: string;
  readonly database: string;
  readonly pid: number | null;
  readonly shared: boolean;
  readonly granted: boolean;
}

interface Result {
  readonly privileged: boolean;
  readonly contended: boolean;
  readonly sessions: readonly SessionRow[];
  readonly prepared: readonly (TableUser & { readonly gid: string; readonly age: number })[];
  readonly advisory: readonly AdvisoryRow[];
  readonly waiters?: readonly Waiter[];
}

const asJson = (select: string): string => `(SELECT coalesce(json_agg(r), '[]') FROM (${select}) r)`;
const ageOf = (column: string): string => `1e9 * extract(epoch FROM clock_timestamp() - ${column})`;

/**
 * Every transaction holds a lock on its own virtual ID. The sampler uses this lock to detect open transactions when it
 * lacks permission to read session states.
 */
const views = `${lockViews('all')},
held AS (
  SELECT pid, CASE WHEN pid IS NULL THEN virtualtransaction END AS prepared_as,
    array_agg(DISTINCT relation::bigint) FILTER (WHERE locktype = 'relation' AND granted AND mode <> 'AccessShareLock') AS relations
  FROM locks GROUP BY 1, 2
)`;

const columns = `pg_has_role('pg_read_all_stats', 'USAGE') AS privileged, EXISTS (SELECT FROM locks WHERE NOT granted) AS contended,
${asJson(`SELECT pid, datname AS database, coalesce(nullif(application_name, ''), usename, backend_type, 'postgres') AS name, state,
  CASE WHEN state IS NULL THEN '' ELSE left(query, ${maxStatementLength}) END AS statement,
  ${ageOf('xact_start')} AS "transactionAge", ${ageOf('state_change')} AS "stateAge",
  coalesce(backend_type <> 'client backend', usename IS NULL) AS background, coalesce(relations, '{}') AS relations
  FROM sessions LEFT JOIN held USING (pid)
  WHERE pid <> pg_backend_pid() AND application_name <> '${samplerName}'
    AND (held.pid IS NOT NULL OR state = 'active' OR state LIKE 'idle in%') ORDER BY pid`)} AS sessions,
${asJson(`SELECT gid, g.database, ${ageOf('prepared')} AS age, coalesce(relations, '{}') AS relations FROM gids g
  LEFT JOIN locks own ON own.transactionid = g.transaction AND own.pid IS NULL
  LEFT JOIN held ON prepared_as = own.virtualtransaction ORDER BY gid`)} AS prepared,
${asJson(`SELECT CASE objsubid WHEN 1 THEN (classid::bigint << 32 | objid::bigint)::text ELSE classid::int || ',' || objid::int END AS key,
  datname AS database, pid, mode = 'ShareLock' AS shared, granted
  FROM locks JOIN pg_database d ON d.oid = database WHERE locktype = 'advisory' ORDER BY since, pid`)} AS advisory`;

/** Finding blockers is the most expensive part of a sample, so it is done only while a session is waiting. */
const queries = {
  quiet: `WITH ${views} SELECT ${columns}`,
  contended: `WITH ${views}, ${waitersView} SELECT ${columns}, ${asJson('SELECT * FROM waiters')} AS waiters`,
};

const states: Readonly<Record<string, SampledSession['state']>> = {
  active: 'active',
  'fastpath function call': 'active',
  idle: 'idle',
  'idle in transaction': 'idle-in-transaction',
  'idle in transaction (aborted)': 'idle-in-transaction',
};

type Wait = NonNullable<SampledSession['wait']>;
const waitTypes: Readonly<Record<string, Wait['type']>> = {
  tuple: 'row',
  transactionid: 'row',
  relation: 'table',
  advisory: 'advisory',
};

class PostgresSampler implements Sampler {
  version = '';
  readonly #client: Client;
  readonly #tables: TableNames;
  readonly #mode: SamplerOptions['mode'];
  #privileged = true;
  #contended = false;

  constructor(client: Client, endpoint: SecureEndpoint, { mode }: SamplerOptions) {
    this.#client = client;
    this.#tables = new TableNames(client, endpoint);
    this.#mode = mode;
  }

  async prepare(): Promise<void> {
    if (this.version) return;
    this.version = await serverVersion(this.#client);
    const oldest = oldestVersions.postgres ?? '';
    if (!isOlder(this.version, oldest)) return;
    throw new HumanError(
      'unsupported-server',
      text(`Postgres ${this.version} is too old to inspect.`, `Postgres ${this.version} 版本过旧，无法检查。`),
      text(`Use Postgres ${oldest} or later.`, `请使用 Postgres ${oldest} 或更高版本。`),
    );
  }

  async read(): Promise<SqlSample> {
    let result = await this.#query(this.#contended ? 'contended' : 'quiet');
    if (result.contended && !result.waiters) result = await this.#query('contended');
    this.#contended = result.contended;
    this.#privileged = result.privileged;
    const { waiters = [], prepared, advisory } = result;
    const waiting = new Map(waiters.map((waiter) => [waiter.pid, waiter]));
    const involved = new Set(
      [...waiters, ...waiters.flatMap((waiter) => waiter.sessions), ...advisory].map(({ pid }) => pid),
    );
    const sessions = result.sessions.filter(({ pid, background }) => !background || involved.has(pid));
    const awaited = sessions.flatMap(({ pid, database }) => {
      const relation = waiting.get(pid)?.relation;
      return relation ? [{ database, relations: [relation] }] : [];
    });
    await this.#tables.load([...sessions, ...prepared, ...awaited]);
    return {
      kind: 'sql',
      sessions: sessions.map((row): SampledSession => {
        const waiter = waiting.get(row.pid);
        return {
          id: String(row.pid),
          name: row.name,
          state: states[row.state ?? ''] ?? 'unknown',
          statement: row.statement,
          transactionAge: row.transactionAge ?? undefined,
          stateAge: row.stateAge ?? undefined,
          tables: this.#tablesOf(row),
          ...(waiter ? { wait: this.#waitOf(row, waiter, advisory) } : {}),
        };
      }),
      prepared: prepared.map((row) => ({ gid: row.gid, age: row.age, tables: this.#tablesOf(row) })),
      advisoryLocks: advisory.map(({ pid, ...lock }) => ({ ...lock, session: pid?.toString() })),
    };
  }

  limitations(): Limitation[] {
    const limitations: Limitation[] = [];
    const user = this.#client.escapeIdentifier(this.#client.user ?? '');
    if (!this.#privileged) {
      const grant = `GRANT pg_monitor TO ${user};`;
      limitations.push({
        code: 'partial-privileges',
        text: text(
          `This account cannot see the states and statements of other users' sessions. Ask an administrator to run: ${grant}`,
          `该账号看不到其他用户会话的状态和语句。请让管理员执行：${grant}`,
        ),
      });
    }
    if (this.#tables.denied.size > 0) {
      const databases = [...this.#tables.denied].map((name) => this.#client.escapeIdentifier(name)).join(', ');
      const grant = `GRANT CONNECT ON DATABASE ${databases} TO ${user};`;
      limitations.push({
        code: 'table-names',
        text: text(
          `Table names are missing for databases that this account cannot connect to. Ask an administrator to check pg_hba.conf and run: ${grant}`,
          `该账号无法连接部分数据库，因此看不到其中的表名。请让管理员检查 pg_hba.conf 并执行：${grant}`,
        ),
      });
    }
    return limitations;
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  async #query(name: keyof typeof queries): Promise<Result> {
    // A named statement is planned only once. Use named statements only in the sandbox, because the user's server may
    // be behind a connection pooler that does not support them.
    const { rows } = await this.#client.query<Result>({
      text: queries[name],
      ...(this.#mode === 'sandbox' ? { name } : {}),
    });
    return rows[0] as Result;
  }

  #tablesOf({ database, relations }: TableUser): string[] {
    return relations.flatMap((relation) => this.#tables.get(database, relation) ?? []).sort();
  }

  #waitOf(session: SessionRow, waiter: Waiter, advisory: readonly AdvisoryRow[]): Wait {
    const type = waitTypes[waiter.kind] ?? 'other';
    const tables = this.#tablesOf(session);
    const onlyTable = type === 'row' && tables.length === 1 ? tables[0] : undefined;
    const table = waiter.relation === null ? onlyTable : this.#tables.get(session.database, waiter.relation);
    const key = advisory.find(({ pid, granted }) => pid === session.pid && !granted)?.key;
    // A parallel query is listed once for each of its workers.
    const blockers = [...new Set(waiter.sessions.map(({ pid }) => String(pid)))];
    return {
      type,
      name: key ?? table ?? waiter.kind,
      age: waiter.age ?? undefined,
      blockers: [
        ...blockers.map((id) => ({ session: id })),
        ...waiter.prepared.map(({ prepared }) => ({ gid: prepared, inferred: false })),
      ],
    };
  }
}

export async function openPostgresSampler(endpoint: SecureEndpoint, options: SamplerOptions): Promise<Sampler> {
  return new PostgresSampler(
    await connectPostgres({ database: 'postgres', ...endpoint }, samplerName),
    endpoint,
    options,
  );
}
