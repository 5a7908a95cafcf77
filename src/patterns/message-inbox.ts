/**
 * A transactional inbox (idempotent consumer), which is the receiving side of a transactional outbox. A message's
 * changes commit in the same transaction as the row that marks it as handled, so a redelivered message takes effect
 * only once. Messages come from a Redis Streams consumer group. Each message has a key and a sequence number within
 * that key, starting at 1.
 *
 * Sources:
 * - Pat Helland, "Life beyond Distributed Transactions: an Apostate's Opinion",
 *   https://queue.acm.org/detail.cfm?id=3025012
 * - Chris Richardson, "Idempotent consumer",
 *   https://microservices.io/patterns/communication-style/idempotent-consumer.html
 * - Consumer groups: https://redis.io/docs/latest/develop/data-types/streams/
 *
 * Guarantees: each message takes effect exactly once, in sequence order within its key, despite duplicates, reordering
 * and concurrent consumers. A message's row can be inserted only after its predecessor's row. If the handler fails five
 * times, the message is parked (set aside, as in a dead-letter queue), together with later messages for the same key.
 * Other keys are not affected. Lost connections and the errors in `transientCodes` are retried without limit. Any other
 * thrown value counts as a failure.
 *
 * Requirements: each key's newest row must be kept. A single sender must number each key's messages without gaps
 * (`local-message-table.ts`). Set `idle_in_transaction_session_timeout` so that a frozen consumer cannot block its
 * keys. The timeout must exceed the slowest handler's duration. PgBouncer's transaction mode is supported.
 *
 * Limits: a rollback does not undo a handler's external side effects, such as sending email. Messages that follow a gap
 * in the sequence stay pending in the stream. The same applies to a message whose key is too long for a Postgres index
 * (about 2,700 bytes). A key or payload with a NUL byte is stored as JSON prefixed with `jsonPrefix`, but handlers and
 * this module's functions use the original text.
 */
import { inspect } from 'node:util';

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The receiving service's database. */
export interface Database extends Session {
  /**
   * Runs `work` in a transaction, committing if it resolves and rolling back if it throws. This method must also throw
   * if Postgres responds to COMMIT with ROLLBACK.
   */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** A message with an ordering key and a sequence number. */
export interface Message {
  readonly key: string;
  /** The message's sequence number within its key, starting at 1. */
  readonly number: number;
  readonly payload: string;
}

/** A handler that applies a message. It must make all its changes in the given session's transaction. */
export type Handle = (session: Session, message: Message) => Promise<void>;

/**
 * A delivered message and its retry status. `tried` is 'never' on the first delivery, 'perhaps' if an earlier attempt
 * may have been interrupted, and 'here' if an attempt in this consumer failed.
 */
export interface Delivery {
  readonly message: Message;
  readonly tried: 'never' | 'perhaps' | 'here';
}

/** Options for {@link Inbox}. */
export interface InboxOptions {
  /** Maximum number of attempts before a message is parked (default: 5). */
  readonly tries?: number;
  /** A callback that receives errors from the handler and the database. */
  readonly failed?: (error: unknown) => void;
}

/**
 * SQL that creates the receiver's inbox tables and functions. Never delete a key's newest `inbox` row, because it
 * determines which message comes next.
 *
 * A message is ready if its predecessor was handled and neither the message nor an earlier one for its key is parked.
 * `inbox_receive` inserts rows for the ready messages and returns their zero-based positions in its input arrays. Using
 * functions lets Postgres cache the query plans and process a batch in one statement.
 */
export const inboxTables = `
CREATE TABLE inbox (
  key text,
  number bigint,
  handled_at timestamptz NOT NULL DEFAULT now(),
  PRIMARY KEY (key, number)
);
CREATE TABLE inbox_trouble (
  key text,
  number bigint,
  payload text NOT NULL,
  tries integer NOT NULL,
  error text NOT NULL,
  parked boolean NOT NULL,
  PRIMARY KEY (key, number)
);
CREATE FUNCTION inbox_turn(of_key text, of_number bigint) RETURNS boolean LANGUAGE plpgsql AS $$
BEGIN
  RETURN (of_number = 1 OR EXISTS (SELECT FROM inbox WHERE key = of_key AND number = of_number - 1))
    AND NOT EXISTS (SELECT FROM inbox_trouble WHERE key = of_key AND number <= of_number AND parked);
END $$;
CREATE FUNCTION inbox_receive(keys text[], numbers bigint[]) RETURNS SETOF integer LANGUAGE plpgsql AS $$
BEGIN
  FOR i IN 1 .. cardinality(keys) LOOP
    CONTINUE WHEN NOT inbox_turn(keys[i], numbers[i]);
    -- A concurrent transaction for the same message waits here for the first to commit, then skips the message.
    INSERT INTO inbox (key, number) VALUES (keys[i], numbers[i]) ON CONFLICT DO NOTHING;
    IF FOUND THEN RETURN NEXT i - 1; END IF;
  END LOOP;
END $$;`;

// Locking the first parked row serializes this statement with a concurrent `resumeParked` for the same key.
const parkBehind = `
INSERT INTO inbox_trouble (key, number, payload, tries, error, parked)
SELECT $1, $2, $3, 0, 'waits behind number ' || number, true FROM (
  SELECT number FROM inbox_trouble WHERE key = $1 AND number <= $2 AND parked ORDER BY number LIMIT 1 FOR UPDATE
) AS first
ON CONFLICT (key, number) DO UPDATE SET parked = true`;

const forgetTries = 'DELETE FROM inbox_trouble WHERE key = $1 AND number = $2';
const unpark = `${forgetTries} AND parked`;

// Records an attempt in advance, because a message that crashed another consumer may crash this consumer too.
const countTry = `
INSERT INTO inbox_trouble AS t (key, number, payload, tries, error, parked)
SELECT $1, $2, $3, 2, 'its consumer ended', false
WHERE inbox_turn($1, $2) AND NOT EXISTS (SELECT FROM inbox WHERE key = $1 AND number = $2)
ON CONFLICT (key, number) DO UPDATE SET tries = t.tries + 1
RETURNING tries`;

// Records a failure. Parameter $5 is 1 if this attempt has not been counted yet, and 0 otherwise.
const recordFailure = `
INSERT INTO inbox_trouble AS t (key, number, payload, tries, error, parked)
SELECT $1, $2, $3, 1, $4, false
WHERE NOT EXISTS (SELECT FROM inbox WHERE key = $1 AND number = $2)
ON CONFLICT (key, number) DO UPDATE SET tries = t.tries + $5, error = $4
RETURNING tries`;

// Parks a message and deletes its inbox row, which `receive` inserted only to lock the message.
const park = `
WITH unlocked AS (DELETE FROM inbox WHERE key = $1 AND number = $2)
UPDATE inbox_trouble SET parked = true WHERE key = $1 AND number = $2`;

/** SQLSTATEs and Node.js error codes for transient failures that are not caused by the message. */
const transientCodes: ReadonlySet<unknown> = new Set([
  // Connection failures. 08P01 is excluded because passing the wrong number of parameters also causes that error.
  ...['08000', '08001', '08003', '08004', '08006', '08007'],
  // Serialization failures, unknown statement outcomes and deadlocks.
  ...['40001', '40003', '40P01'],
  // The server is out of resources, is restarting, or has become read-only.
  ...['53000', '53100', '53200', '53300', '57P01', '57P02', '57P03', '57P05', '25006'],
  ...['ECONNABORTED', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ETIMEDOUT'],
  ...['EAI_AGAIN', 'EHOSTUNREACH', 'ENETDOWN', 'ENETUNREACH'],
]);

/** The state of a single call to the handler. */
interface Try {
  /** All errors from the handler's queries, even if the handler caught them. */
  readonly errors: unknown[];
  state: 'running' | 'returned' | 'threw';
}

/**
 * Returns whether an error was caused by the statement itself. Connection errors from `pg` have no code, and those from
 * PgBouncer have severity FATAL.
 */
function isStatementError(error: unknown): boolean {
  // The `pg` driver throws these errors when it cannot serialize a parameter.
  if (error instanceof TypeError || error instanceof RangeError) return true;
  const { code, severity } = (error ?? {}) as { code?: unknown; severity?: unknown };
  return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) && !transientCodes.has(code) && severity !== 'FATAL';
}

/** Returns whether a failed transaction counts toward the message's attempt limit. */
function countsAsFailure(tried: Try | undefined, error: unknown): boolean {
  if (!tried || tried.state === 'running' || !tried.errors.every(isStatementError)) return false;
  if (tried.state === 'threw') return !transientCodes.has((error as { code?: unknown } | null)?.code);
  // COMMIT failed. The cause is a deferred constraint, a lost connection, or a SQL error that the handler caught.
  return isStatementError(error) || tried.errors.length > 0;
}

/**
 * The result of passing a message to {@link handleOnce}.
 * - 'handled': the handler ran.
 * - 'again': the message is a duplicate.
 * - 'parked': this message or an earlier one with the same key is parked.
 * - 'early': the previous message with the same key has not been handled yet.
 */
export type Disposition = 'handled' | 'again' | 'parked' | 'early';

/**
 * Handles and records a message if it is next in its key's sequence. Call this function inside a transaction.
 * @param tried true if earlier attempts may have been recorded. Their record is deleted once the message is handled.
 * @throws the error from `handle` or from the database. The caller must then roll back the transaction.
 */
export async function handleOnce(
  session: Session,
  message: Message,
  handle: Handle,
  tried = false,
): Promise<Disposition> {
  const received = await receive(session, [message]);
  return handleReceived(session, message, handle, received.has(0), tried);
}

/** Inserts inbox rows for the messages that are next in sequence, and returns their indexes in `messages`. */
async function receive(session: Session, messages: readonly Omit<Message, 'payload'>[]): Promise<ReadonlySet<number>> {
  const { rows } = await session.query<{ place: number }>('SELECT inbox_receive($1, $2) AS place', [
    messages.map(({ key }) => encode(key)),
    messages.map(({ number }) => number),
  ]);
  return new Set(rows.map(({ place }) => place));
}

/**
 * Runs the handler if the inbox accepted the message. Otherwise, determines why the message was not accepted.
 * @param received whether this transaction inserted the message's inbox row.
 */
async function handleReceived(
  session: Session,
  message: Message,
  handle: Handle,
  received: boolean,
  tried: boolean,
): Promise<Disposition> {
  const { key, number, payload } = message;
  if (received) {
    await handle(session, message);
    if (tried) await session.query(forgetTries, [encode(key), number]);
    return 'handled';
  }
  if (await wasHandled(session, key, number)) {
    // Delete any attempt count that was recorded while another transaction was committing this message.
    if (tried) await session.query(`${forgetTries} AND NOT parked`, [encode(key), number]);
    return 'again';
  }
  return (await session.query(parkBehind, [encode(key), number, encode(payload)])).rowCount === 1 ? 'parked' : 'early';
}

/**
 * Handles a key's parked messages in order, up to any gap, in one transaction. Fix the cause of the failure first.
 * @returns the sequence numbers of the completed messages.
 * @throws the error from `handle`. All the messages then stay parked.
 */
export function resumeParked(database: Database, key: string, handle: Handle): Promise<number[]> {
  return database.transaction(async (session) => {
    const { rows } = await session.query<{ number: string; payload: string }>(
      'SELECT number, payload FROM inbox_trouble WHERE key = $1 AND parked ORDER BY number FOR UPDATE',
      [encode(key)],
    );
    const done: number[] = [];
    for (const { number: count, payload } of rows) {
      const number = Number(count);
      // Stop at a gap in the sequence, because the previous message has not arrived yet.
      if (number > 1 && !(await wasHandled(session, key, number - 1))) break;
      await session.query(unpark, [encode(key), number]);
      const received = await receive(session, [{ key, number }]);
      if (received.has(0)) await handle(session, { key, number, payload: decode(payload) });
      done.push(number);
    }
    return done;
  });
}

/**
 * Skips the parked message that is blocking a key, marking it as handled without running the handler. Use it for a
 * message that can never succeed, and then call {@link resumeParked}.
 * @throws Error if the message is not parked or is not next in its key's sequence.
 */
export async function skipParked(database: Database, key: string, number: number): Promise<void> {
  await database.transaction(async (session) => {
    const { rowCount } = await session.query(unpark, [encode(key), number]);
    if (rowCount === 1 && (await receive(session, [{ key, number }])).has(0)) return;
    throw new Error(
      `Cannot skip message ${number} for key '${key}': it is not the parked message that blocks the key.`,
    );
  });
}

async function wasHandled(session: Session, key: string, number: number): Promise<boolean> {
  const { rowCount } = await session.query('SELECT FROM inbox WHERE key = $1 AND number = $2', [encode(key), number]);
  return rowCount === 1;
}

/**
 * The result that the inbox reports to the consumer for one delivery.
 * - 'done': acknowledge the message.
 * - 'failed': retry the message.
 * - 'early': retry the message after the earlier messages with the same key.
 */
export type Outcome = 'done' | 'failed' | 'early';

/**
 * An inbox that handles each message once and parks messages that keep failing. Attempts are counted in the database,
 * so the limit applies across all consumers.
 */
export class Inbox {
  readonly #database: Database;
  readonly #handle: Handle;
  readonly #tries: number;
  readonly #failed: (error: unknown) => void;

  constructor(database: Database, handle: Handle, { tries = 5, failed = () => {} }: InboxOptions = {}) {
    this.#database = database;
    this.#handle = handle;
    this.#tries = tries;
    this.#failed = (error) => report(failed, error);
  }

  /**
   * Handles a batch of messages in one transaction. If a message fails, the others are retried in separate
   * transactions. This function never rejects.
   */
  readonly take = async (deliveries: readonly Delivery[]): Promise<Outcome[]> => {
    // Handle redelivered messages one at a time, so that a crash increases only one message's attempt count.
    if (deliveries.length > 1 && deliveries.some(({ tried }) => tried === 'perhaps')) return this.#oneByOne(deliveries);
    let at = -1;
    let last: Try | undefined;
    let caughtError = false;
    const handle: Handle = async (session, message) => {
      const now: Try = { errors: [], state: 'running' };
      last = now;
      try {
        await this.#handle(collectingErrors(session, now.errors), message);
        now.state = 'returned';
        caughtError ||= now.errors.length > 0;
      } catch (error) {
        now.state = 'threw';
        throw error;
      }
    };
    try {
      if (await this.#countedOut(deliveries[0])) return ['done'];
      return await this.#database.transaction(async (session) => {
        const outcomes: Outcome[] = [];
        const received = await receive(
          session,
          deliveries.map(({ message }) => message),
        );
        for (at = 0; at < deliveries.length; at += 1) {
          const { message, tried } = deliveries[at] as Delivery;
          last = undefined;
          const disposition = await handleReceived(session, message, handle, received.has(at), tried !== 'never');
          outcomes.push(disposition === 'early' ? 'early' : 'done');
        }
        return outcomes;
      });
    } catch (error) {
      this.#failed(error);
      // Even a caught SQL error aborts the transaction, so an earlier message may have caused this failure.
      if (caughtError && deliveries.length > 1) return this.#oneByOne(deliveries);
      // If COMMIT fails for a batch, there is no way to tell which message caused the failure.
      const failing = deliveries.length === 1 ? deliveries[0] : deliveries[at];
      const outcome = failing && (countsAsFailure(last, error) ? await this.#recordFailure(failing, error) : 'failed');
      return this.#oneByOne(deliveries, outcome && { guilty: failing, outcome });
    }
  };

  /**
   * Handles each message in its own transaction. If a message is not completed, later messages with the same key are
   * reported as 'early'.
   * @param known the outcome of a delivery that has already been attempted.
   */
  async #oneByOne(
    deliveries: readonly Delivery[],
    known?: { readonly guilty: Delivery; readonly outcome: Outcome },
  ): Promise<Outcome[]> {
    const waiting = new Set<string>();
    const outcomes: Outcome[] = [];
    for (const delivery of deliveries) {
      const { key } = delivery.message;
      const tried = delivery === known?.guilty ? [known.outcome] : undefined;
      const [outcome = 'failed'] = tried ?? (waiting.has(key) ? ['early' as const] : await this.take([delivery]));
      if (outcome !== 'done') waiting.add(key);
      outcomes.push(outcome);
    }
    return outcomes;
  }

  /**
   * Increments a redelivered message's attempt count before the handler runs, in case the handler crashes.
   * @returns true if the message exceeded its attempt limit and was parked.
   */
  async #countedOut(delivery: Delivery | undefined): Promise<boolean> {
    if (delivery?.tried !== 'perhaps') return false;
    const { key, number, payload } = delivery.message;
    const { rows } = await this.#database.query<{ tries: number }>(countTry, [encode(key), number, encode(payload)]);
    // Never park a message on its first redelivery, because the previous consumer may not have called the handler.
    return (rows[0]?.tries ?? 0) > Math.max(2, this.#tries) && this.#park(delivery.message);
  }

  /** Records a failed attempt, and parks the message if it has reached its attempt limit. */
  async #recordFailure({ message, tried }: Delivery, error: unknown): Promise<Outcome> {
    const { key, number, payload } = message;
    try {
      const values = [encode(key), number, encode(payload), errorText(error), tried === 'perhaps' ? 0 : 1];
      const { rows } = await this.#database.query<{ tries: number }>(recordFailure, values);
      return (rows[0]?.tries ?? 0) >= this.#tries && (await this.#park(message)) ? 'done' : 'failed';
    } catch (recordError) {
      this.#failed(recordError);
      return 'failed';
    }
  }

  /**
   * Parks a message unless it has been handled. The call to `receive` waits for any transaction that is still handling
   * the message. Otherwise, a successfully handled message could be parked and block later messages.
   */
  #park(message: Message): Promise<boolean> {
    return this.#database.transaction(async (session) => {
      if (!(await receive(session, [message])).has(0)) return false;
      return (await session.query(park, [encode(message.key), message.number])).rowCount === 1;
    });
  }
}

/** Wraps a session so that its query errors are collected in `errors`. */
function collectingErrors(session: Session, errors: unknown[]): Session {
  return {
    query: async (statement, values) => {
      try {
        return await session.query(statement, values);
      } catch (error) {
        errors.push(error);
        throw error;
      }
    },
  };
}

const jsonPrefix = '\x01json:';

/** Encodes text as JSON if it starts with `jsonPrefix` or contains a NUL byte, which Postgres cannot store. */
function encode(text: string): string {
  // JavaScript callers may pass a numeric key.
  const needsEncoding = typeof text === 'string' && (text.includes('\0') || text.startsWith(jsonPrefix));
  return needsEncoding ? jsonPrefix + JSON.stringify(text) : text;
}

function decode(stored: string): string {
  return stored.startsWith(jsonPrefix) ? JSON.parse(stored.slice(jsonPrefix.length)) : stored;
}

/** Converts any thrown value to text, escaping NUL bytes because Postgres cannot store them. */
function errorText(error: unknown): string {
  const message = (error as { message?: unknown } | null)?.message ?? error;
  return (typeof message === 'string' ? message : inspect(error)).replaceAll('\0', '\\0');
}

/** Calls the error callback. Errors from the callback itself become process warnings, so recovery can continue. */
function report(failed: (error: unknown) => void, error: unknown): void {
  new Promise((resolve) => resolve(failed(error))).catch((thrown: unknown) =>
    process.emitWarning(`The 'failed' callback threw ${inspect(thrown)}`),
  );
}
