/**
 * Two-phase commit with presumed abort across several Postgres databases. In the first phase, each database prepares
 * its branch, which guarantees that the branch can commit even after a crash. The coordinator then decides for all
 * branches by committing one row to its log. In the second phase, it sends that decision to each database.
 *
 * Sources:
 * - The protocol: J. Gray, L. Lamport, "Consensus on Transaction Commit", ACM TODS 31(1), 2006, section 3
 * - Presumed abort: C. Mohan, B. Lindsay, R. Obermarck, "Transaction Management in the R* Distributed Database
 *   Management System", ACM TODS 11(4), 1986
 * - Prepared transactions: https://www.postgresql.org/docs/current/sql-prepare-transaction.html
 *
 * Guarantees: after recovery, either all branches are committed or none is, no matter when the coordinator or a
 * database crashed. PgBouncer's transaction mode is supported.
 *
 * Requirements: `max_prepared_transactions` must be above its default of 0. Sessions need a `lock_timeout`, because
 * Postgres cannot detect a deadlock across servers. The log must be durable. Recovery must run periodically, because a
 * PREPARE can still complete after its connection is lost and the coordinator has aborted the transaction.
 *
 * Limits: a prepared branch holds its locks until it receives the decision. If the coordinator crashes, the locks stay
 * held until the next recovery run. Branches do not commit at the same instant, so a client that reads two databases
 * may see only one of the changes.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** A Postgres session. A failed query rejects with the server's error or a connection error. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/**
 * A Postgres database that takes part in two-phase commit. The `query` method runs on any idle session. The `session`
 * method reserves a session until its callback finishes.
 */
export interface Database extends Session {
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
}

/**
 * A function that runs a transaction's statements in one database. It must not send `BEGIN`, `COMMIT` or `ROLLBACK`.
 * Throwing an error counts as a vote to abort.
 */
export type Branch = (session: Session) => Promise<unknown>;

/** The coordinator's decision for a distributed transaction. */
export type Outcome = 'commit' | 'abort';

/** The result of a transaction that the coordinator decided to commit. */
export interface Committed {
  /** The transaction's ID in the log. Its branches appear in `pg_prepared_xacts` as `<id>:<database name>`. */
  readonly id: string;
  /** The databases that have not acknowledged the commit. The next recovery run resends the decision to them. */
  readonly untold: readonly string[];
}

/** The result of a recovery run, with the IDs of the transactions that it committed or aborted. */
export interface Recovery {
  readonly committed: readonly string[];
  readonly aborted: readonly string[];
  /** The databases that failed to list their branches or apply a decision. They may still have prepared branches. */
  readonly untold: readonly string[];
}

/**
 * The error thrown when a transaction is aborted, so that none of its branches will ever commit. If a branch voted to
 * abort, `cause` is that branch's error.
 */
export class TransactionAborted extends Error {}

/**
 * The error thrown when a transaction's outcome is unknown because the decision log is unavailable. The prepared
 * branches hold their locks until recovery resolves the transaction.
 */
export class TransactionInDoubt extends Error {}

/**
 * SQL that creates the coordinator's decision log, which can be in any durable database. A transaction is undecided
 * until it has a row, and the first process to insert that row decides the outcome.
 */
export const decisionLog = `
CREATE TABLE IF NOT EXISTS decisions (
  id text PRIMARY KEY,
  outcome text NOT NULL CHECK (outcome IN ('commit', 'abort')),
  decided timestamptz NOT NULL DEFAULT clock_timestamp()
)`;

/** The SQLSTATEs for a prepared transaction that does not exist, and for one that another session is completing. */
const [notThere, busy] = ['42704', '55000'];

/** A coordinator that runs two-phase commit across Postgres databases and recovers in-doubt transactions. */
export class TwoPhaseCommit {
  readonly #name: string;
  readonly #databases: Readonly<Record<string, Database>>;
  readonly #log: Session;

  /**
   * @param name the coordinator group's name, which must not contain a colon. Coordinators with the same name recover
   * each other's transactions and ignore all others.
   * @param databases all databases that can take part in a transaction, by name. Names must not contain a colon.
   * @param log the database that contains the `decisions` table.
   */
  constructor(name: string, databases: Readonly<Record<string, Database>>, log: Session) {
    this.#name = name;
    this.#databases = databases;
    this.#log = log;
  }

  /**
   * Runs a distributed transaction, committing either all of its branches or none. Resolves once the decision to commit
   * is logged and every reachable database has applied it.
   * @throws TransactionAborted if a branch fails, or the transaction is aborted before the decision to commit is
   * logged.
   * @throws TransactionInDoubt if the decision log is unavailable.
   */
  async transact(work: Readonly<Record<string, Branch>>): Promise<Committed> {
    const id = `${this.#name}:${uniqueName()}`;
    const branches = Object.keys(work);
    // Wait for all votes, even after a vote to abort, because a branch cannot be rolled back while it is preparing.
    const votes = await Promise.allSettled(Object.entries(work).map(([branch, act]) => this.#prepare(id, branch, act)));
    const against = votes.find((vote) => vote.status === 'rejected');
    if (against) {
      // With presumed abort, no log write is needed. Roll back all branches, because a branch may have prepared without
      // responding. If a PREPARE completes after this rollback, recovery rolls that branch back.
      await this.#sendDecision(id, branches, 'abort');
      throw new TransactionAborted(`${id} was aborted: ${describe(against.reason)}`, { cause: against.reason });
    }
    const outcome = await this.#decided(id);
    const unacknowledged = await this.#sendDecision(id, branches, outcome);
    if (outcome === 'commit') return { id, untold: unacknowledged };
    throw new TransactionAborted(`${id} was aborted by recovery before the decision to commit was logged.`);
  }

  /**
   * Completes prepared transactions according to the log, and aborts those that have no logged decision. Recovery is
   * safe to run at any time, even while other coordinators are running or recovering transactions. However, it may
   * abort another coordinator's undecided transactions. Unreachable databases are retried in the next recovery run.
   * @param olderThan the minimum time since a branch was prepared, in milliseconds on the database's clock. Newer
   * branches are left to their coordinator.
   * @throws the database's error if a query on the log fails.
   */
  async recover(olderThan = 0): Promise<Recovery> {
    const unacknowledged = new Set<string>();
    const found = new Map<string, string[]>();
    const listBranches = async (branch: string): Promise<void> => {
      for (const id of await this.#prepared(branch, olderThan)) found.set(id, [...(found.get(id) ?? []), branch]);
    };
    await Promise.all(
      Object.keys(this.#databases).map((branch) => listBranches(branch).catch(() => unacknowledged.add(branch))),
    );
    const ended: Record<Outcome, string[]> = { commit: [], abort: [] };
    for (const [id, branches] of found) {
      // Log the decision first. The original coordinator may still be running and could otherwise commit other
      // branches.
      const outcome = await this.#decide(id, 'abort');
      for (const branch of await this.#sendDecision(id, branches, outcome)) unacknowledged.add(branch);
      ended[outcome].push(id);
    }
    return {
      committed: ended.commit,
      aborted: ended.abort,

      untold: [...unacknowledged],
    };
  }

  /**
   * Deletes commit decisions that every database has applied. Abort decisions are kept, because they are rare and a
   * delayed coordinator must be able to read them, no matter how late it is.
   * @param olderThan the minimum age of a decision in milliseconds. It must exceed the duration of a recovery run.
   * @returns the number of decisions deleted.
   * @throws the error from the log or from a database. Nothing is deleted if a database is unreachable, because it may
   * still need the decisions.
   */
  async forget(olderThan: number): Promise<number> {
    const { rows } = await this.#log.query<{ id: string }>(
      `SELECT id FROM decisions
       WHERE outcome = 'commit' AND starts_with(id, $1) AND decided < clock_timestamp() - $2 * interval '1 ms'`,
      [`${this.#name}:`, olderThan],
    );
    // List the branches last. If an already decided transaction has no prepared branches, it has finished.
    const prepared = await Promise.all(Object.keys(this.#databases).map((branch) => this.#prepared(branch, 0)));
    const open = new Set(prepared.flat());
    const ended = rows.map(({ id }) => id).filter((id) => !open.has(id));
    const { rowCount } = await this.#log.query('DELETE FROM decisions WHERE id = ANY($1)', [ended]);
    return rowCount;
  }

  /** Runs the first phase in one database, and resolves once the branch is prepared. */
  async #prepare(id: string, branch: string, act: Branch): Promise<void> {
    await this.#database(branch).session(async (session) => {
      try {
        await session.query('BEGIN');
        await withoutFailure(session, act);
      } catch (error) {
        await session.query('ROLLBACK').catch(() => {});
        throw error;
      }
      const reply = await session.query(`PREPARE TRANSACTION ${literal(`${id}:${branch}`)}`);
      // Postgres reports no error when there is no transaction to prepare.
      if ('command' in reply && reply.command === 'ROLLBACK') {
        throw new Error(
          `The branch ${branch} had no transaction to prepare. A branch must not send COMMIT or ROLLBACK.`,
        );
      }
    });
  }

  /** Returns the IDs of this coordinator group's prepared transactions in a database. */
  async #prepared(branch: string, olderThan: number): Promise<string[]> {
    const { rows } = await this.#database(branch).query<{ gid: string }>(
      `SELECT gid FROM pg_prepared_xacts
       WHERE database = current_database() AND starts_with(gid, $1)
         AND prepared <= clock_timestamp() - $2 * interval '1 ms'`,
      [`${this.#name}:`, olderThan],
    );
    // Several participants may share a server, so filter by branch name.
    const end = `:${branch}`;
    return rows.flatMap(({ gid }) => (gid.endsWith(end) ? [gid.slice(0, -end.length)] : []));
  }

  /** Logs `outcome` unless the transaction is already decided, and returns the final decision. */
  async #decide(id: string, outcome: Outcome): Promise<Outcome> {
    const { rows } = await this.#log.query<{ outcome: Outcome }>(
      `INSERT INTO decisions AS made (id, outcome) VALUES ($1, $2)
       ON CONFLICT (id) DO UPDATE SET outcome = made.outcome RETURNING outcome`,
      [id, outcome],
    );
    return (rows[0] as { outcome: Outcome }).outcome;
  }

  /**
   * Tries to log the decision to commit, and returns the final decision.
   * @throws TransactionInDoubt if the log is unavailable.
   */
  async #decided(id: string): Promise<Outcome> {
    try {
      // If logging 'commit' fails, try to log 'abort', as recovery would. The second call returns 'commit' if the first
      // write actually succeeded. Otherwise, the 'abort' row prevents a delayed commit.
      return await this.#decide(id, 'commit').catch(() => this.#decide(id, 'abort'));
    } catch (cause) {
      throw new TransactionInDoubt(`${id} is in doubt because the decision log is unavailable. Run recover().`, {
        cause,
      });
    }
  }

  /** Runs the second phase, and returns the databases that did not acknowledge the decision. */
  async #sendDecision(id: string, branches: readonly string[], outcome: Outcome): Promise<string[]> {
    const results = await Promise.allSettled(branches.map((branch) => this.#end(id, branch, outcome)));
    return branches.filter((_, i) => results[i]?.status === 'rejected');
  }

  async #end(id: string, branch: string, outcome: Outcome): Promise<void> {
    const statement = `${outcome === 'commit' ? 'COMMIT' : 'ROLLBACK'} PREPARED ${literal(`${id}:${branch}`)}`;
    for (let left = 100; ; left -= 1) {
      try {
        await this.#database(branch).query(statement);
        return;
      } catch (error) {
        const { code } = error as { code?: unknown };
        // If the decision is to commit, every branch was prepared, so a missing branch must already have committed. If
        // the decision is to abort, a missing branch has nothing to roll back.
        if (code === notThere) return;
        if (code !== busy || left <= 0) throw error;
        await pause(10);
      }
    }
  }

  #database(name: string): Database {
    const database = this.#databases[name];
    if (!database) throw new Error(`${this.#name} has no database named ${name}. Add it to 'databases'.`);
    return database;
  }
}

/**
 * Runs a branch, and throws if the branch leaves its transaction in a failed state.
 *
 * In Postgres, a failed statement aborts the transaction even if the branch catches the error. `PREPARE TRANSACTION`
 * then rolls back without reporting an error. If a later statement succeeds, the branch must have rolled back to a
 * savepoint, so the earlier failure is ignored.
 */
async function withoutFailure(session: Session, act: Branch): Promise<void> {
  let failure: { readonly error: unknown } | undefined;
  const send: Session['query'] = async <Row>(statement: string, values?: readonly unknown[]) => {
    try {
      const result = await session.query<Row>(statement, values);
      failure = undefined;
      return result;
    } catch (error) {
      failure = { error };
      throw error;
    }
  };
  const replies: Promise<unknown>[] = [];
  let over = false;
  const query: Session['query'] = <Row>(statement: string, values?: readonly unknown[]) => {
    // A statement sent after PREPARE or ROLLBACK would run outside the transaction, in autocommit mode.
    if (over) return Promise.reject(new Error('This branch has ended. Await every query before it returns or throws.'));
    const reply = send<Row>(statement, values);
    replies.push(reply);
    return reply;
  };
  try {
    await act({ query });
  } finally {
    over = true;
    // A statement that the branch did not await can still fail.
    await Promise.allSettled(replies);
  }
  if (failure) throw (failure as { readonly error: unknown }).error;
}

/** Quotes text as a SQL string literal, because the two-phase commit statements do not accept parameters. */
function literal(value: string): string {
  return `'${value.replaceAll("'", "''")}'`;
}

/** Returns a unique ID. The timestamp prefix only improves index locality; correctness does not depend on it. */
function uniqueName(): string {
  return `${Date.now().toString(16)}-${randomBytes(8).toString('hex')}`;
}

/** Converts any thrown value to text. `String` throws for some values, such as an object without a prototype. */
function describe(error: unknown): string {
  try {
    return String(error);
  } catch {
    return 'an error that cannot be converted to text';
  }
}
