/**
 * Idempotency key on Postgres: a request that may come twice carries a key of its own. The key, what the request changes and
 * the answer to it are one transaction, so that all of it is there or none: whoever comes later with the key gets the first
 * answer, and changes nothing.
 *
 * Sources: "The Idempotency-Key HTTP Header Field", for the statuses 400, 409 and 422,
 * https://datatracker.ietf.org/doc/draft-ietf-httpapi-idempotency-key-header/; B. Leach, "Designing robust and predictable
 * APIs with idempotency", https://stripe.com/blog/idempotency; who inserts a key that another has inserted and not committed
 * waits for that one, https://www.postgresql.org/docs/current/transaction-iso.html#XACT-READ-COMMITTED
 *
 * Guarantees: each key takes effect once, however often, whenever and at whichever instances the request arrives. An
 * instance that dies before COMMIT has changed nothing. If an instance sends no statement for `lease` ms, Postgres ends its
 * session: its request fails and a retry can proceed. Works behind PgBouncer in transaction mode.
 *
 * Requirements: the key has not been forgotten. Keys are scoped by `account` or cannot be guessed, because the same key and
 * request return the stored response. Pass `account` on every call that shares a table, or on none: it is part of the
 * stored key, so a request first sent without it is not recognized with it.
 *
 * Limits: only changes in this database are covered. An email or a card payment needs an outbox (`local-message-table.ts`),
 * or an idempotency key at the other system.
 */
import { createHash } from 'node:crypto';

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

/** An answer as HTTP has it; `body` is what JSON can carry. */
export interface Answer {
  readonly status: number;
  readonly body: unknown;
}

/**
 * Does what a request asks for, in the transaction of `session` and nowhere else, and answers it. A refusal is an answer, too,
 * and is the answer from then on. What it throws is none: all is rolled back, and the request may come again.
 */
export type Effect<Request> = (session: Session, request: Request) => Promise<Answer>;

export interface IdempotencyKeyOptions {
  /** So long is waited for whoever is at work on the same key, or has locked a row, before it is given up, ms (default: 1000). */
  readonly wait?: number;
  /** So long an instance may stand still in the midst of a request before its session is ended, ms (default: 10 000). */
  readonly lease?: number;
}

export interface AnswerOptions {
  /** Who asks, as the service knows him and not as the request says: two accounts may use the same key. */
  readonly account?: string;
}

/** A row for each key that was answered. The answer is kept as it was written, to be given again to the letter. */
export const idempotencyKeys = `
CREATE TABLE IF NOT EXISTS idempotency_key (
  key text PRIMARY KEY,
  fingerprint text NOT NULL,
  answer json,
  created timestamptz NOT NULL DEFAULT clock_timestamp()
);
CREATE INDEX IF NOT EXISTS idempotency_key_created ON idempotency_key (created);`;

/** No key is longer. */
const longest = 255;

// The limits hold for this transaction only. Beside another with the same key this waits until that one is committed or
// rolled back.
const claim = `
INSERT INTO idempotency_key (key, fingerprint) SELECT $1, $2
WHERE set_config('lock_timeout', $3, true) IS NOT NULL
  AND set_config('idle_in_transaction_session_timeout', $4, true) IS NOT NULL
ON CONFLICT (key) DO NOTHING`;

/** What Postgres calls a wait for a lock that took longer than `lock_timeout`. */
const lockNotAvailable = '55P03';

export class IdempotencyKeys<Request> {
  readonly #database: Database;
  readonly #effect: Effect<Request>;
  readonly #wait: number;
  readonly #lease: number;

  /** @param database where the table `idempotency_key` is, beside what `effect` changes */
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
   * Answers a request: with the effect's answer, now or from the first time. 400: it has no key. 409: another is at work on
   * the key; ask again later. 422: the key was another request's.
   * @throws what the effect throws, and the database. After an error of the COMMIT nobody knows whether it was done: who asks
   *   again with the key finds out
   */
  async answer(key: string | undefined, request: Request, { account }: AnswerOptions = {}): Promise<Answer> {
    const name = nameOf(key, account);
    if (name === undefined) return noKey();
    const fingerprint = fingerprintOf(request);
    let claimed = false;
    try {
      return await this.#database.transaction(async (session) => {
        const { rowCount } = await session.query(claim, [name, fingerprint, String(this.#wait), String(this.#lease)]);
        if (rowCount === 0) return (await replay(session, name, fingerprint)) ?? inProgress();
        claimed = true;
        const answer = await this.#effect(session, request);
        await session.query('UPDATE idempotency_key SET answer = $2 WHERE key = $1', [name, JSON.stringify(answer)]);
        return answer;
      });
    } catch (error) {
      // A wait of the effect's is its own business.
      if (!claimed && (error as { code?: unknown } | null)?.code === lockNotAvailable) return inProgress();
      throw error;
    }
  }

  /**
   * Removes keys that are old. A request that comes again after that is taken for a new one.
   * @param olderThan ms; longer than anybody asks again
   * @returns how many
   */
  async forget(olderThan: number): Promise<number> {
    const { rowCount } = await this.#database.query(
      `DELETE FROM idempotency_key WHERE created < clock_timestamp() - $1 * interval '1 ms'`,
      [olderThan],
    );
    return rowCount;
  }
}

/** What is known of a key that was answered. */
export interface Answered {
  readonly fingerprint: string;
  readonly answer: Answer;
}

/** A table of the service's own, with two columns more: `key text UNIQUE, fingerprint text`. */
export interface KeyedTable<Request> {
  /** As an {@link Effect}. Unless it refuses, with a status of 400 or more and nothing changed, it inserts a row with these two. */
  write(session: Session, request: Request, key: string, fingerprint: string): Promise<Answer>;
  /** The answer again, made of the row with this key. */
  read(session: Session, key: string): Promise<Answered | undefined>;
}

/**
 * The same without a statement of its own, where a request writes a row anyway: the key is a unique column of that row, and
 * fails the transaction of a duplicate.
 *
 * The price: a duplicate does its work before it is rolled back. A refusal has no row, so the same request may succeed later.
 * And nothing limits a wait: set `lock_timeout` and `idle_in_transaction_session_timeout` for the service's role.
 * @throws as {@link IdempotencyKeys.answer}
 */
export async function answerByRow<Request>(
  database: Database,
  table: KeyedTable<Request>,
  { key, account }: AnswerOptions & { readonly key: string | undefined },
  request: Request,
): Promise<Answer> {
  const name = nameOf(key, account);
  if (name === undefined) return noKey();
  const fingerprint = fingerprintOf(request);
  const before = async (): Promise<Answer | undefined> => again(await table.read(database, name), fingerprint);
  return database
    .transaction((session) => table.write(session, request, name, fingerprint))
    .then(
      // A duplicate may be refused for what the first has done: the money is spent.
      async (answer) => (answer.status < 400 ? answer : ((await before()) ?? answer)),
      // The key was there, or the reply to the COMMIT was lost.
      async (error) => (await before().catch(() => undefined)) ?? Promise.reject(error),
    );
}

/** The first answer. A row that can be seen has one, since they are committed together. undefined: there is none, or no more. */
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

/** undefined: it is no key. */
function nameOf(key: string | undefined, account: string | undefined): string | undefined {
  if (typeof key !== 'string' || key === '' || key.length > longest) return undefined;
  // Postgres cannot store a NUL byte in text. With an account, JSON escapes it.
  if (account === undefined && key.includes('\0')) return undefined;
  // The two are told apart whatever stands in them.
  return account === undefined ? key : JSON.stringify([account, key]);
}

function noKey(): Answer {
  return refusal(400, `The request needs an idempotency key of 1 to ${longest} characters.`);
}

function inProgress(): Answer {
  return refusal(409, 'A request with this idempotency key is in progress.');
}

function refusal(status: number, error: string): Answer {
  return { status, body: { error } };
}

/** The same for the same request, in whichever order its fields come. */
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
