/** Samples a MariaDB server's InnoDB transactions, lock waits and prepared XA branches. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Connection } from 'mysql2/promise';
import { HumanError } from '../../protocol/errors.ts';
import { text } from '../../protocol/text.ts';
import type { SampledPrepared, SampledSession, SqlSample } from '../core/sample-types.ts';
import { type Limitation, maxStatementLength, type Sampler } from '../core/sampler.ts';
import type { SecureEndpoint } from '../core/tls-socket.ts';
import { connectMariaDb, disconnect, rowsOf } from './connection.ts';
import { innoDbCacheMs, type LockWait, tableName, waitsQuery } from './lock-waits.ts';
import { BranchMatcher, preparedTransactionIds } from './sampler-xa.ts';
import { preparedBranches } from './xa-branches.ts';

interface Thread {
  readonly pid: number;
  readonly user: string;
  readonly command: string;
  readonly state: string | null;
  readonly statement: string | null;
  readonly age: number;
}

interface Transaction {
  readonly id: string;
  readonly pid: number;
  readonly state: string;
  readonly age: number;
}

const threadsQuery = `
SELECT id AS pid, user, command, state, LEFT(info, ${maxStatementLength}) AS statement, time_ms * 1e6 AS age
FROM information_schema.processlist WHERE id <> CONNECTION_ID() ORDER BY id`;

/** InnoDB reports whole seconds in the system time zone, regardless of the session time zone. */
const transactionsQuery = `
SELECT CAST(trx_id AS CHAR) AS id, trx_mysql_thread_id AS pid, trx_state AS state,
  GREATEST(0, TIMESTAMPDIFF(MICROSECOND, trx_started, CONVERT_TZ(UTC_TIMESTAMP(6), '+00:00', 'SYSTEM'))) * 1e3 AS age
FROM information_schema.innodb_trx`;

function isRunning({ command }: Thread): boolean {
  return ['Query', 'Execute', 'Bulk_execute'].includes(command);
}

/** Returns the tables on which `holder` is blocking another transaction. InnoDB lists only contended locks. */
function contendedTables(waits: readonly LockWait[], holder: Transaction | undefined): string[] {
  const blocked = waits.filter((wait) => wait.blockingTransaction === holder?.id && wait.blocker === holder.pid);
  return [...new Set(blocked.map(({ table }) => tableName(table)))];
}

class MariaDbSampler implements Sampler {
  version = '';
  readonly #client: Connection;
  readonly #matcher = new BranchMatcher();
  #account = '';
  #privileged = true;
  /**
   * The time when InnoDB's cache was last read. The initial value is the current time, because a previous sampler may
   * have just read the cache.
   */
  #innoDbReadAt = performance.now();

  constructor(client: Connection) {
    this.#client = client;
  }

  async prepare(): Promise<void> {
    if (!this.version) await this.#identify();
    // InnoDB refreshes its cache only after a period with no reads, so wait for that period to pass.
    const left = this.#innoDbReadAt + innoDbCacheMs - performance.now();
    if (left > 0) await delay(left);
  }

  async read(): Promise<SqlSample> {
    const client = this.#client;
    const transactions = await this.#transactions();
    const waits = transactions.some(({ state }) => state === 'LOCK WAIT')
      ? await rowsOf<LockWait>(client, waitsQuery)
      : [];
    this.#innoDbReadAt = performance.now();
    const threads = await rowsOf<Thread>(client, threadsQuery);
    const branches = (await preparedBranches(client)).map(({ id }) => id);
    const [engine] =
      branches.length > 0 && this.#privileged
        ? await rowsOf<{ Status: string }>(client, 'SHOW ENGINE INNODB STATUS')
        : [];
    this.#matcher.update(branches, preparedTransactionIds(engine?.Status ?? ''));

    const byThread = new Map(transactions.map((transaction) => [transaction.pid, transaction]));
    const sessions = threads.flatMap((thread): SampledSession[] => {
      const transaction = byThread.get(thread.pid);
      const running = isRunning(thread);
      // If a session's transaction is prepared, report the prepared branch instead of the session.
      if (transaction ? this.#matcher.candidates(transaction.id).length > 0 : !running) return [];
      const wait = running && this.#waitOf(thread, waits, branches.length > 1);
      const session: SampledSession = {
        id: String(thread.pid),
        name: thread.user,
        state: thread.command === 'Sleep' ? 'idle-in-transaction' : 'active',
        statement: thread.statement ?? '',
        transactionAge: transaction?.age,
        stateAge: thread.age,
        tables: contendedTables(waits, transaction),
      };
      return [wait ? { ...session, wait } : session];
    });
    const prepared = branches.map((gid): SampledPrepared => {
      const transaction = transactions.find(({ id }) => this.#matcher.branchOf(id) === gid);
      const thread = threads.find(({ pid }) => pid === transaction?.pid);
      const tables = contendedTables(waits, transaction);
      // The server does not record when a branch was prepared, so use the session's idle time as an estimate of the
      // branch's age.
      return thread
        ? { gid, tables, age: thread.age, session: String(thread.pid) }
        : { gid, tables, age: transaction?.age };
    });
    return { kind: 'sql', sessions, prepared, advisoryLocks: [] };
  }

  limitations(): Limitation[] {
    if (this.#privileged) return [];
    const grant = `GRANT PROCESS ON *.* TO ${this.#account};`;
    const message = text(
      `This account cannot see open transactions or lock waits. Attach again after an administrator has run: ${grant}`,
      `该账号看不到进行中的事务和锁等待。请让管理员执行以下语句，然后重新连接：${grant}`,
    );
    return [{ code: 'partial-privileges', text: message }];
  }

  close(): Promise<void> {
    return disconnect(this.#client);
  }

  async #identify(): Promise<void> {
    const [row] = await rowsOf<{ version: string; account: string }>(
      this.#client,
      'SELECT VERSION() AS version, CURRENT_USER() AS account',
    );
    const { version = '', account = '' } = row ?? {};
    this.version = version.split('-')[0] ?? '';
    this.#account = account
      .split(/@(?=[^@]*$)/)
      .map((part) => this.#client.escape(part))
      .join('@');
    if (/mariadb/i.test(version)) return;
    throw new HumanError(
      'unsupported-server',
      text(
        `This server is MySQL ${this.version}, whose lock tables the Inspector cannot read.`,
        `该服务器是 MySQL ${this.version}，检查器无法读取它的锁信息表。`,
      ),
      text(
        'Attach to a MariaDB server, or query sys.innodb_lock_waits on this one.',
        '请连接 MariaDB 服务器，或直接在该服务器上查询 sys.innodb_lock_waits。',
      ),
    );
  }

  async #transactions(): Promise<Transaction[]> {
    // Do not retry after access is denied. A newly granted global privilege takes effect only on new connections.
    if (!this.#privileged) return [];
    try {
      return await rowsOf<Transaction>(this.#client, transactionsQuery);
    } catch (error) {
      if ((error as { code?: string }).code !== 'ER_SPECIFIC_ACCESS_DENIED_ERROR') throw error;
      this.#privileged = false;
      return [];
    }
  }

  #waitOf({ pid, state, age }: Thread, waits: readonly LockWait[], inferred: boolean): SampledSession['wait'] {
    const own = waits.filter((wait) => wait.pid === pid);
    const [first] = own;
    if (!first) {
      const name = /^(?:Waiting for (?=.* lock$)|(?=User lock$))(.*)/.exec(state ?? '')?.[1];
      return name ? { type: 'other', name, age, blockers: [] } : undefined;
    }
    const gids = new Set<string>();
    const sessions = new Set<string>();
    for (const { blocker, blockingTransaction } of own) {
      const branches = this.#matcher.candidates(blockingTransaction);
      for (const gid of branches) gids.add(gid);
      if (branches.length === 0 && blocker !== 0) sessions.add(String(blocker));
    }
    return {
      type: first.type === 'TABLE' ? 'table' : 'row',
      name: tableName(first.table),
      age,
      blockers: [...[...sessions].map((session) => ({ session })), ...[...gids].map((gid) => ({ gid, inferred }))],
    };
  }
}

export async function openMariaDbSampler(endpoint: SecureEndpoint): Promise<Sampler> {
  return new MariaDbSampler(await connectMariaDb(endpoint));
}
