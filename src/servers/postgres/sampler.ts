/** Samples the transactions and locks in all databases of a Postgres server. It reads only system views and catalogs. */
import type { Client } from 'pg';
import { analyze } from '../../common/sql/analyze.ts';
import { mentionsTable } from '../../common/sql/predicates.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { SampledSession, SqlSample } from '../core/sample-types.ts';
import type { Limitation, Sampler, SamplerOptions } from '../core/sampler.ts';
import type { StatementGuard } from '../core/statement-guard.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { isOlder, oldestVersions } from '../core/versions.ts';
import { connectPostgres, disconnect } from './connection.ts';
import {
  firstUserObject,
  limitedQuery,
  type ResultRow,
  type SampledLock,
  type SampleRow,
  type SessionRow,
  sampleOf,
  sampleQuery,
  samplerName,
} from './sampler-query.ts';
import { replayWait, standbyLimitations } from './sampler-standby.ts';
import { TableNames, type TableUser } from './sampler-tables.ts';
import { detailOf, type LockWait, lockWaits } from './sampler-waits.ts';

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

/** A query got no reply, not even the server's own timeout, in a way that suggests a pooler's queue. */
class QueuedError extends Error {
  override readonly name = 'QueuedError';
}

/** Indexes the rows of one sample. */
class Activity {
  readonly sessions: ReadonlyMap<number | null, SessionRow>;
  /** Keyed by the waiter's process. */
  readonly waits: ReadonlyMap<number | null, LockWait<SampledLock>>;
  /** The global IDs of prepared transactions, keyed by virtual transaction ID. */
  readonly gids = new Map<string, string>();
  readonly #relations = new Map<number | string | undefined, number[]>();
  readonly #tuples: ReadonlyMap<number | null, SampledLock>;

  constructor({ sessions, prepared, locks, held }: SampleRow) {
    this.sessions = new Map(sessions.map((row) => [row.pid, row]));
    const timed = locks.map((lock) => ({ ...lock, waited: lock.waited ?? this.#fallbackAge(lock) }));
    this.waits = new Map(lockWaits(timed, (pid) => this.leaderOf(pid)).map((wait) => [wait.request.pid, wait]));
    // A prepared transaction has no process. It is identified by the lock that it holds on its own ID.
    const gids = new Map<string | null, string>(prepared.map(({ transaction, gid }) => [transaction, gid]));
    for (const { pid, transaction, owner } of locks) {
      const gid = pid === null && gids.get(transaction);
      if (gid) this.gids.set(owner, gid);
    }
    for (const { pid, owner, relations } of held)
      this.#relations.set(pid ?? this.gids.get(owner), [...new Set(relations)]);
    this.#tuples = new Map(locks.filter(({ kind }) => kind === 'tuple').map((lock) => [lock.pid, lock]));
  }

  /** Without the start of the wait, the start of the statement is the best estimate. */
  #fallbackAge({ pid, granted }: SampledLock): number | null {
    return granted ? null : (this.sessions.get(pid)?.stateAge ?? null);
  }

  leaderOf(pid: number): number {
    return this.sessions.get(pid)?.leader ?? pid;
  }

  /** @param holder a process, or the global ID of a prepared transaction */
  relationsOf(holder: number | string | undefined): readonly number[] {
    return this.#relations.get(holder) ?? [];
  }

  /** Returns the relations that a session has in common with the transaction that it is waiting for. */
  sharedRelations(pid: number): number[] {
    const { request, blockers: [blocker] = [] } = this.waits.get(pid) ?? {};
    if (request?.kind !== 'transactionid' || !blocker) return [];
    const theirs = new Set(this.relationsOf(blocker.pid ?? this.gids.get(blocker.owner)));
    return this.relationsOf(pid).filter((relation) => theirs.has(relation));
  }

  /**
   * A session that needs a row waits for the transaction that locked it. Meanwhile, the session usually holds a tuple
   * lock, so that other sessions queue behind it. Source: src/backend/access/heap/README.tuplock
   */
  awaitedLock(pid: number): SampledLock | undefined {
    const request = this.waits.get(pid)?.request;
    return (request?.kind === 'transactionid' && this.#tuples.get(pid)) || request;
  }
}

class PostgresSampler implements Sampler {
  version = '';
  readonly #client: Client;
  readonly #guard: StatementGuard;
  readonly #tables: TableNames;
  #privileged = true;
  #mayBePooled = true;
  #standby: readonly Limitation[] = [];

  constructor(client: Client, endpoint: SecureEndpoint, { guard }: SamplerOptions) {
    this.#client = client;
    this.#guard = guard;
    this.#tables = new TableNames(client, endpoint, guard);
  }

  async prepare(): Promise<void> {
    if (this.version) return;
    const [row] = await this.#query<{ version: string; database: string; pid: number }>(
      `SELECT current_setting('server_version') AS version, current_database() AS database, pg_backend_pid() AS pid`,
    );
    // A pooler invents the process ID that it reports at login.
    this.#mayBePooled = row?.pid !== (this.#client as Client & { processID?: number }).processID;
    this.version = row?.version.split(' ')[0] ?? '';
    this.#tables.ownDatabase = row?.database ?? '';
    const oldest = oldestVersions.postgres ?? '';
    if (!isOlder(this.version, oldest)) return;
    throw new HumanError(
      'unsupported-server',
      text(`Postgres ${this.version} is too old to inspect.`, `Postgres ${this.version} 版本过旧，无法检查。`),
      text(`Use Postgres ${oldest} or later.`, `请使用 Postgres ${oldest} 或更高版本。`),
    );
  }

  async read(): Promise<SqlSample> {
    const result = sampleOf(await this.#query<ResultRow>(sampleQuery(!isOlder(this.version, '14'))));
    this.#privileged = result.privileged;
    const activity = new Activity(result);
    const waits = [...activity.waits.values()];
    this.#standby = result.standby ? standbyLimitations(result.sessions, waits) : [];
    const advisory = result.locks
      .filter(({ kind }) => kind === 'advisory')
      .sort((a, b) => Number(b.granted) - Number(a.granted) || (b.waited ?? 0) - (a.waited ?? 0));
    const involved = new Set(
      [...waits.flatMap(({ request, blockers }) => [request, ...blockers]), ...advisory].map(({ pid }) => pid),
    );
    const sessions = result.sessions
      .filter(({ pid, background, conflict }) => !background || conflict || involved.has(pid))
      .map((row) => ({ ...row, relations: activity.relationsOf(row.pid) }));
    const prepared = result.prepared.map((row) => ({ ...row, relations: activity.relationsOf(row.gid) }));
    const awaited = sessions.map(({ pid, database }) => {
      const lock = activity.awaitedLock(pid);
      const relations = lock?.relation ? [lock.relation] : activity.sharedRelations(pid);
      return { database: lock?.database ?? database, relations, areCommitted: true };
    });
    const catalogLocks = result.locks.filter(
      ({ relation, mode }) => relation && relation < firstUserObject && mode === 'AccessExclusiveLock',
    );
    await this.#tables.load(
      [...sessions, ...prepared, ...awaited],
      new Set(catalogLocks.map(({ database }) => database)),
    );
    return {
      kind: 'sql',
      sessions: sessions.map((row): SampledSession => {
        const lockWait = activity.waits.get(row.pid);
        const wait = lockWait ? this.#waitOf(row, lockWait, activity) : replayWait(row, sessions);
        return {
          id: String(row.pid),
          name: row.name,
          state: states[row.state ?? ''] ?? 'unknown',
          statement: row.statement,
          transactionAge: row.transactionAge ?? undefined,
          stateAge: row.stateAge ?? undefined,
          tables: this.#tablesOf(row),
          ...(row.group ? { group: row.group } : {}),
          ...(wait ? { wait } : {}),
        };
      }),
      prepared: prepared.map((row) => ({ gid: row.gid, age: row.age, tables: this.#tablesOf(row) })),
      advisoryLocks: advisory.map(({ key, database, pid, mode, granted }) => ({
        key: key ?? '',
        database: database ?? '',
        session: pid?.toString(),
        shared: mode === 'ShareLock',
        granted,
      })),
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
    const failed = (isDenied: boolean): string =>
      [...this.#tables.failures]
        .flatMap(([name, failure]) => (failure.isDenied === isDenied ? this.#client.escapeIdentifier(name) : []))
        .join(', ');
    const [denied, unreadable] = [failed(true), failed(false)];
    if (denied) {
      const grant = `GRANT CONNECT ON DATABASE ${denied} TO ${user};`;
      limitations.push({
        code: 'table-names',
        text: text(
          `Table names are missing for databases that this account cannot connect to. Ask an administrator to check pg_hba.conf and run: ${grant}`,
          `该账号无法连接部分数据库，因此看不到其中的表名。请让管理员检查 pg_hba.conf 并执行：${grant}`,
        ),
      });
    }
    if (unreadable) {
      limitations.push({
        code: 'table-names',
        text: text(
          `Table names are missing for ${unreadable}, because the catalog could not be read. If you use a connection pooler, attach to that database or directly to Postgres.`,
          `无法读取 ${unreadable} 的系统目录，因此看不到其中的表名。如果使用了连接池代理，请连接该数据库，或直接连接 Postgres。`,
        ),
      });
    }
    return [...limitations, ...this.#standby];
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  #query<Row>(query: string): Promise<Row[]> {
    return limitedQuery<Row>(this.#client, this.#guard, query).catch((error: Error) => {
      throw this.#mayBePooled && error.message === 'Query read timeout' ? new QueuedError() : error;
    });
  }

  #tablesOf({ database, relations }: TableUser): string[] {
    return relations.flatMap((relation) => this.#tables.get(database, relation) ?? []).sort();
  }

  #waitOf(session: SessionRow, wait: LockWait<SampledLock>, activity: Activity): Wait {
    const { request, inferred } = wait;
    const type = waitTypes[request.kind] ?? 'other';
    const blockers = wait.blockers.flatMap((blocker): Wait['blockers'] => {
      const { pid, owner } = blocker;
      const lock = detailOf(blocker);
      if (pid !== null) return [{ session: String(activity.leaderOf(pid)), inferred, lock }];
      const gid = activity.gids.get(owner);
      return gid === undefined ? [] : [{ gid, inferred, lock }];
    });
    const common = { type, age: request.waited === null ? undefined : Math.max(0, request.waited), blockers };
    if (type === 'advisory' || type === 'other') return { ...common, name: request.key ?? request.kind };
    const awaited = activity.awaitedLock(session.pid) ?? request;
    const table = awaited.relation
      ? { name: this.#tables.get(awaited.database ?? session.database, awaited.relation) ?? '' }
      : this.#tableOfRow(session, activity);
    return { ...common, ...table, lock: detailOf(awaited) };
  }

  /**
   * Finds the table of a row that has no tuple lock, as when a session upgrades its row lock or inserts a duplicate key.
   * Both sessions must have locked the table. If they have several in common, the statement suggests one.
   */
  #tableOfRow({ pid, database, statement }: SessionRow, activity: Activity): Pick<Wait, 'name' | 'isNameInferred'> {
    const shared = activity.sharedRelations(pid);
    // A session that is writing to a catalog may be waiting for one of its rows, and the blocker keeps no lock on it.
    const writesCatalog = activity.relationsOf(pid).some((one) => one < firstUserObject);
    if (writesCatalog || !shared.every((one) => this.#tables.exists(database, one))) return { name: '' };
    const tables = this.#tablesOf({ database, relations: shared });
    if (tables.length <= 1) return { name: tables[0] ?? '' };
    const [name, another] = tables.filter((table) => mentionsTable(analyze(statement, 'postgres'), table));
    return name && !another ? { name, isNameInferred: true } : { name: '' };
  }
}

export async function openPostgresSampler(endpoint: SecureEndpoint, options: SamplerOptions): Promise<Sampler> {
  return new PostgresSampler(
    await connectPostgres({ database: 'postgres', ...endpoint }, samplerName),
    endpoint,
    options,
  );
}
