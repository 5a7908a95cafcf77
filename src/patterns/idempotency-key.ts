/**
 * Idempotency keys stored in Postgres. Each request carries a unique key that stays the same across retries. The key,
 * the request's changes and its response are committed in one transaction, so a later request with the same key gets
 * the stored response and changes nothing.
 *
 * Sources:
 * - Status codes 400, 409 and 422: "The Idempotency-Key HTTP Header Field",
 *   https://datatracker.ietf.org/doc/draft-ietf-httpapi-idempotency-key-header/
 * - B. Leach, "Designing robust and predictable APIs with idempotency", https://stripe.com/blog/idempotency
 * - An INSERT waits for an uncommitted transaction that has inserted the same key:
 *   https://www.postgresql.org/docs/current/transaction-iso.html#XACT-READ-COMMITTED
 *
 * Guarantees: a request takes effect once per key, no matter how often the request arrives or which instances receive
 * it. An instance that crashes before COMMIT has changed nothing. If an instance sends no statement for `lease`
 * milliseconds, Postgres terminates its session. The request then fails, and a retry can proceed. PgBouncer's
 * transaction mode is supported.
 *
 * Requirements: retries must arrive before `forget` deletes the key. Instances that store keys without an account must
 * stop before instances that pass one start. A retry of their requests then gets status 409, and does not run again.
 *
 * Limits: only changes in this database are covered. An email or a card payment needs an outbox
 * (`local-message-table.ts`), or an idempotency key in the other system.
 */
import { createHash } from 'node:crypto';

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

/** An HTTP-style response with a status code and a JSON-serializable body. */
export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/**
 * A handler that processes a request and returns its response. It must make all its changes in the given session's
 * transaction. Any response that it returns is stored and replayed, including an error response. If it throws, the
 * transaction rolls back and the request can be retried.
 */
export type Effect<Request> = (session: Session, request: Request) => Promise<Answer>;

/** Options for {@link IdempotencyKeys}. */
export interface IdempotencyKeyOptions {
  /**
   * Lock timeout in milliseconds (default: 1000). It limits the wait for a concurrent request with the same key, and
   * for any row lock.
   */
  readonly wait?: number;
  /** Maximum idle time during a request before Postgres terminates the session, in milliseconds (default: 10,000). */
  readonly lease?: number;
}

/** Per-request options for {@link IdempotencyKeys.answer} and {@link answerByRow}. */
export interface AnswerOptions {
  /**
   * The authenticated caller's account, never an unverified value from the request. Keys are scoped by account, so two
   * accounts can use the same key. Pass null only if every caller may see every response.
   */
  readonly account: string | number | null;
}

/**
 * SQL that creates the `idempotency_key` table, which has one row per completed request. Responses are stored verbatim
 * so that they can be replayed exactly.
 */
export const idempotencyKeys = `
CREATE TABLE IF NOT EXISTS idempotency_key (
  key text PRIMARY KEY,
  fingerprint text NOT NULL,
  answer json,
  created timestamptz NOT NULL DEFAULT clock_timestamp()
);
CREATE INDEX IF NOT EXISTS idempotency_key_created ON idempotency_key (created);`;

/** Maximum length of an idempotency key. */
const longest = 255;

// The timeouts apply only to this transaction. If a concurrent transaction has inserted the same key, the INSERT waits
// for it to commit or roll back.
const claim = `
INSERT INTO idempotency_key (key, fingerprint) SELECT $1, $2
WHERE set_config('lock_timeout', $3, true) IS NOT NULL
  AND set_config('idle_in_transaction_session_timeout', $4, true) IS NOT NULL
  AND NOT EXISTS (SELECT FROM idempotency_key WHERE key = ANY ($5) AND fingerprint = $2)
ON CONFLICT (key) DO NOTHING`;

/** The SQLSTATE for a lock wait that exceeded `lock_timeout`. */
const lockNotAvailable = '55P03';

/** Deduplicates requests by committing each idempotency key and response together with the request's changes. */
export class IdempotencyKeys<Request> {
  readonly #database: Database;
  readonly #effect: Effect<Request>;
  readonly #wait: number;
  readonly #lease: number;

  /** @param database the database that contains both the `idempotency_key` table and the data that `effect` changes. */
  constructor(
    database: Database,
    effect: Effect<Request>,
    { wait = 1000, lease = 10_000 }: IdempotencyKeyOptions = {},
  ) {
    this.#database = database;
    this.#effect = effect;
    this.#wait = wait;
    this.#lease = lease;
  }

  /**
   * Runs the effect for a new key, or returns the stored response for a retry. It can also return these statuses:
   * - 400: the key is missing or invalid.
   * - 409: a request with this key is in progress. Retry later.
   * - 409 with `code: 'owner-unknown'`: the same key and request were stored without an account.
   * - 422: the key was used for a different request.
   * @throws the error from the effect or from the database. After an error during COMMIT, the outcome is unknown. Retry
   * with the same key to get a definite result.
   * @throws TypeError if `account` is missing or invalid.
   */
  async answer(key: string | undefined, request: Request, options: AnswerOptions): Promise<Answer> {
    const [name, ...unscoped] = namesOf(key, options?.account) ?? [];
    if (name === undefined) return noKey();
    const fingerprint = fingerprintOf(request);
    let claimed = false;
    try {
      return await this.#database.transaction(async (session) => {
        const limits = [String(this.#wait), String(this.#lease)];
        const { rowCount } = await session.query(claim, [name, fingerprint, ...limits, unscoped]);
        if (rowCount === 0)
          return (await replay(session, name, fingerprint)) ?? (unscoped[0] ? noOwner() : inProgress());
        claimed = true;
        const answer = await this.#effect(session, request);
        await session.query('UPDATE idempotency_key SET answer = $2 WHERE key = $1', [name, JSON.stringify(answer)]);
        return answer;
      });
    } catch (error) {
      // Only a timeout on the key itself indicates a concurrent duplicate. Rethrow lock timeouts from the effect.
      if (!claimed && (error as { code?: unknown } | null)?.code === lockNotAvailable) return inProgress();
      throw error;
    }
  }

  /**
   * Deletes old idempotency keys. A retry that arrives after its key is deleted is treated as a new request.
   * @param olderThan the minimum age in milliseconds. It must exceed the clients' retry window.
   * @returns the number of keys deleted.
   */
  async forget(olderThan: number): Promise<number> {
    const { rowCount } = await this.#database.query(
      `DELETE FROM idempotency_key WHERE created < clock_timestamp() - $1 * interval '1 ms'`,
      [olderThan],
    );
    return rowCount;
  }
}

/** The fingerprint and response of a completed request. */
export interface Answered {
  readonly fingerprint: string;
  readonly answer: Answer;
}

/**
 * An adapter for a business table that stores idempotency keys in its own rows. The table needs two extra columns: `key
 * text UNIQUE` and `fingerprint text`.
 */
export interface KeyedTable<Request> {
  /**
   * Processes a request in the same way as an {@link Effect}. This method must also insert a row that contains `key`
   * and `fingerprint`. To reject the request, change nothing and return a status of 400 or higher.
   */
  write(session: Session, request: Request, key: string, fingerprint: string): Promise<Answer>;
  /** Rebuilds the response from the row with this key. Returns undefined if there is no such row. */
  read(session: Session, key: string): Promise<Answered | undefined>;
}

/**
 * Deduplicates a request by storing its key in a unique column of the business row that the request creates. A
 * duplicate violates the unique constraint and is rolled back. A successful request needs one extra read, or none
 * if its account is null.
 *
 * This approach has three drawbacks compared with {@link IdempotencyKeys}:
 * - A duplicate request is detected only at the INSERT, so any earlier work is wasted.
 * - A rejected request leaves no row, so the same request may succeed later.
 * - Lock waits have no timeout. Set `lock_timeout` and `idle_in_transaction_session_timeout` on the service's role.
 * @throws the same errors as {@link IdempotencyKeys.answer}.
 */
export async function answerByRow<Request>(
  database: Database,
  table: KeyedTable<Request>,
  { key, account }: AnswerOptions & { readonly key: string | undefined },
  request: Request,
): Promise<Answer> {
  const [name, ...unscoped] = namesOf(key, account) ?? [];
  if (name === undefined) return noKey();
  const fingerprint = fingerprintOf(request);
  const before = async (): Promise<Answer | undefined> => again(await table.read(database, name), fingerprint);
  for (const other of unscoped) {
    if ((await table.read(database, other))?.fingerprint === fingerprint) return (await before()) ?? noOwner();
  }
  return database
    .transaction((session) => table.write(session, request, name, fingerprint))
    .then(
      // Prefer the stored response to a rejection. The original request may have spent the funds that a retry needs.
      async (answer) => (answer.status < 400 ? answer : ((await before()) ?? answer)),
      // The key may already exist, or the response to COMMIT may have been lost. Either way, look for the row.
      async (error) => (await before().catch(() => undefined)) ?? Promise.reject(error),
    );
}

/**
 * Returns the stored response, or undefined if the key has no row. A visible row always has a response, because the key
 * and its response are committed together.
 */
async function replay(session: Session, key: string, fingerprint: string): Promise<Answer | undefined> {
  const { rows } = await session.query<Answered>('SELECT fingerprint, answer FROM idempotency_key WHERE key = $1', [
    key,
  ]);
  return again(rows[0], fingerprint);
}

function again(first: Answered | undefined, fingerprint: string): Answer | undefined {
  if (!first) return undefined;
  if (first.fingerprint !== fingerprint) return refusal(422, 'This idempotency key was used for another request.');
  return first.answer;
}

/**
 * Returns the key as it is stored in the table, or undefined if the key is invalid. The result also lists the other
 * names under which the same request may have been stored without an account.
 */
function namesOf(key: string | undefined, account: AnswerOptions['account']): [string, ...string[]] | undefined {
  checkAccount(account);
  if (typeof key !== 'string' || key === '' || key.length > longest) return undefined;
  // JSON encoding gives each account and key pair a distinct name, even if they contain special characters.
  const scoped = JSON.stringify([account, key]);
  // Postgres cannot store a NUL byte or an unpaired surrogate in text.
  if (/[\0\p{Cs}]/u.test(key)) return account === null ? undefined : [scoped];
  // A key without an account is stored as it is, unless it could be mistaken for an account's key.
  if (!/^\[.+,".*"\]$/s.test(key)) return account === null ? [key] : [scoped, key];
  return account === null ? [scoped, key] : [scoped, key, JSON.stringify([null, key])];
}

/** Rejects a missing account, and any value that several customers could have in common by mistake. */
function checkAccount(account: unknown): void {
  if (account === null || Number.isSafeInteger(account) || (typeof account === 'string' && account !== '')) return;
  throw new TypeError(
    "An idempotency key needs an account, or one customer could get another's response. Pass { account } with the authenticated caller's ID as a nonempty string or an integer, or null if every caller may see every response.",
  );
}

function noKey(): Answer {
  return refusal(400, `The request needs an idempotency key of 1 to ${longest} characters.`);
}

/** The earlier request may be this customer's or another's, so it is neither repeated nor replayed. */
function noOwner(): Answer {
  const error =
    'An earlier request with this idempotency key has no account. Check its outcome before using a new key.';
  return { status: 409, body: { error, code: 'owner-unknown' } };
}

function inProgress(): Answer {
  return refusal(409, 'A request with this idempotency key is in progress.');
}

function refusal(status: number, error: string): Answer {
  return { status, body: { error } };
}

/** Returns a hash of the request that does not depend on the order of its fields. */
function fingerprintOf(request: unknown): string {
  const canonical = JSON.stringify(request, (_, value: unknown) =>
    typeof value === 'object' && value !== null && !Array.isArray(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  );
  return createHash('sha256')
    .update(canonical ?? '')
    .digest('hex');
}
