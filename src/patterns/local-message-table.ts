/**
 * The sending side of a transactional outbox (local message table). Each message is inserted as a row in the same
 * transaction as the change that it describes, and a relay publishes committed rows to a Redis stream. The receiving
 * side is in `message-inbox.ts`.
 *
 * Sources:
 * - Pat Helland, "Life beyond Distributed Transactions: an Apostate's Opinion",
 *   https://queue.acm.org/detail.cfm?id=3025012
 * - Dan Pritchett of eBay, "BASE: An Acid Alternative", https://queue.acm.org/detail.cfm?id=1394128
 * - Chris Richardson, "Transactional outbox", https://microservices.io/patterns/data/transactional-outbox.html
 *
 * Guarantees: a message is published at least once if its transaction committed, and never otherwise. Apart from
 * duplicates, messages with the same key are published in commit order. The relay's advisory lock (its claim) and
 * settings are transaction-scoped, so the relay can share a pool and run behind PgBouncer in transaction mode.
 *
 * Requirements: Redis must not lose acknowledged writes, because a message marked as sent is never published again.
 * `listen` needs a direct connection to Postgres. Sent rows may be deleted at any time. The relay does not trim the
 * stream.
 *
 * Limits: a message may be published more than once, for example if the relay crashes before marking it as sent, loses
 * its lock or gets no response from Redis. The receiver detects duplicates by key and sequence number.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/** A Postgres session, which runs one query at a time. Requires Postgres 14 or later. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The sending service's database. */
export interface Database {
  /** Runs `use` on a dedicated session. */
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
}

/** The Redis commands that the relay needs. An ioredis `Redis` or `Cluster` client implements this interface. */
export interface Streams {
  xadd(stream: string, id: '*', ...fields: string[]): Promise<string | null>;
  /**
   * Runs a Lua script, which lets the relay publish a batch with one command. Without this method, the relay sends one
   * XADD per message, and a Redis Cluster client may reorder those commands when it retries them after a connection
   * failure.
   */
  eval?(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/**
 * A function that subscribes to a Postgres NOTIFY channel. It calls `onNotify` for each notification, and resolves with a
 * function that unsubscribes. Missed notifications are harmless, because the relay also polls.
 */
export type Listen = (channel: string, onNotify: () => void) => Promise<() => void>;

/** Options for {@link relay}. */
export interface RelayOptions {
  /** The Redis key of the destination stream. */
  readonly stream: string;
  /** Maximum number of messages per batch (default: 1000). */
  readonly batch?: number;
  /** Interval at which an idle relay polls the outbox, in milliseconds (default: 5000). A NOTIFY wakes it sooner. */
  readonly pollInterval?: number;
  /**
   * Idle timeout for a publishing transaction in milliseconds (default: three times `pollInterval`, but at least 1000). When it
   * elapses, Postgres terminates the transaction, which releases the relay's claim.
   */
  readonly idleTimeout?: number;
  /** Subscribes the relay to notifications of new messages. If this option is omitted, the relay relies on polling. */
  readonly listen?: Listen;
  /** A callback that receives errors. The relay retries after an error. */
  readonly failed?: (error: unknown) => void;
  /** A signal that stops the relay. */
  readonly signal: AbortSignal;
}

/**
 * SQL that creates the sender's outbox tables. `outbox_key` holds a sequence counter for each key. Incrementing a
 * counter locks its row until the transaction ends, so a key's sequence numbers and row IDs both follow commit order.
 * The increment is in a function so that Postgres caches its query plan.
 */
export const outboxTables = `
CREATE TABLE outbox_key (key text PRIMARY KEY, number bigint NOT NULL) WITH (fillfactor = 70);
CREATE TABLE outbox (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  key text NOT NULL,
  number bigint NOT NULL,
  payload text NOT NULL,
  sent_at timestamptz
);
CREATE INDEX outbox_unsent ON outbox (id) WHERE sent_at IS NULL;
CREATE FUNCTION outbox_number(of_key text) RETURNS bigint LANGUAGE plpgsql AS $$
DECLARE counted bigint;
BEGIN
  INSERT INTO outbox_key AS k (key, number) VALUES (of_key, 1)
  ON CONFLICT (key) DO UPDATE SET number = k.number + 1 RETURNING number INTO counted;
  RETURN counted;
END $$;`;

/** The NOTIFY channel that announces new messages. */
const channel = 'outbox';

/** The ID of the advisory lock that the publishing relay holds ('dlob' in ASCII). */
const claimLock = 0x646c6f62;

// Acquires the advisory lock and reads the first batch. The statement's snapshot predates the lock, so FOR UPDATE is
// needed to skip rows that the previous relay has just marked as sent. Synchronous commit is turned off, because losing
// the `sent_at` updates in a server crash would only cause duplicate messages.
const claimStatement = `
WITH claim AS MATERIALIZED (
  SELECT pg_try_advisory_xact_lock($2) AS claimed,
    set_config('idle_in_transaction_session_timeout', $1, true), set_config('synchronous_commit', 'off', true)
)
SELECT claimed, unsent.* FROM claim LEFT JOIN LATERAL (
  SELECT id, key, number, payload FROM outbox WHERE claimed AND sent_at IS NULL ORDER BY id LIMIT $3 FOR UPDATE
) AS unsent ON true ORDER BY id`;

const defaultBatch = 1000;

/** This limit keeps transactions short when there is a backlog, and caps the number of duplicates after a crash. */
const batchesPerTransaction = 10;

// Allocate the sequence number first, so that the key's counter is locked before the row ID is generated.
const enqueueStatement = `
INSERT INTO outbox (key, number, payload) SELECT $1, number, $2 FROM outbox_number($1) AS number RETURNING number`;

/**
 * Adds a message to the outbox. Call it in the same transaction as the change that the message describes. If a
 * transaction enqueues messages for several keys, always use the same key order to avoid deadlocks.
 * @param key the ordering key. Messages with the same key are published in order.
 * @returns the message's sequence number within its key, starting at 1.
 */
export async function enqueue(session: Session, key: string, payload: string): Promise<number> {
  const { rows } = await session.query<{ number: string }>(enqueueStatement, [key, payload]);
  return Number(rows[0]?.number);
}

/**
 * Returns a function that wakes the relay with a NOTIFY. Call it after committing a transaction that enqueued messages.
 * Sending NOTIFY inside that transaction would be slower, because Postgres serializes the commits of notifying
 * transactions. If a notification is lost, the relay finds the messages on its next poll.
 * @param maxDelay the maximum time in milliseconds to batch commits into one NOTIFY (default: 25). The first commit after
 * an idle period is announced immediately.
 */
export function announcer(database: Session, maxDelay = 25): () => void {
  let isThrottled = false;
  let again = false;
  let throttleMs = 0;
  return function announce() {
    again = isThrottled;
    if (isThrottled) return;
    isThrottled = true;
    const sent = database.query(`NOTIFY ${channel}`).catch(() => {});
    // If more transactions commit in the meantime, send another NOTIFY. The relay may already have handled this one.
    void Promise.all([sent, pause(throttleMs)]).then(() => {
      isThrottled = false;
      throttleMs = again ? Math.min(maxDelay, 2 * throttleMs + 1) : 0;
      if (again) announce();
    });
  };
}

/**
 * Publishes all unsent messages in batches. Each row is marked as sent. Tracking only the last published ID would skip
 * messages, because IDs are assigned on insert and a row with a lower ID can commit later.
 * @returns the number of messages published.
 * @throws a Redis or database error. Messages that were published but not yet marked as sent will be published again.
 */
export async function publishUnsent(session: Session, streams: Streams, options: PublishOptions): Promise<number> {
  refuseNodeRedis(streams);
  let published = 0;
  const first = await readUnsent(session, options.batch ?? defaultBatch, []);
  await publishBatches(session, streams, options, first, Number.POSITIVE_INFINITY, (rows) => {
    published += rows.length;
  });
  return published;
}

type PublishOptions = Pick<RelayOptions, 'stream' | 'batch'> & { readonly signal?: AbortSignal };

/**
 * Publishes up to `limit` batches, starting with `first`, and marks them as sent.
 * @returns whether more rows may be waiting.
 */
async function publishBatches(
  session: Session,
  streams: Streams,
  { stream, batch = defaultBatch, signal }: PublishOptions,
  first: readonly Row[],
  limit: number,
  onPublished: (rows: readonly Row[]) => void,
): Promise<boolean> {
  let batches = 0;
  let before: readonly Row[] = [];
  let rows = first;
  while (rows.length > 0) {
    batches += 1;
    const last = rows.length < batch || batches === limit || signal?.aborted;
    // While this batch is being published, mark the previous batch as sent and read the next one. A batch must never be
    // marked before it is published, because a crash in between would lose it.
    const around = mark(session, before).then(() => (last ? [] : readUnsent(session, batch, rows)));
    const [sent, next] = await Promise.allSettled([publish(streams, stream, rows), around]);
    if (sent.status === 'rejected') throw sent.reason;
    onPublished(rows);
    if (next.status === 'rejected') throw next.reason;
    before = rows;
    rows = next.value;
  }
  await mark(session, before);
  return batches === limit;
}

/** An outbox row. The driver returns bigint columns as strings. */
interface Row {
  readonly id: string;
  readonly key: string;
  readonly number: string;
  readonly payload: string;
}

/** Reads the next batch of unsent rows, excluding those that are currently being published. */
async function readUnsent(session: Session, batch: number, without: readonly Row[]): Promise<Row[]> {
  const { rows } = await session.query<Row>(
    'SELECT id, key, number, payload FROM outbox WHERE sent_at IS NULL AND id <> ALL($2::bigint[]) ORDER BY id LIMIT $1',
    [batch, without.map(({ id }) => id)],
  );
  return rows;
}

const publishScript = `
for i = 1, #ARGV, 3 do
  redis.call('xadd', KEYS[1], '*', 'key', ARGV[i], 'number', ARGV[i + 1], 'payload', ARGV[i + 2])
end`;

/** Maximum number of messages per script call, chosen to block Redis for no more than a few milliseconds. */
const maxPerScript = 1000;

/** Appends rows to the stream. Script calls are sent one at a time, so resending a call cannot reorder the rows. */
async function publish(streams: Streams, stream: string, rows: readonly Row[]): Promise<void> {
  if (!streams.eval) {
    const fields = rows.map(({ key, number, payload }) => ['key', key, 'number', number, 'payload', payload]);
    await Promise.all(fields.map((entry) => streams.xadd(stream, '*', ...entry)));
    return;
  }
  for (let from = 0; from < rows.length; from += maxPerScript) {
    const some = rows.slice(from, from + maxPerScript).flatMap(({ key, number, payload }) => [key, number, payload]);
    await streams.eval(publishScript, 1, stream, ...some);
  }
}

async function mark(session: Session, rows: readonly Row[]): Promise<void> {
  if (rows.length === 0) return;
  await session.query('UPDATE outbox SET sent_at = now() WHERE id = ANY($1::bigint[])', [rows.map(({ id }) => id)]);
}

/** Marks previously published rows as sent. Rows are matched on content too, because a failover can reuse IDs. */
async function markAgain(session: Session, rows: readonly Row[]): Promise<void> {
  await session.query(
    `UPDATE outbox SET sent_at = now() WHERE sent_at IS NULL AND (id, key, number, payload) IN (
       SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[], $4::text[]))`,
    (['id', 'key', 'number', 'payload'] as const).map((column) => rows.map((row) => row[column])),
  );
}

/**
 * Publishes messages until the signal aborts, with a one-second grace period. Errors are passed to `failed`. A relay
 * takes a lock to publish. If it freezes for `idleTimeout` ms, it loses the lock and may publish duplicates on resuming.
 */
export async function relay(database: Database, streams: Streams, options: RelayOptions): Promise<void> {
  refuseNodeRedis(streams);
  const { pollInterval = 5000, listen, failed = () => {}, signal } = options;
  const wakeup = new Wakeup(signal);
  const subscribe = async (): Promise<(() => void) | undefined> => listen?.(channel, () => wakeup.wake());
  const listening = subscribe().catch((error: unknown) => void report(failed, error));
  await untilAfter(signal, 1000, listening).catch(() => {});
  const unmarked: (readonly Row[])[] = [];
  let expectsRows = false;
  const publishOnce = async (session: Session): Promise<Pass> => {
    // First mark published batches as sent. Otherwise, a batch slower than `idleTimeout` would be republished forever.
    for (const rows of unmarked) await markAgain(session, rows);
    unmarked.length = 0;
    if (!expectsRows && (await readUnsent(session, 1, [])).length === 0) return 'drained';
    return publishWithClaim(session, streams, options, unmarked);
  };
  while (!signal.aborted) {
    try {
      const pass = await untilAfter(signal, 1000, database.session(publishOnce));
      if (pass === 'standby') await pause(Math.min(pollInterval, 250), undefined, { signal });
      expectsRows = pass === 'drained' && !signal.aborted ? await wakeup.wait(pollInterval) : pass === 'more';
    } catch (error) {
      if (signal.aborted) break;
      report(failed, error);
      await pause(Math.min(pollInterval, 100 + Math.random() * 100), undefined, { signal }).catch(() => {});
    }
  }
  // If the subscription is still being set up, unsubscribe as soon as the setup completes.
  listening.then((stop) => stop?.()).catch((error: unknown) => report(failed, error));
}

/** The result of one pass over the outbox. 'standby' means that another relay holds the advisory lock. */
type Pass = 'drained' | 'more' | 'standby';

/**
 * Acquires the relay's advisory lock and publishes unsent messages, all in one transaction.
 * @param unmarked receives each published batch. The list is cleared once the `sent_at` updates have committed.
 */
async function publishWithClaim(
  session: Session,
  streams: Streams,
  options: RelayOptions,
  unmarked: (readonly Row[])[],
): Promise<Pass> {
  const { pollInterval = 5000, idleTimeout = Math.max(1000, 3 * pollInterval), batch = defaultBatch } = options;
  try {
    await session.query('BEGIN');
    const { rows } = await session.query<Row & { claimed: boolean }>(claimStatement, [
      String(idleTimeout),
      claimLock,
      batch,
    ]);
    let pass: Pass = 'standby';
    if (rows[0]?.claimed === true) {
      const first = rows.filter(({ id }) => id !== null);
      const more = await publishBatches(session, streams, options, first, batchesPerTransaction, (sent) =>
        unmarked.push(sent),
      );
      pass = more ? 'more' : 'drained';
    }
    await session.query('COMMIT');
    unmarked.length = 0;
    return pass;
  } catch (error) {
    await session.query('ROLLBACK').catch(() => {});
    throw error;
  }
}

/** A wake-up flag that stays set until it is read, so notifications are not lost while the relay is busy. */
class Wakeup {
  #isWoken = false;
  #onWake: (() => void) | undefined;

  constructor(signal: AbortSignal) {
    signal.addEventListener('abort', () => this.wake(), { once: true });
  }

  wake(): void {
    this.#isWoken = true;
    this.#onWake?.();
  }

  /** Waits up to `ms` milliseconds for a wake-up, and returns whether there has been one since the previous call. */
  async wait(ms: number): Promise<boolean> {
    if (!this.#isWoken) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const limit = setTimeout(resolve, ms);
      this.#onWake = resolve;
      await promise;
      clearTimeout(limit);
    }
    const isWoken = this.#isWoken;
    this.#isWoken = false;
    return isWoken;
  }
}

/**
 * Waits for `work`. If the signal aborts, `work` has `ms` milliseconds to finish. This guards against hung servers.
 * @throws the signal's reason if `work` does not finish within that grace period.
 */
function untilAfter<T>(signal: AbortSignal | undefined, ms: number, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined;
    const startGracePeriod = (): void => {
      timer = setTimeout(() => reject(signal.reason), ms);
    };
    if (signal.aborted) startGracePeriod();
    else signal.addEventListener('abort', startGracePeriod);
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', startGracePeriod);
    };
    work.finally(end).then(resolve, reject);
  });
}

/** Calls the error callback. Errors from the callback itself become process warnings, so recovery can continue. */
function report(failed: (error: unknown) => void, error: unknown): void {
  new Promise((resolve) => resolve(failed(error))).catch((thrown: unknown) =>
    process.emitWarning(`The 'failed' callback threw ${inspect(thrown)}`),
  );
}

/** Rejects node-redis clients, whose methods have similar names but different arguments and responses. */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
