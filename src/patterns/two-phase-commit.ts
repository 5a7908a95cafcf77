/**
 * Two-phase commit over several Postgres, with presumed abort: each prepares its part and promises to commit it whatever
 * happens; then one row in a log, committed, is the decision for all of them.
 *
 * Sources: J. Gray, L. Lamport, "Consensus on Transaction Commit", ACM TODS 31(1), 2006, section 3, for the protocol;
 * C. Mohan, B. Lindsay, R. Obermarck, "Transaction Management in the R* Distributed Database Management System", ACM TODS
 * 11(4), 1986, for presumed abort; https://www.postgresql.org/docs/current/sql-prepare-transaction.html for the branches.
 *
 * Guarantees: once a recovery has run, all branches are committed or none is, whenever the coordinator or a database
 * crashes. Works behind PgBouncer in transaction mode.
 *
 * Requirements: `max_prepared_transactions` is above its default of 0. Sessions have a `lock_timeout`, because Postgres
 * cannot detect a deadlock across servers. The log is durable. Recovery runs periodically, because a PREPARE whose
 * connection was lost can finish after its transaction was aborted.
 *
 * Limits: a prepared branch keeps its locks until it receives the decision, which after a coordinator crash means until the
 * next recovery. Branches do not commit at the same instant, so a reader of two databases may see only one change.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';

/** A session at a Postgres; what fails rejects with the server's error, or the connection's. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** A Postgres: `query` takes any session that is free, `session` gives one for as long as `use` takes. */
export interface Database extends Session {
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
}

/** What is to be done in one database: statements, without `BEGIN` and `COMMIT`. Whatever it throws is a vote against. */
export type Branch = (session: Session) => Promise<unknown>;

export type Outcome = 'commit' | 'abort';

/** A transaction that is decided, with the databases that have not been told yet. The next recovery tells them. */
export interface Committed {
  /** Its name in the log and, followed by that of the database, in `pg_prepared_xacts`. */
  readonly id: string;
  readonly untold: readonly string[];
}

/** What a recovery has found, by the transactions' names. */
export interface Recovery {
  readonly committed: readonly string[];
  readonly aborted: readonly string[];
  /** Databases that could not be asked or told: something of it may be left there. */
  readonly untold: readonly string[];
}

/** It was not committed anywhere, and never will be. The cause is the vote against it, if there was one. */
export class TransactionAborted extends Error {}

/** The log did not answer: nobody knows whether it is decided. Its branches keep their locks until a recovery has asked again. */
export class TransactionInDoubt extends Error {}

/**
 * The log of decisions, in any database that keeps what it commits. A transaction that is not in it is not decided; the
 * first who writes it there decides.
 */
export const decisionLog = `
CREATE TABLE IF NOT EXISTS decisions (
  id text PRIMARY KEY,
  outcome text NOT NULL CHECK (outcome IN ('commit', 'abort')),
  decided timestamptz NOT NULL DEFAULT clock_timestamp()
)`;

/** What Postgres says of a prepared transaction that is not there, and of one that somebody else is ending at the moment. */
const [notThere, busy] = ['42704', '55000'];

export class TwoPhaseCommit {
  readonly #name: string;
  readonly #databases: Readonly<Record<string, Database>>;
  readonly #log: Session;

  /**
   * @param name of all coordinators that share their transactions: any of them recovers what another has left, and none
   * touches those of another name. Without a colon
   * @param databases all that its transactions may reach, by names without a colon
   * @param log where the table `decisions` is
   */
  constructor(name: string, databases: Readonly<Record<string, Database>>, log: Session) {
    this.#name = name;
    this.#databases = databases;
    this.#log = log;
  }

  /**
   * Does the work in all its databases, or in none. Resolves when the decision to commit is in the log and all databases
   * that could be reached have carried it out.
   * @throws TransactionAborted, TransactionInDoubt
   */
  async transact(work: Readonly<Record<string, Branch>>): Promise<Committed> {
    const id = `${this.#name}:${uniqueName()}`;
    const branches = Object.keys(work);
    // All votes are waited for, also after one against: a branch that is still being prepared cannot be rolled back yet.
    const votes = await Promise.allSettled(Object.entries(work).map(([branch, act]) => this.#prepare(id, branch, act)));
    const against = votes.find((vote) => vote.status === 'rejected');
    if (against) {
      // Nothing is written down: abort is what everybody presumes. A vote that was not heard may have been one in favour; if
      // its PREPARE is carried out only after this, a recovery finds it.
      await this.#tell(id, branches, 'abort');
      throw new TransactionAborted(`${id} was aborted: ${describe(against.reason)}`, { cause: against.reason });
    }
    const outcome = await this.#decided(id);
    const untold = await this.#tell(id, branches, outcome);
    if (outcome === 'commit') return { id, untold };
    throw new TransactionAborted(`${id} was given up by a recovery before it was decided.`);
  }

  /**
   * Ends what is prepared: as the log says, and what is not in the log is aborted. It may run at any time, beside other
   * recoveries and beside coordinators at work; those lose what they have not decided yet.
   * @param olderThan ms since it was prepared, on the database's clock: younger ones are left to their coordinator
   * @throws the log's error; databases that fail are left to the next recovery
   */
  async recover(olderThan = 0): Promise<Recovery> {
    const untold = new Set<string>();
    const found = new Map<string, string[]>();
    const look = async (branch: string): Promise<void> => {
      for (const id of await this.#prepared(branch, olderThan)) found.set(id, [...(found.get(id) ?? []), branch]);
    };
    await Promise.all(Object.keys(this.#databases).map((branch) => look(branch).catch(() => untold.add(branch))));
    const ended: Record<Outcome, string[]> = { commit: [], abort: [] };
    for (const [id, branches] of found) {
      // Written down before it is done, or its coordinator, which may be alive, could still decide to commit the rest.
      const outcome = await this.#decide(id, 'abort');
      for (const branch of await this.#tell(id, branches, outcome)) untold.add(branch);
      ended[outcome].push(id);
    }
    return { committed: ended.commit, aborted: ended.abort, untold: [...untold] };
  }

  /**
   * Removes decisions to commit that have been carried out everywhere. Those to abort stay: they are few, and a coordinator
   * that comes late, however late, has to find them.
   * @param olderThan ms since the decision; longer than a recovery takes
   * @returns how many
   * @throws the error of the log or of a database: one that is not heard may still need them
   */
  async forget(olderThan: number): Promise<number> {
    const { rows } = await this.#log.query<{ id: string }>(
      `SELECT id FROM decisions
       WHERE outcome = 'commit' AND starts_with(id, $1) AND decided < clock_timestamp() - $2 * interval '1 ms'`,
      [`${this.#name}:`, olderThan],
    );
    // After the decisions: a transaction that has one and is prepared nowhere has ended.
    const prepared = await Promise.all(Object.keys(this.#databases).map((branch) => this.#prepared(branch, 0)));
    const open = new Set(prepared.flat());
    const ended = rows.map(({ id }) => id).filter((id) => !open.has(id));
    const { rowCount } = await this.#log.query('DELETE FROM decisions WHERE id = ANY($1)', [ended]);
    return rowCount;
  }

  /** The first phase, in one database: resolves when it has promised to commit. */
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

  /** Our transactions that are prepared in a database. */
  async #prepared(branch: string, olderThan: number): Promise<string[]> {
    const { rows } = await this.#database(branch).query<{ gid: string }>(
      `SELECT gid FROM pg_prepared_xacts
       WHERE database = current_database() AND starts_with(gid, $1)
         AND prepared <= clock_timestamp() - $2 * interval '1 ms'`,
      [`${this.#name}:`, olderThan],
    );
    // A server may have several of the databases.
    const end = `:${branch}`;
    return rows.flatMap(({ gid }) => (gid.endsWith(end) ? [gid.slice(0, -end.length)] : []));
  }

  /** Decides, unless it has been decided before; resolves with what stands, for good. */
  async #decide(id: string, outcome: Outcome): Promise<Outcome> {
    const { rows } = await this.#log.query<{ outcome: Outcome }>(
      `INSERT INTO decisions AS made (id, outcome) VALUES ($1, $2)
       ON CONFLICT (id) DO UPDATE SET outcome = made.outcome RETURNING outcome`,
      [id, outcome],
    );
    return (rows[0] as { outcome: Outcome }).outcome;
  }

  /** Decides to commit what all have voted for. @throws TransactionInDoubt */
  async #decided(id: string): Promise<Outcome> {
    try {
      // When the reply is lost, the second question is a recovery's: it finds the decision, or there will be none.
      return await this.#decide(id, 'commit').catch(() => this.#decide(id, 'abort'));
    } catch (cause) {
      throw new TransactionInDoubt(`${id} is prepared everywhere, and the log does not say what was decided.`, {
        cause,
      });
    }
  }

  /** The second phase. Resolves with the databases that could not be told. */
  async #tell(id: string, branches: readonly string[], outcome: Outcome): Promise<string[]> {
    const told = await Promise.allSettled(branches.map((branch) => this.#end(id, branch, outcome)));
    return branches.filter((_, i) => told[i]?.status === 'rejected');
  }

  async #end(id: string, branch: string, outcome: Outcome): Promise<void> {
    const statement = `${outcome === 'commit' ? 'COMMIT' : 'ROLLBACK'} PREPARED ${literal(`${id}:${branch}`)}`;
    for (let left = 100; ; left -= 1) {
      try {
        await this.#database(branch).query(statement);
        return;
      } catch (error) {
        const { code } = error as { code?: unknown };
        // It was there before there was a decision to commit; so it has been ended already.
        if (code === notThere) return;
        if (code !== busy || left <= 0) throw error;
        await pause(10);
      }
    }
  }

  #database(name: string): Database {
    const database = this.#databases[name];
    if (!database) throw new Error(`${this.#name} does not know a database ${name}.`);
    return database;
  }
}

/**
 * Does the work of a branch. A statement that fails dooms its transaction in Postgres, whatever the work makes of the error;
 * `PREPARE TRANSACTION` then rolls back and reports no error. Only a return to a savepoint lets another statement succeed.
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
    // After PREPARE or ROLLBACK, a statement would commit on its own.
    if (over) return Promise.reject(new Error('This branch is over. Await every query before it returns or throws.'));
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

/** As a string in a statement: that of a prepared transaction takes no parameters. */
function literal(words: string): string {
  return `'${words.replaceAll("'", "''")}'`;
}

/** Begins with the time, for that keeps what is written at one time together in indexes; nothing else depends on it. */
function uniqueName(): string {
  return `${Date.now().toString(16)}-${randomBytes(8).toString('hex')}`;
}

/** Text for any thrown value. `String` throws for some, such as an object without a prototype. */
function describe(error: unknown): string {
  try {
    return String(error);
  } catch {
    return 'an error that cannot be converted to text';
  }
}
