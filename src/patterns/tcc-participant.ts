/**
 * TCC, the participant: a service that can reserve something, and later confirm or cancel that, each asked for by a message
 * that may come twice, late, out of turn or never. A row for each branch, the fence, says what has been done about it, and
 * is written in the same transaction as the change.
 *
 * Sources: P. Helland, "Life beyond Distributed Transactions: an Apostate's Opinion", CIDR 2007, for tentative operations
 * that are confirmed or cancelled; Seata's fence against repeated, empty and hanging operations,
 * https://seata.apache.org/blog/seata-tcc-fence.
 *
 * Guarantees: a branch is reserved at most once and ends once, in one way, whatever messages arrive. A cancel that arrives
 * before its try leaves a tombstone, so the late try is refused. Works behind PgBouncer in transaction mode.
 *
 * Requirements: transactions are READ COMMITTED, the default. The fence's rows are kept as long as a message can arrive.
 *
 * Limits: ending a branch is the coordinator's job (`tcc-coordinator.ts`). Until then the reserved resources are
 * unavailable, but no transaction waits for them as it would for a lock.
 *
 * A confirm does not wait for the disk. If a server crash loses it, the branch is open again, and the next recovery
 * confirms it from the coordinator's log.
 */

export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The service's own Postgres, with transactions that are READ COMMITTED, as they are by default. */
export interface Database extends Session {
  /** BEGIN, `work`, COMMIT; ROLLBACK when it throws. Resolves only when it is committed. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** What a service makes of the three operations, in the transaction that it is handed. `request` is that of the try. */
export interface Resource<Request> {
  /**
   * Checks whether it can be done, and sets aside what it takes, so that nothing can get in the way of `confirm`. Left out
   * where nothing can: money that comes in needs no place.
   * @throws TccRefused when it cannot be done
   */
  reserve?(session: Session, request: Request): Promise<unknown>;
  /**
   * Does it with what is set aside. Nothing is left to check, and so nothing to refuse. What one statement can do may be given
   * as that: it finds the request in `tried` (`UPDATE account SET … FROM tried WHERE id = request->>'account'`), and is asked
   * for in one round trip instead of four.
   */
  readonly confirm: string | ((session: Session, request: Request) => Promise<unknown>);
  /** Gives back what is set aside, where something is. */
  cancel?(session: Session, request: Request): Promise<unknown>;
}

/** The service cannot do it; the message is for whoever asked for the transaction. */
export class TccRefused extends Error {}

/**
 * What is so after an operation, whoever has brought it about. Who wanted something else has been refused: 'cancelled' after
 * a try or a confirm, 'confirmed' after a cancel, 'absent' after a confirm of what was never tried.
 */
export interface TccReply {
  readonly state: 'tried' | 'confirmed' | 'cancelled' | 'refused' | 'absent';
  /** Why it is refused. */
  readonly reason?: string;
}

/** The fence: a row for each branch that was heard of. A tombstone has no request. An index holds the ones that are open. */
export const tccFence = `
CREATE TABLE IF NOT EXISTS tcc_fence (
  branch text PRIMARY KEY,
  state text NOT NULL CHECK (state IN ('tried', 'confirmed', 'cancelled')),
  request jsonb,
  changed timestamptz NOT NULL DEFAULT clock_timestamp()
);
CREATE INDEX IF NOT EXISTS tcc_fence_open ON tcc_fence (changed) WHERE state = 'tried'`;

// The setting is this transaction's alone, and costs no statement of its own.
const confirmTried = `UPDATE tcc_fence SET state = 'confirmed', changed = clock_timestamp()
  WHERE branch = $1 AND state = 'tried' RETURNING request, set_config('synchronous_commit', 'off', true)`;

export class TccParticipant<Request> {
  readonly #database: Database;
  readonly #resource: Resource<Request>;

  /** @param database where the table `tcc_fence` is, beside what `resource` changes */
  constructor(database: Database, resource: Resource<Request>) {
    this.#database = database;
    this.#resource = resource;
  }

  /**
   * Reserves what `branch` needs. A try that has been made is not made again.
   * @throws the database's error; whether it is reserved is then unknown, and it may be asked for again, or cancelled
   */
  async try({ branch, request }: { readonly branch: string; readonly request: Request }): Promise<TccReply> {
    const set = async (session: Session): Promise<TccReply> => {
      // Beside another operation on the same branch this waits until that one is committed or rolled back.
      const { rowCount } = await session.query(
        `INSERT INTO tcc_fence (branch, state, request) VALUES ($1, 'tried', $2) ON CONFLICT (branch) DO NOTHING`,
        [branch, JSON.stringify(request ?? null)],
      );
      if (rowCount === 0) return stateOf(session, branch);
      await this.#resource.reserve?.(session, request);
      return { state: 'tried' };
    };
    try {
      // A row alone needs no transaction around it.
      return await (this.#resource.reserve ? this.#database.transaction(set) : set(this.#database));
    } catch (error) {
      if (error instanceof TccRefused) return { state: 'refused', reason: error.message };
      throw error;
    }
  }

  /**
   * Does what was reserved.
   * @throws the database's error; whether it is done is then unknown, and it has to be asked for again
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
   * Gives back what was reserved, if anything was; from now on nothing will be.
   * @throws the database's error; whether it is done is then unknown, and it has to be asked for again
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
   * What has been tried and neither confirmed nor cancelled.
   * @param coordinator whose branches; their names begin with its name and a colon
   * @param olderThan ms since the try
   */
  async open({ coordinator, olderThan }: { readonly coordinator: string; readonly olderThan: number }): Promise<{
    readonly branches: readonly string[];
  }> {
    // The coordinator may delete the decision for a branch that is not listed, so its confirmation must be on disk first.
    // Locking any row writes to the WAL, which makes this statement's commit flush all earlier commits.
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
   * Removes the rows of branches that have ended. A try that comes after that is taken for a new one, and cancelled by a
   * recovery.
   * @param olderThan ms since the end; longer than anybody asks again, or a message can be on its way
   * @returns how many
   */
  async forget(olderThan: number): Promise<number> {
    const { rowCount } = await this.#database.query(
      `DELETE FROM tcc_fence WHERE state <> 'tried' AND changed < clock_timestamp() - $1 * interval '1 ms'`,
      [olderThan],
    );
    return rowCount;
  }
}

/** What another operation has made of the branch. */
async function stateOf(session: Session, branch: string): Promise<TccReply> {
  const { rows } = await session.query<TccReply>('SELECT state FROM tcc_fence WHERE branch = $1', [branch]);
  return rows[0] ?? { state: 'absent' };
}
