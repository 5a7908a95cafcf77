/**
 * The sending half of the local message table (transactional outbox): a message is a row that commits or vanishes with the
 * change which it tells of, and a relay carries committed rows to a stream of Redis. The receiving half is
 * `message-inbox.ts`.
 *
 * Sources: Pat Helland, "Life beyond Distributed Transactions: an Apostate's Opinion",
 * https://queue.acm.org/detail.cfm?id=3025012; Dan Pritchett of eBay, "BASE: An Acid Alternative",
 * https://queue.acm.org/detail.cfm?id=1394128; Chris Richardson, "Transactional outbox",
 * https://microservices.io/patterns/data/transactional-outbox.html
 *
 * Guarantees: a message is published at least once if its transaction committed, and never otherwise. The messages of a key
 * first appear in the order of their commits. The relay's lock and settings last for one transaction, so it can share a pool
 * and run behind PgBouncer in transaction mode.
 *
 * Requirements: Redis keeps what it has acknowledged; otherwise messages marked as sent are lost. `listen` needs a direct
 * connection to Postgres. Sent rows may be deleted at any time. The relay does not trim the stream.
 *
 * Limits: a message may appear more than once, for example after a crash between publishing and marking, a lost claim or a lost
 * reply. The receiver detects duplicates by key and number.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/** One session at a Postgres (14 or later): one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The database of the service that sends. */
export interface Database {
  /** Runs `use` on a session of its own. */
  session<T>(use: (session: Session) => Promise<T>): Promise<T>;
}

/** The commands of Redis that the relay needs; a connection of ioredis has them, to one Redis or to a cluster. */
export interface Streams {
  xadd(stream: string, id: '*', ...fields: string[]): Promise<string | null>;
  /**
   * Publishes many messages with one command. Without it each has one of its own, and where the connection breaks, the client of
   * a Redis Cluster, which sends each of them again by itself, may turn them around.
   */
  eval?(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/**
 * Calls `heard` at each NOTIFY on a channel, until the function that it resolves with is called. It may miss some: what
 * nobody heard is found by the relay's next look.
 */
export type Listen = (channel: string, heard: () => void) => Promise<() => void>;

export interface RelayOptions {
  /** Key of the stream. */
  readonly stream: string;
  /** Messages at a time (default: 1000). */
  readonly batch?: number;
  /** Longest time between two looks at the table, ms (default: 5000): what an idle relay asks, and what a NOTIFY saves. */
  readonly look?: number;
  /** Postgres ends a publishing transaction that is idle this long, releasing its claim, ms (default: 3 looks, at least 1000). */
  readonly silence?: number;
  /** Wakes the relay when messages are announced; without it, messages wait for the next look. */
  readonly listen?: Listen;
  /** Told of what fails; the relay begins anew after it. */
  readonly failed?: (error: unknown) => void;
  /** Ends the relay. */
  readonly signal: AbortSignal;
}

/**
 * The tables of the sender. `outbox_key` counts the messages of each key. To count is to lock the key's row until the end of
 * the transaction, so that the numbers, and the ids of the rows, of one key are in the order of its commits. It is a function
 * so that Postgres keeps its plan.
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

/** What is notified when there are messages. */
const channel = 'outbox';

/** The advisory lock of whoever publishes: 'dlob' in ASCII. */
const claimLock = 0x646c6f62;

// Takes the claim and reads the first batch. The snapshot is older than the claim, so FOR UPDATE is needed to skip rows that the
// previous holder has just marked. A mark that a server crash undoes only causes a duplicate, so COMMIT need not wait for the disk.
const claimStatement = `
WITH claim AS MATERIALIZED (
  SELECT pg_try_advisory_xact_lock($2) AS claimed,
    set_config('idle_in_transaction_session_timeout', $1, true), set_config('synchronous_commit', 'off', true)
)
SELECT claimed, unsent.* FROM claim LEFT JOIN LATERAL (
  SELECT id, key, number, payload FROM outbox WHERE claimed AND sent_at IS NULL ORDER BY id LIMIT $3 FOR UPDATE
) AS unsent ON true ORDER BY id`;

const defaultBatch = 1000;

/** Keeps transactions short during a backlog, and limits how many marks a crash can undo. */
const batchesPerTransaction = 10;

// The number comes first, and the id after it.
const enqueueStatement = `
INSERT INTO outbox (key, number, payload) SELECT $1, number, $2 FROM outbox_number($1) AS number RETURNING number`;

/**
 * Puts a message into the outbox, in the transaction that `session` is in: the one with the change. A transaction with
 * messages of several keys enqueues them in one order everywhere, or Postgres may have to break a deadlock.
 * @param key messages of one key stay in order
 * @returns the message's number within its key: 1, 2, 3…
 */
export async function enqueue(session: Session, key: string, payload: string): Promise<number> {
  const { rows } = await session.query<{ number: string }>(enqueueStatement, [key, payload]);
  return Number(rows[0]?.number);
}

/**
 * Makes a function that tells the relay of messages, to be called after their COMMIT. A NOTIFY in their own transaction would
 * cost more: Postgres has transactions that notify commit one after the other. One that is lost leaves the messages to the
 * relay's next look.
 * @param most ms for which commits may gather for the next NOTIFY while they keep coming (default: 25); one that comes alone is
 *   told at once
 */
export function announcer(database: Session, most = 25): () => void {
  let lately = false;
  let again = false;
  let gathering = 0;
  return function announce() {
    again = lately;
    if (lately) return;
    lately = true;
    const sent = database.query(`NOTIFY ${channel}`).catch(() => {});
    // It may be heard before the commits that come while it is under way: they need one more.
    void Promise.all([sent, pause(gathering)]).then(() => {
      lately = false;
      gathering = again ? Math.min(most, 2 * gathering + 1) : 0;
      if (again) announce();
    });
  };
}

/**
 * Publishes all that is unsent, batch by batch. It goes by a mark on each row and not by the last id that it saw: ids are given
 * when a row is written, and a lower one may commit after a higher.
 * @returns how many it published
 * @throws the error of either server; what was published and not marked is then published again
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

/** Publishes and marks up to `limit` batches, starting with `first`. @returns whether more rows may be waiting */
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
    // While Redis has a batch, Postgres marks the one before and reads the next. To mark first would be to lose it with us.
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

/** A row of the outbox. Postgres's bigint comes as a string. */
interface Row {
  readonly id: string;
  readonly key: string;
  readonly number: string;
  readonly payload: string;
}

/** A batch without the rows that are about to be published. */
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

/** So many messages at a time keep Redis from others for a few ms at the most. */
const atOnce = 1000;

/** In order, also where a connection sends a command again: no other is under way. */
async function publish(streams: Streams, stream: string, rows: readonly Row[]): Promise<void> {
  if (!streams.eval) {
    const fields = rows.map(({ key, number, payload }) => ['key', key, 'number', number, 'payload', payload]);
    await Promise.all(fields.map((entry) => streams.xadd(stream, '*', ...entry)));
    return;
  }
  for (let from = 0; from < rows.length; from += atOnce) {
    const some = rows.slice(from, from + atOnce).flatMap(({ key, number, payload }) => [key, number, payload]);
    await streams.eval(publishScript, 1, stream, ...some);
  }
}

async function mark(session: Session, rows: readonly Row[]): Promise<void> {
  if (rows.length === 0) return;
  await session.query('UPDATE outbox SET sent_at = now() WHERE id = ANY($1::bigint[])', [rows.map(({ id }) => id)]);
}

/** Marks rows that were read on an earlier connection. It compares whole rows, because IDs can be reused after a failover. */
async function markAgain(session: Session, rows: readonly Row[]): Promise<void> {
  await session.query(
    `UPDATE outbox SET sent_at = now() WHERE sent_at IS NULL AND (id, key, number, payload) IN (
       SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[], $4::text[]))`,
    (['id', 'key', 'number', 'payload'] as const).map((column) => rows.map((row) => row[column])),
  );
}

/**
 * Publishes until the signal aborts, and reports errors to `failed`. Only the relay that holds the claim publishes. A frozen relay
 * loses it after `silence` ms, and may publish duplicates when it resumes. After the abort, pending work gets one more second.
 */
export async function relay(database: Database, streams: Streams, options: RelayOptions): Promise<void> {
  refuseNodeRedis(streams);
  const { look = 5000, listen, failed = () => {}, signal } = options;
  const bell = new Bell(signal);
  const subscribe = async (): Promise<(() => void) | undefined> => listen?.(channel, () => bell.ring());
  const listening = subscribe().catch((error: unknown) => void report(failed, error));
  await untilAfter(signal, 1000, listening).catch(() => {});
  const unmarked: (readonly Row[])[] = [];
  let expectsRows = false;
  const publishOnce = async (session: Session): Promise<Pass> => {
    // Without this, a batch that takes longer than `silence` would be published forever.
    for (const rows of unmarked) await markAgain(session, rows);
    unmarked.length = 0;
    if (!expectsRows && (await readUnsent(session, 1, [])).length === 0) return 'drained';
    return publishWithClaim(session, streams, options, unmarked);
  };
  while (!signal.aborted) {
    try {
      const pass = await untilAfter(signal, 1000, database.session(publishOnce));
      if (pass === 'standby') await pause(Math.min(look, 250), undefined, { signal });
      expectsRows = pass === 'drained' && !signal.aborted ? await bell.rings(look) : pass === 'more';
    } catch (error) {
      if (signal.aborted) break;
      report(failed, error);
      await pause(Math.min(look, 100 + Math.random() * 100), undefined, { signal }).catch(() => {});
    }
  }
  // A subscription that is still being set up ends as soon as it exists.
  listening.then((stop) => stop?.()).catch((error: unknown) => report(failed, error));
}

/** The result of one pass over the outbox. 'standby': another relay holds the claim. */
type Pass = 'drained' | 'more' | 'standby';

/** Publishes in one transaction. @param unmarked receives the published batches until their marks are committed */
async function publishWithClaim(
  session: Session,
  streams: Streams,
  options: RelayOptions,
  unmarked: (readonly Row[])[],
): Promise<Pass> {
  const { look = 5000, silence = Math.max(1000, 3 * look), batch = defaultBatch } = options;
  try {
    await session.query('BEGIN');
    const { rows } = await session.query<Row & { claimed: boolean }>(claimStatement, [
      String(silence),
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

/** Remembers that it rang while nobody listened: what commits between a look and the wait after it is not left lying. */
class Bell {
  #rung = false;
  #heard: (() => void) | undefined;

  constructor(signal: AbortSignal) {
    signal.addEventListener('abort', () => this.ring(), { once: true });
  }

  ring(): void {
    this.#rung = true;
    this.#heard?.();
  }

  /** Resolves when it rings, or has rung since it was last heard; after `ms` at the latest. @returns whether it rang */
  async rings(ms: number): Promise<boolean> {
    if (!this.#rung) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const limit = setTimeout(resolve, ms);
      this.#heard = resolve;
      await promise;
      clearTimeout(limit);
    }
    const rung = this.#rung;
    this.#rung = false;
    return rung;
  }
}

/** Resolves as `work` does; but after the signal only for `ms` more, since a server may be silent. @throws the signal's reason */
function untilAfter<T>(signal: AbortSignal | undefined, ms: number, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    let timer: NodeJS.Timeout | undefined;
    const soon = (): void => {
      timer = setTimeout(() => reject(signal.reason), ms);
    };
    if (signal.aborted) soon();
    else signal.addEventListener('abort', soon);
    const end = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', soon);
    };
    work.finally(end).then(resolve, reject);
  });
}

/** Calls the error callback. If it throws or rejects, that becomes a process warning and does not interrupt recovery. */
function report(failed: (error: unknown) => void, error: unknown): void {
  new Promise((resolve) => resolve(failed(error))).catch((thrown: unknown) =>
    process.emitWarning(`The 'failed' callback threw ${inspect(thrown)}`),
  );
}

/** node-redis has methods with similar names, but different arguments and replies. */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
