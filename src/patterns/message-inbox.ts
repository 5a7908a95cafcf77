/**
 * The receiving half of a message table (transactional inbox, idempotent consumer): what a message changes and the row that
 * says it was handled are one transaction, so that a message which is delivered twice has one effect. Messages come from a
 * consumer group of a Redis stream; each has a key and a number within it: 1, 2, 3…
 *
 * Sources: Pat Helland, "Life beyond Distributed Transactions: an Apostate's Opinion",
 * https://queue.acm.org/detail.cfm?id=3025012; Chris Richardson, "Idempotent consumer",
 * https://microservices.io/patterns/communication-style/idempotent-consumer.html; consumer groups,
 * https://redis.io/docs/latest/develop/data-types/streams/
 *
 * Guarantees: each message takes effect exactly once, in the order of its key's numbers, despite duplicates, reordering and
 * concurrent consumers: a number's row can be written only after the previous number's. A message whose handler fails five times
 * is parked, together with the later messages of its key. Other keys continue. Any thrown value counts as a failure, except for
 * a broken connection and the codes in `transientCodes`, which are retried without limit.
 *
 * Requirements: the newest row of each key is kept, and one sender numbers each key without gaps (`local-message-table.ts`).
 * Set `idle_in_transaction_session_timeout` above the slowest handler's duration, or a frozen consumer blocks its keys.
 * PgBouncer's transaction mode is supported.
 *
 * Limits: a rollback does not undo what a handler does elsewhere, such as sending mail. Messages behind a missing number stay
 * pending in the stream. So does a message whose key is too long for a Postgres index (about 2,700 bytes). A key or payload
 * with a NUL byte is stored as JSON behind `jsonPrefix`; handlers and the functions here use the original text.
 */
import { inspect } from 'node:util';

/** One session at a Postgres: one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The database of the service that receives. */
export interface Database extends Session {
  /** BEGIN, `work`, COMMIT; ROLLBACK when it throws. Throws as well when Postgres answers COMMIT with ROLLBACK. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

export interface Message {
  readonly key: string;
  /** 1 is the key's first. */
  readonly number: number;
  readonly payload: string;
}

/** Makes the change that a message asks for, in the transaction of `session`, and nowhere else. */
export type Handle = (session: Session, message: Message) => Promise<void>;

/** A message as a consumer hands it over; tried before 'perhaps' by a consumer that has ended since, or 'here', and it failed. */
export interface Delivery {
  readonly message: Message;
  readonly tried: 'never' | 'perhaps' | 'here';
}

export interface InboxOptions {
  /** How often a message is tried before it is parked (default: 5). */
  readonly tries?: number;
  /** Told of what `handle` and the database throw. */
  readonly failed?: (error: unknown) => void;
}

/**
 * The tables of the receiver. The newest row of each key has to stay: it says whose turn is next. It is a message's turn when
 * the one before it was handled, and neither it nor one before it is parked. `inbox_receive` writes the rows of those whose
 * turn it is, and returns their places in its lists, from 0. They are functions so that Postgres keeps their plans, and so
 * that many messages cost one statement.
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
    -- Who handles the same number at the same time waits here until the other has committed, and then finds it done.
    INSERT INTO inbox (key, number) VALUES (keys[i], numbers[i]) ON CONFLICT DO NOTHING;
    IF FOUND THEN RETURN NEXT i - 1; END IF;
  END LOOP;
END $$;`;

// The lock on the row before makes who resumes the key and who parks behind it take turns.
const parkBehind = `
INSERT INTO inbox_trouble (key, number, payload, tries, error, parked)
SELECT $1, $2, $3, 0, 'waits behind number ' || number, true FROM (
  SELECT number FROM inbox_trouble WHERE key = $1 AND number <= $2 AND parked ORDER BY number LIMIT 1 FOR UPDATE
) AS first
ON CONFLICT (key, number) DO UPDATE SET parked = true`;

const forgetTries = 'DELETE FROM inbox_trouble WHERE key = $1 AND number = $2';
const unpark = `${forgetTries} AND parked`;

// A message that comes from a consumer which has ended may be what ended it: its try is counted before it is made.
const countTry = `
INSERT INTO inbox_trouble AS t (key, number, payload, tries, error, parked)
SELECT $1, $2, $3, 2, 'its consumer ended', false
WHERE inbox_turn($1, $2) AND NOT EXISTS (SELECT FROM inbox WHERE key = $1 AND number = $2)
ON CONFLICT (key, number) DO UPDATE SET tries = t.tries + 1
RETURNING tries`;

// $5: 1 for a try that was not counted yet.
const noteFailure = `
INSERT INTO inbox_trouble AS t (key, number, payload, tries, error, parked)
SELECT $1, $2, $3, 1, $4, false
WHERE NOT EXISTS (SELECT FROM inbox WHERE key = $1 AND number = $2)
ON CONFLICT (key, number) DO UPDATE SET tries = t.tries + $5, error = $4
RETURNING tries`;

// Follows `receive`, whose row served only as a lock.
const park = `
WITH unlocked AS (DELETE FROM inbox WHERE key = $1 AND number = $2)
UPDATE inbox_trouble SET parked = true WHERE key = $1 AND number = $2`;

/** SQLSTATEs and Node.js error codes that say nothing about the message. */
const transientCodes: ReadonlySet<unknown> = new Set([
  // Connection failures. 08P01 is excluded: a wrong number of parameters causes it.
  ...['08000', '08001', '08003', '08004', '08006', '08007'],
  // Serialization failure, unknown outcome, deadlock.
  ...['40001', '40003', '40P01'],
  // The server lacks resources, is restarting, or has become read-only.
  ...['53000', '53100', '53200', '53300', '57P01', '57P02', '57P03', '57P05', '25006'],
  ...['ECONNABORTED', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ETIMEDOUT'],
  ...['EAI_AGAIN', 'EHOSTUNREACH', 'ENETDOWN', 'ENETUNREACH'],
]);

/** One call of the handler. */
interface Try {
  /** Errors of the handler's queries, including those that it caught. */
  readonly errors: unknown[];
  state: 'running' | 'returned' | 'threw';
}

/** Whether a query failed because of what it asked for. The connection errors of pg have no code; PgBouncer's are FATAL. */
function isStatementError(error: unknown): boolean {
  // pg could not serialize a parameter.
  if (error instanceof TypeError || error instanceof RangeError) return true;
  const { code, severity } = (error ?? {}) as { code?: unknown; severity?: unknown };
  return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) && !transientCodes.has(code) && severity !== 'FATAL';
}

/** Whether a failed transaction uses up one of the message's tries. */
function countsAsFailure(tried: Try | undefined, error: unknown): boolean {
  if (!tried || tried.state === 'running' || !tried.errors.every(isStatementError)) return false;
  if (tried.state === 'threw') return !transientCodes.has((error as { code?: unknown } | null)?.code);
  // COMMIT failed because of a deferred constraint, an error that the handler caught, or the connection.
  return isStatementError(error) || tried.errors.length > 0;
}

/** What has become of a message; 'early': one before it has not been handled yet. */
export type Fate = 'handled' | 'again' | 'parked' | 'early';

/**
 * Handles a message in the transaction of `session`, with its row in the inbox, if it is its turn.
 * @param noted whether there may be a note of an earlier try, which a success takes away
 * @throws what `handle` or the database throws; the transaction has to be rolled back then
 */
export async function handleOnce(session: Session, message: Message, handle: Handle, noted = false): Promise<Fate> {
  const received = await receive(session, [message]);
  return handleReceived(session, message, handle, received.has(0), noted);
}

/** Writes the rows of the messages whose turn it is. @returns their places in the list */
async function receive(session: Session, messages: readonly Omit<Message, 'payload'>[]): Promise<ReadonlySet<number>> {
  const { rows } = await session.query<{ place: number }>('SELECT inbox_receive($1, $2) AS place', [
    messages.map(({ key }) => encode(key)),
    messages.map(({ number }) => number),
  ]);
  return new Set(rows.map(({ place }) => place));
}

/** @param received whether its row in the inbox was written in this transaction */
async function handleReceived(
  session: Session,
  message: Message,
  handle: Handle,
  received: boolean,
  noted: boolean,
): Promise<Fate> {
  const { key, number, payload } = message;
  if (received) {
    await handle(session, message);
    if (noted) await session.query(forgetTries, [encode(key), number]);
    return 'handled';
  }
  if (await wasHandled(session, key, number)) {
    // A try may have been counted while another transaction was committing this message.
    if (noted) await session.query(`${forgetTries} AND NOT parked`, [encode(key), number]);
    return 'again';
  }
  return (await session.query(parkBehind, [encode(key), number, encode(payload)])).rowCount === 1 ? 'parked' : 'early';
}

/**
 * Handles what is parked of a key, in order and in one transaction, once its cause is gone.
 * @returns the numbers that are done now
 * @throws what `handle` throws; all stays parked then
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
      // One before it is still to come.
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
 * Gives up the parked message that a key waits for, since it can never be handled: it counts as handled, without an effect,
 * and the key can be resumed.
 * @throws Error when it is not parked, or not the one that the others wait for
 */
export async function skipParked(database: Database, key: string, number: number): Promise<void> {
  await database.transaction(async (session) => {
    const { rowCount } = await session.query(unpark, [encode(key), number]);
    if (rowCount === 1 && (await receive(session, [{ key, number }])).has(0)) return;
    throw new Error(`Nothing waits for number ${number} of ${key}.`);
  });
}

async function wasHandled(session: Session, key: string, number: number): Promise<boolean> {
  const { rowCount } = await session.query('SELECT FROM inbox WHERE key = $1 AND number = $2', [encode(key), number]);
  return rowCount === 1;
}

/** What a consumer is told: whether it need not see the message again, or has to try it again, now or after others. */
export type Outcome = 'done' | 'failed' | 'early';

/** What a consumer does with its messages; failures are noted in the database, so that tries count whoever makes them. */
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

  /** Takes messages in one transaction, for one COMMIT; when one of them fails, the others have one each. It never rejects. */
  readonly take = async (deliveries: readonly Delivery[]): Promise<Outcome[]> => {
    // What may end the process is tried alone, so that nothing else is counted as tried.
    if (deliveries.length > 1 && deliveries.some(({ tried }) => tried === 'perhaps')) return this.#oneByOne(deliveries);
    let at = -1;
    let last: Try | undefined;
    let caughtError = false;
    const handle: Handle = async (session, message) => {
      const now: Try = { errors: [], state: 'running' };
      last = now;
      try {
        await this.#handle(remembering(session, now.errors), message);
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
          const fate = await handleReceived(session, message, handle, received.has(at), tried !== 'never');
          outcomes.push(fate === 'early' ? 'early' : 'done');
        }
        return outcomes;
      });
    } catch (error) {
      this.#failed(error);
      // An SQL error that one handler caught makes the next handler fail.
      if (caughtError && deliveries.length > 1) return this.#oneByOne(deliveries);
      // Where it is the COMMIT that failed, each is to blame or none.
      const guilty = deliveries.length === 1 ? deliveries[0] : deliveries[at];
      const outcome = guilty && (countsAsFailure(last, error) ? await this.#note(guilty, error) : 'failed');
      return this.#oneByOne(deliveries, outcome && { guilty, outcome });
    }
  };

  /** Each in a transaction of its own; one whose key waits for another is early. @param known of one that was tried already */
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

  /** Counts a try that nobody may be there to count after it. @returns whether the message has had all its tries */
  async #countedOut(delivery: Delivery | undefined): Promise<boolean> {
    if (delivery?.tried !== 'perhaps') return false;
    const { key, number, payload } = delivery.message;
    const { rows } = await this.#database.query<{ tries: number }>(countTry, [encode(key), number, encode(payload)]);
    // The first redelivery is always tried: the previous consumer may never have called the handler.
    return (rows[0]?.tries ?? 0) > Math.max(2, this.#tries) && this.#park(delivery.message);
  }

  /** Notes that a message has failed, and parks it after its last try. */
  async #note({ message, tried }: Delivery, error: unknown): Promise<Outcome> {
    const { key, number, payload } = message;
    try {
      const values = [encode(key), number, encode(payload), errorText(error), tried === 'perhaps' ? 0 : 1];
      const { rows } = await this.#database.query<{ tries: number }>(noteFailure, values);
      return (rows[0]?.tries ?? 0) >= this.#tries && (await this.#park(message)) ? 'done' : 'failed';
    } catch (noteError) {
      this.#failed(noteError);
      return 'failed';
    }
  }

  /**
   * Parks a message unless it has been handled. `receive` waits for any transaction that is still handling or committing it;
   * parking such a message would block its key although nothing had failed.
   */
  #park(message: Message): Promise<boolean> {
    return this.#database.transaction(async (session) => {
      if (!(await receive(session, [message])).has(0)) return false;
      return (await session.query(park, [encode(message.key), message.number])).rowCount === 1;
    });
  }
}

/** The same session, whose errors are kept. */
function remembering(session: Session, errors: unknown[]): Session {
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

/** Postgres cannot store NUL bytes in text. Other text stays as it is, unless it looks encoded. */
function encode(text: string): string {
  // JavaScript callers may pass a numeric key.
  const needsEncoding = typeof text === 'string' && (text.includes('\0') || text.startsWith(jsonPrefix));
  return needsEncoding ? jsonPrefix + JSON.stringify(text) : text;
}

function decode(stored: string): string {
  return stored.startsWith(jsonPrefix) ? JSON.parse(stored.slice(jsonPrefix.length)) : stored;
}

/** Converts any thrown value to text that Postgres can store, which excludes NUL bytes. */
function errorText(error: unknown): string {
  const message = (error as { message?: unknown } | null)?.message ?? error;
  return (typeof message === 'string' ? message : inspect(error)).replaceAll('\0', '\\0');
}

/** Calls the error callback. If it throws or rejects, that becomes a process warning and does not interrupt recovery. */
function report(failed: (error: unknown) => void, error: unknown): void {
  new Promise((resolve) => resolve(failed(error))).catch((thrown: unknown) =>
    process.emitWarning(`The 'failed' callback threw ${inspect(thrown)}`),
  );
}
