/** Samples a MariaDB or MySQL server's InnoDB transactions, lock waits and prepared XA branches. */
import type { Connection } from 'mysql2/promise';
import { HumanError } from '../../common/protocol/errors.ts';
import { listedBlockers } from '../../common/protocol/inspector/wait-graph.ts';
import { fallbackNotices } from '../../common/protocol/server-kinds.ts';
import { text } from '../../common/protocol/text.ts';
import type { SampledPrepared, SampledSession, SqlSample } from '../core/sample-types.ts';
import { type Limitation, maxStatementLength, type OpenSampler, type Sampler } from '../core/sampler.ts';
import { type StatementGuard, samplerTagPrefix, statementLimitMs } from '../core/statement-guard.ts';
import { connectMariaDb, disconnect, isMySql, recordedVersion, rowsOf } from './connection.ts';
import { InnoDbReader, type InnoDbSample } from './innodb-reader.ts';
import { type InnoDbTransaction, identityOf } from './innodb-status.ts';
import type { InnoDbWait, Query } from './innodb-tables.ts';
import { tableName } from './lock-waits.ts';
import { BranchMatcher } from './sampler-xa.ts';
import { type SystemTables, systemTables } from './system-tables.ts';
import { branchesOf } from './xa-branches.ts';

type Kind = 'mariadb' | 'mysql';

interface Thread {
  readonly pid: number;
  readonly user: string;
  readonly command: string;
  readonly state: string | null;
  readonly statement: string | null;
  readonly age: number;
}

const threadsQuery = ({ processlist }: SystemTables): string => `
SELECT id AS pid, user, command, state, LEFT(info, ${maxStatementLength}) AS statement, time_ms * 1e6 AS age
FROM ${processlist} p WHERE id <> CONNECTION_ID() ORDER BY id`;

const namedLocks: Limitation = {
  code: 'named-locks',
  text: text(
    'Locks taken with GET_LOCK are not shown, and the holder of a named, metadata or table lock is not identified.',
    '看不到通过 GET_LOCK 获取的锁，也无法确定命名锁、元数据锁和表锁的持有者。',
  ),
};

const truncated: Limitation = {
  code: 'truncated',
  text: text(
    'InnoDB truncated its transaction list at 1 MB. Some transactions and blockers are missing, and some waiters are shown as active.',
    'InnoDB 的事务列表超过 1 MB，已被截断。部分事务和阻塞者缺失，部分等待者显示为执行中。',
  ),
};

/** Runs statements under the server's time limit. MySQL ignores the `M!` comment, and has a session limit instead. */
function limitedQueries(client: Connection, guard: StatementGuard): Query {
  const prefix = `/* ${guard.tag} */ /*M! SET STATEMENT max_statement_time = ${statementLimitMs / 1000} FOR */`;
  return <Row>(query: Parameters<Query>[0]) =>
    guard.run(
      {
        send: (statement) => rowsOf<Row>(client, `${prefix} ${statement}`),
        runningQuery: `SELECT id FROM information_schema.processlist WHERE id <> CONNECTION_ID() AND info LIKE '%${guard.tag}%'`,
        isServerError: (error) => error instanceof Error && 'sqlState' in error,
      },
      typeof query === 'string' ? query : query(systemTables(client)),
    );
}

function isRunning({ command }: Thread): boolean {
  return ['Query', 'Execute', 'Bulk_execute'].includes(command);
}

/** Returns the tables on which each transaction is known to block another one. InnoDB lists only contended locks. */
function contendedTables(waits: Iterable<InnoDbWait>): (holder: InnoDbTransaction | undefined) => string[] {
  const tables = new Map<string, Set<string>>();
  for (const { transactions, inferred, table } of waits) {
    for (const holder of inferred || !table ? [] : transactions.map(identityOf)) {
      tables.set(holder, (tables.get(holder) ?? new Set<string>()).add(table));
    }
  }
  return (holder) => Array.from((holder && tables.get(identityOf(holder))) ?? [], tableName);
}

class MariaDbSampler implements Sampler {
  version = '';
  readonly #kind: Kind;
  readonly #client: Connection;
  readonly #query: Query;
  readonly #innoDb: InnoDbReader;
  readonly #matcher = new BranchMatcher();
  #account = '';
  #privileged = true;
  #isTruncated = false;

  constructor(kind: Kind, client: Connection, guard: StatementGuard) {
    this.#kind = kind;
    this.#client = client;
    this.#query = limitedQueries(client, guard);
    this.#innoDb = new InnoDbReader(this.#query);
  }

  async prepare(): Promise<void> {
    if (!this.version) await this.#identify();
    await this.#innoDb.untilFresh();
  }

  async read(): Promise<SqlSample> {
    const { transactions, waits, status: earlier } = await this.#readInnoDb();
    const threads = await this.#query<Thread>(threadsQuery);
    const branches = branchesOf(await this.#query('XA RECOVER')).map(({ id }) => id);
    const status = branches.length > 0 && this.#privileged ? await this.#innoDb.status() : earlier;
    this.#isTruncated = Boolean(earlier?.isTruncated || status?.isTruncated);
    this.#matcher.update(branches, status?.transactions.flatMap(({ id, isPrepared }) => (isPrepared ? id : [])) ?? []);

    const byThread = new Map(transactions.map((transaction) => [transaction.pid, transaction]));
    const tablesOf = contendedTables(waits.values());
    const listed = new Set<InnoDbTransaction | undefined>();
    const sessions = threads.flatMap((thread): SampledSession[] => {
      const transaction = byThread.get(thread.pid);
      const running = isRunning(thread);
      if (thread.statement?.startsWith(`/* ${samplerTagPrefix}`)) return [];
      // If a session's transaction is prepared, report the prepared branch instead of the session.
      if (transaction ? this.#matcher.candidates(transaction.id).length > 0 : !running) return [];
      const wait = running && this.#waitOf(thread, waits.get(thread.pid), branches.length > 1, listed);
      const session: SampledSession = {
        id: String(thread.pid),
        name: thread.user,
        state: thread.command === 'Sleep' ? 'idle-in-transaction' : 'active',
        statement: thread.statement ?? '',
        transactionAge: transaction?.age,
        stateAge: thread.age,
        tables: tablesOf(transaction),
      };
      return [wait ? { ...session, wait } : session];
    });
    const prepared = branches.map((gid): SampledPrepared => {
      const transaction = transactions.find(({ id }) => this.#matcher.branchOf(id) === gid);
      const thread = threads.find(({ pid }) => pid === transaction?.pid);
      const tables = tablesOf(transaction);
      // The server does not record when a branch was prepared, so use the session's idle time as an estimate of the
      // branch's age.
      return thread
        ? { gid, tables, age: thread.age, session: String(thread.pid) }
        : { gid, tables, age: transaction?.age };
    });
    return { kind: 'sql', sessions, prepared, advisoryLocks: [] };
  }

  limitations(): Limitation[] {
    const fallback = fallbackNotices([{ kind: this.#kind, version: this.version }]).map((notice) => ({
      code: 'fallback',
      text: notice,
    }));
    if (this.#privileged) return [...fallback, ...(this.#isTruncated ? [truncated] : []), namedLocks];
    const grant = `GRANT PROCESS ON *.* TO ${this.#account};`;
    const message = text(
      `This account cannot see open transactions or lock waits. Attach again after an administrator has run: ${grant}`,
      `该账号看不到进行中的事务和锁等待。请让管理员执行以下语句，然后重新连接：${grant}`,
    );
    return [{ code: 'partial-privileges', text: message }, namedLocks];
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  async #identify(): Promise<void> {
    const [row] = await this.#query<{ version: string; account: string }>(
      'SELECT VERSION() AS version, CURRENT_USER() AS account',
    );
    const { version = '', account = '' } = row ?? {};
    this.version = recordedVersion(this.#kind, version);
    this.#account = account
      .split(/@(?=[^@]*$)/)
      .map((part) => this.#client.escape(part))
      .join('@');
    if (!isMySql(this.#client)) return;
    if (this.#kind === 'mysql') return void (await this.#query(`SET max_execution_time = ${statementLimitMs}`));
    throw new HumanError(
      'unsupported-server',
      text(
        `This server is MySQL ${this.version}, which the Inspector supports only in the sandbox.`,
        `该服务器是 MySQL ${this.version}，检查器只在沙箱中支持 MySQL。`,
      ),
      text(
        'Run dlab up mysql, or query sys.innodb_lock_waits on this server.',
        '请运行 dlab up mysql，或直接在该服务器上查询 sys.innodb_lock_waits。',
      ),
    );
  }

  async #readInnoDb(): Promise<InnoDbSample> {
    try {
      // Do not retry after access is denied. A newly granted global privilege takes effect only on new connections.
      if (this.#privileged) return await this.#innoDb.read();
    } catch (error) {
      if ((error as { code?: string }).code !== 'ER_SPECIFIC_ACCESS_DENIED_ERROR') throw error;
      this.#privileged = false;
    }
    return { transactions: [], waits: new Map() };
  }

  /** @param listed the last blocker of each list that an earlier waiter has shown in full */
  #waitOf(
    { state, age }: Thread,
    wait: InnoDbWait | undefined,
    isBranchInferred: boolean,
    listed: Set<InnoDbTransaction | undefined>,
  ): SampledSession['wait'] {
    if (!wait) {
      const name = /^(?:Waiting for (?=.* (?:lock|flush)$)|(?=User lock$))(.*)/.exec(state ?? '')?.[1];
      return name ? { type: 'other', name, age, blockers: [] } : undefined;
    }
    const { type, table, transactions, inferred } = wait;
    const holders = listedBlockers(transactions, !listed.has(transactions.at(-1)));
    listed.add(transactions.at(-1));
    const gids = new Set(holders.flatMap(({ id }) => this.#matcher.candidates(id)));
    const sessions = holders.filter(({ id, pid }) => pid !== 0 && this.#matcher.candidates(id).length === 0);
    const blockers = [
      ...sessions.map(({ pid }) => ({ session: String(pid), inferred })),
      ...Array.from(gids, (gid) => ({ gid, inferred: inferred || isBranchInferred })),
    ];
    return { type, name: tableName(table), age, blockers };
  }
}

export function innoDbSampler(kind: Kind): OpenSampler {
  return async (endpoint, { guard, mode }) =>
    new MariaDbSampler(kind, await connectMariaDb(endpoint, mode === 'sandbox'), guard);
}
