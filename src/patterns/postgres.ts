/**
 * Adapts a `pg.Pool` or a single `pg.Client` to the `Database` interface that the other patterns use.
 *
 * Sources:
 * - Transactions: https://node-postgres.com/features/transactions
 * - Pooled clients and their errors: https://node-postgres.com/apis/pool
 *
 * Guarantees: `transaction` resolves only if Postgres committed. A session rejects queries once its callback has
 * settled or the signal has aborted, so no statement runs outside its transaction. An unfinished transaction is rolled
 * back before its connection is reused. When the signal aborts, all pending calls reject. PgBouncer's transaction mode
 * is supported.
 *
 * Requirements: a callback must send its queries through the session that it receives. A query on the `Database` object
 * would wait for a second connection. A `transaction` callback must not send COMMIT or ROLLBACK. If you wrap a single
 * client, do not query that client directly while a session is open.
 *
 * Limits: a COMMIT or a single statement that was already sent may still commit after a connection error or an abort. A
 * wrapped `pg.Client` does not reconnect. It also keeps its session settings and advisory locks after an abort. If `pg`
 * is too old to have `getTransactionStatus`, the adapter cannot detect that a `session` callback has left a transaction
 * open.
 */

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** A Postgres database that runs single queries, dedicated sessions and transactions. */
export interface Database extends Session {
  /** Runs `use` on a dedicated session. The callback must commit or roll back any transaction that it begins. */
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
  /** Runs `work` in a transaction, committing if it resolves and rolling back if it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** The subset of `pg.Client` that the adapter uses. */
export interface PgClient {
  query(statement: string, values?: unknown[]): Promise<PgResult>;
  /** Returns 'I' when idle, 'T' in a transaction, or 'E' in a failed transaction. */
  getTransactionStatus?(): string | null;
  on(event: 'error', listener: (error: Error) => void): unknown;
  listenerCount(event: 'error'): number;
}

interface PgResult {
  readonly command: string;
  // biome-ignore lint/suspicious/noExplicitAny: matches the type in `pg`, where the caller specifies the row type.
  readonly rows: any[];
  readonly rowCount: number | null;
}

/** The subset of `pg.Pool` that the adapter uses. */
export interface PgPool {
  connect(): Promise<PgClient & { release(destroy?: boolean): void }>;
  on(event: 'error', listener: (error: Error) => void): unknown;
  listenerCount(event: 'error'): number;
}

/**
 * Wraps a `pg.Pool` as a {@link Database}.
 * @param signal interrupts every wait and closes the connections that are in use.
 */
export function databaseOfPool(pool: PgPool, signal?: AbortSignal): Database {
  handleErrors(pool);
  const session: Database['session'] = async (use) => {
    signal?.throwIfAborted();
    const connecting = pool.connect();
    const client = await unlessAborted(signal, connecting).catch((error) => {
      // If the pool provides a connection after the signal has aborted, return the connection to the pool.
      connecting.then(
        (late) => late.release(),
        () => {},
      );
      throw error;
    });
    handleErrors(client);
    let destroy = false;
    try {
      return await runSession(client, signal, use, () => {
        destroy = true;
      });
    } finally {
      client.release(destroy);
    }
  };
  return {
    session,
    query: (statement, values) => session((one) => one.query(statement, values)),
    transaction: (work) => session((one) => transact(one, work)),
  };
}

/**
 * The most recently queued task and the most recent rollback for each client. All `Database` objects that wrap the same
 * client share this state.
 */
const queues = new WeakMap<PgClient, { task: Promise<unknown>; rollback: Promise<unknown> }>();

/**
 * Wraps a single `pg.Client` as a {@link Database}. Sessions run one at a time, in the order requested.
 * @param client a connected client.
 * @param signal interrupts every wait. A statement that was already sent keeps running.
 */
export function databaseOfClient(client: PgClient, signal?: AbortSignal): Database {
  handleErrors(client);
  const queue = queues.get(client) ?? { task: Promise.resolve(), rollback: Promise.resolve() };
  queues.set(client, queue);
  const rollBack = (): Promise<unknown> => {
    queue.rollback = send(client, 'ROLLBACK');
    queue.rollback.catch(() => {});
    return queue.rollback;
  };
  const enqueue = <T>(task: () => Promise<T>): Promise<T> => {
    const result = queue.task.then(async () => {
      // Wait for a successful ROLLBACK. Otherwise, the next write could run inside the abandoned transaction and be
      // rolled back with it.
      await queue.rollback.catch(rollBack);
      signal?.throwIfAborted();
      return task();
    });
    queue.task = result.catch(() => {});
    return unlessAborted(signal, result);
  };
  const session: Database['session'] = (use) => enqueue(() => runSession(client, signal, use, rollBack));
  return {
    session,
    query: (statement, values) => enqueue(() => send(client, statement, values)),
    transaction: (work) => session((one) => transact(one, work)),
  };
}

/**
 * Runs `use` on the client, and rolls back any transaction that the callback leaves open.
 * @param abandon a callback for a connection that may still be busy or in a transaction. It runs before the returned
 * promise settles.
 */
async function runSession<T>(
  client: PgClient,
  signal: AbortSignal | undefined,
  use: (session: Session) => Promise<T>,
  abandon: () => void,
): Promise<T> {
  signal?.throwIfAborted();
  let broken = false;
  /**
   * Whether a failed query may have opened a transaction. `pg` reports an error before it updates the transaction
   * status, so the client may still appear idle after 'BEGIN; …' fails.
   */
  let mayHaveBegun = false;
  /** Resolves to whether the latest statement succeeded. Each statement waits for this promise before it is sent. */
  let last = Promise.resolve(true);
  const query = <Row>(statement: string, values?: readonly unknown[]): Promise<Result<Row>> => {
    const reply = last.then(() => {
      signal?.throwIfAborted();
      return send<Row>(client, statement, values);
    });
    last = reply.then(
      () => true,
      (error) => {
        broken ||= !isAnswer(error);
        mayHaveBegun ||= /\b(BEGIN|TRANSACTION)\b/i.test(statement);
        return false;
      },
    );
    return unlessAborted(signal, reply);
  };
  const rollBack = async (): Promise<void> => {
    await last;
    if (broken || (!mayHaveBegun && client.getTransactionStatus?.() === 'I')) return;
    await query('ROLLBACK').catch(() => {
      broken = true;
    });
  };
  const run = async (): Promise<T> => {
    try {
      const result = await withScope({ query }, use);
      if (!(await last)) await rollBack();
      else if (client.getTransactionStatus?.() === 'T') {
        throw new Error(
          'The session left a transaction open, so it was rolled back. Use transaction(), or send COMMIT.',
        );
      }
      return result;
    } catch (error) {
      await rollBack();
      throw error;
    }
  };
  // If a listener returns a promise that rejects, Node raises an uncaught exception.
  const onAbort = (): void => void abandon();
  signal?.addEventListener('abort', onAbort);
  try {
    return await unlessAborted(signal, run());
  } finally {
    signal?.removeEventListener('abort', onAbort);
    if (broken && !signal?.aborted) abandon();
  }
}

/**
 * Calls `use` with a session that rejects queries after `use` has settled. Late queries can occur with `Promise.all`,
 * which rejects on the first error while the other tasks keep running.
 */
async function withScope<T>(session: Session, use: (session: Session) => Promise<T>): Promise<T> {
  let over = false;
  const query: Session['query'] = (statement, values) =>
    over
      ? Promise.reject(new Error('This session has ended. Await every query before its callback returns or throws.'))
      : session.query(statement, values);
  try {
    return await use({ query });
  } finally {
    over = true;
  }
}

/** Runs `work` between BEGIN and COMMIT. If this function throws, {@link runSession} rolls back. */
async function transact<T>(session: Session, work: (session: Session) => Promise<T>): Promise<T> {
  await session.query('BEGIN');
  const result = await withScope(session, work);
  const { command } = (await session.query('COMMIT')) as Result<never>;
  if (command !== 'COMMIT') throw new Error('The transaction was rolled back because one of its statements failed.');
  return result;
}

interface Result<Row> {
  readonly command: string;
  readonly rows: Row[];
  readonly rowCount: number;
}

async function send<Row>(client: PgClient, statement: string, values: readonly unknown[] = []): Promise<Result<Row>> {
  const { command, rows, rowCount } = await client.query(statement, [...values]).catch((error) => {
    throw /not queryable/.test(error?.message) ? (firstErrors.get(client) ?? error) : error;
  });
  return { command, rows, rowCount: rowCount ?? 0 };
}

/** Returns whether the error came from Postgres and has a SQLSTATE that leaves the session usable. */
function isAnswer(error: unknown): boolean {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return typeof code === 'string' && /^(?!08|57P|E[A-Z])[0-9A-Z]{5}$/.test(code);
}

/**
 * The error that ended each connection, such as a server timeout. It is saved because `pg` rejects later queries with
 * only a generic "not queryable" error.
 */
const firstErrors = new WeakMap<object, Error>();

/** Adds an 'error' listener if there is none, because an unhandled 'error' event would crash the process. */
function handleErrors(emitter: Pick<PgPool, 'on' | 'listenerCount'>): void {
  if (emitter.listenerCount('error') > 0) return;
  emitter.on('error', (error) => firstErrors.set(emitter, firstErrors.get(emitter) ?? error));
}

/**
 * Waits for `work`, unless the signal aborts first.
 * @throws the signal's reason if it aborts.
 */
function unlessAborted<T>(signal: AbortSignal | undefined, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    if (signal.aborted) giveUp();
    else signal.addEventListener('abort', giveUp);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp));
  });
}
