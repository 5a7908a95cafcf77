/**
 * A TCC (Try-Confirm-Cancel) participant, which reserves resources and later confirms or cancels the reservation.
 * Requests can be duplicated, delayed, reordered or lost. To handle these faults, a fence table records each branch's
 * state in the same transaction as the business change.
 *
 * Sources:
 * - Tentative operations: P. Helland, "Life beyond Distributed Transactions: an Apostate's Opinion", CIDR 2007
 * - Seata's TCC fence, which handles duplicates, empty rollbacks and suspension (a late Try):
 *   https://seata.apache.org/blog/seata-tcc-fence
 *
 * Guarantees: for any sequence of requests, a branch is reserved at most once, and is then either confirmed once or
 * canceled once. A Cancel that arrives before its Try (an empty rollback) leaves a tombstone, so the late Try is
 * rejected. PgBouncer's transaction mode is supported.
 *
 * Requirements: transactions must use READ COMMITTED, the default. Fence rows must be kept for as long as a request can
 * still arrive.
 *
 * Limits: only the coordinator can complete a branch (`tcc-coordinator.ts`). Until then, the reserved resources are
 * unavailable, but other transactions do not block on them as they would on a lock.
 *
 * Confirm does not wait for a disk flush. If the commit is lost in a server crash, the branch becomes open again. The
 * next recovery run then confirms the branch according to the coordinator's log.
 */

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The service's own Postgres database. Transactions must use READ COMMITTED, the default isolation level. */
export interface Database extends Session {
  /**
   * Runs `work` in a transaction, committing if it resolves and rolling back if it throws. Resolves only if the commit
   * succeeded.
   */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/**
 * A service's business logic for Try, Confirm and Cancel. Each operation runs in the given session's transaction and
 * receives the original Try request.
 */
export interface Resource<Request> {
  /**
   * Validates the request and reserves everything needed for `confirm` to succeed. Omit this method if there is nothing
   * to reserve, for example when crediting an account.
   * @throws TccRefused if the request cannot be fulfilled.
   */
  reserve?(session: Session, request: Request): Promise<unknown>;
  /**
   * Applies the reserved change. All validation belongs in `reserve`, because Confirm cannot be refused.
   *
   * If one SQL statement is enough, pass it as a string. Confirm then takes one round trip instead of four. The
   * statement reads the request from `tried`:
   * `UPDATE account SET … FROM tried WHERE id = request->>'account'`
   */
  readonly confirm: string | ((session: Session, request: Request) => Promise<unknown>);
  /** Releases the reserved resources. Omit this method if the service does not reserve anything. */
  cancel?(session: Session, request: Request): Promise<unknown>;
}

/** The error that `reserve` throws to reject a Try. Its message is passed on to the transaction's caller. */
export class TccRefused extends Error {}

/**
 * A participant's response. It reports the branch's current state, even if an earlier request set that state. A Try
 * or Confirm after Cancel returns 'cancelled', a Cancel after Confirm returns 'confirmed', and a Confirm without a Try
 * returns 'absent'. These requests have no effect. A Try returns 'refused' if `reserve` throws {@link TccRefused}.
 */
export interface TccReply {
  readonly state: 'tried' | 'confirmed' | 'cancelled' | 'refused' | 'absent';
  /** The reason that the Try was refused. */
  readonly reason?: string;
}

/**
 * SQL that creates the `tcc_fence` table, which has one row per branch. A row without a request is the tombstone of an
 * empty rollback. A partial index covers the open branches.
 */
export const tccFence = `
CREATE TABLE IF NOT EXISTS tcc_fence (
  branch text PRIMARY KEY,
  state text NOT NULL CHECK (state IN ('tried', 'confirmed', 'cancelled')),
  request jsonb,
  changed timestamptz NOT NULL DEFAULT clock_timestamp()
);
CREATE INDEX IF NOT EXISTS tcc_fence_open ON tcc_fence (changed) WHERE state = 'tried'`;

// Calling `set_config` here turns off synchronous commit for this transaction only, without an extra statement.
const confirmTried = `UPDATE tcc_fence SET state = 'confirmed', changed = clock_timestamp()
  WHERE branch = $1 AND state = 'tried' RETURNING request, set_config('synchronous_commit', 'off', true)`;

/**
 * A TCC participant that protects a {@link Resource} from duplicate requests, empty rollbacks and late Try requests.
 */
export class TccParticipant<Request> {
  readonly #database: Database;
  readonly #resource: Resource<Request>;

  /** @param database the database that contains both the `tcc_fence` table and the data that `resource` changes. */
  constructor(database: Database, resource: Resource<Request>) {
    this.#database = database;
    this.#resource = resource;
  }

  /**
   * Reserves the resources for a branch. A duplicate Try returns the branch's state without reserving again.
   * @throws the database's error if a query fails. The outcome is then unknown, so retry or cancel the branch.
   */
  async try({ branch, request }: { readonly branch: string; readonly request: Request }): Promise<TccReply> {
    const set = async (session: Session): Promise<TccReply> => {
      // If another operation on this branch is in progress, the INSERT waits for it to commit or roll back.
      const { rowCount } = await session.query(
        `INSERT INTO tcc_fence (branch, state, request) VALUES ($1, 'tried', $2) ON CONFLICT (branch) DO NOTHING`,
        [branch, JSON.stringify(request ?? null)],
      );
      if (rowCount === 0) return stateOf(session, branch);
      await this.#resource.reserve?.(session, request);
      return { state: 'tried' };
    };
    try {
      // With nothing to reserve, the single INSERT needs no explicit transaction.
      return await (this.#resource.reserve ? this.#database.transaction(set) : set(this.#database));
    } catch (error) {
      if (error instanceof TccRefused) return { state: 'refused', reason: error.message };
      throw error;
    }
  }

  /**
   * Confirms a branch by applying its reserved change.
   * @throws the database's error if a query fails. The outcome is then unknown, and the caller must retry.
   */
  async confirm({ branch }: { readonly branch: string }): Promise<TccReply> {
    const { confirm } = this.#resource;
    if (typeof confirm === 'string') {
      const { rowCount } = await this.#database.query(`WITH tried AS (${confirmTried}) ${confirm}`, [branch]);
      return rowCount > 0 ? { state: 'confirmed' } : stateOf(this.#database, branch);
    }
    return this.#database.transaction(async (session) => {
      const { rows } = await session.query<{ request: Request }>(confirmTried, [branch]);
      const [tried] = rows;
      if (!tried) return stateOf(session, branch);
      await confirm.call(this.#resource, session, tried.request);
      return { state: 'confirmed' };
    });
  }

  /**
   * Cancels a branch by releasing any reservation and blocking any later Try.
   * @throws the database's error if a query fails. The outcome is then unknown, and the caller must retry.
   */
  cancel({ branch }: { readonly branch: string }): Promise<TccReply> {
    return this.#database.transaction(async (session) => {
      const { rows } = await session.query<{ request: Request; tried: boolean }>(
        `INSERT INTO tcc_fence AS fence (branch, state) VALUES ($1, 'cancelled')
         ON CONFLICT (branch) DO UPDATE SET state = 'cancelled', changed = clock_timestamp()
           WHERE fence.state = 'tried'
         RETURNING request, request IS NOT NULL AS tried`,
        [branch],
      );
      const [cancelled] = rows;
      if (!cancelled) return stateOf(session, branch);
      if (cancelled.tried) await this.#resource.cancel?.(session, cancelled.request);
      return { state: 'cancelled' };
    });
  }

  /**
   * Lists the open branches, which have completed Try but have not been confirmed or canceled.
   * @param coordinator the coordinator's name. Only branch IDs that start with this name and a colon are listed.
   * @param olderThan the minimum time since the Try, in milliseconds.
   */
  async open({ coordinator, olderThan }: { readonly coordinator: string; readonly olderThan: number }): Promise<{
    readonly branches: readonly string[];
  }> {
    // Earlier Confirms must be on disk, because the coordinator may delete the decision for any branch not listed here.
    // Locking a row writes to the WAL, so committing this statement flushes all earlier commits to disk.
    const { rows } = await this.#database.query<{ branches: string[] }>(
      `SELECT ARRAY(
         SELECT branch FROM tcc_fence
         WHERE state = 'tried' AND changed <= clock_timestamp() - $2 * interval '1 ms' AND starts_with(branch, $1)
       ) AS branches, (SELECT true FROM tcc_fence WHERE state = 'confirmed' LIMIT 1 FOR KEY SHARE) AS flushed`,
      [`${coordinator}:`, olderThan],
    );
    return { branches: rows.flatMap(({ branches }) => branches) };
  }

  /**
   * Deletes the fence rows of completed branches. A Try that arrives afterward is treated as new, and is later canceled
   * by recovery.
   * @param olderThan the minimum time since completion, in milliseconds. It must exceed both the retry window and the
   * longest possible request delay.
   * @returns the number of rows deleted.
   */
  async forget(olderThan: number): Promise<number> {
    const { rowCount } = await this.#database.query(
      `DELETE FROM tcc_fence WHERE state <> 'tried' AND changed < clock_timestamp() - $1 * interval '1 ms'`,
      [olderThan],
    );
    return rowCount;
  }
}

/** Returns the branch's recorded state, or 'absent' if it has no row. */
async function stateOf(session: Session, branch: string): Promise<TccReply> {
  const { rows } = await session.query<TccReply>('SELECT state FROM tcc_fence WHERE branch = $1', [branch]);
  return rows[0] ?? { state: 'absent' };
}
