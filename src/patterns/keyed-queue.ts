/**
 * A partitioned queue on Redis Streams that preserves message order per key. A stable hash maps each key to one of
 * several streams (partitions), and each partition has one worker at a time. Messages with the same key are processed
 * in order, while different keys are processed in parallel.
 *
 * Sources:
 * - Partitions and ordering: https://kafka.apache.org/documentation/#intro_concepts_and_terms
 * - The owner's epoch as a fencing token: Martin Kleppmann, "How to do distributed locking",
 *   https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 * - The FNV-1a hash: http://www.isthe.com/chongo/tech/comp/fnv/
 *
 * Guarantees: each message takes effect once, in sequence order within its key, despite duplicates, reordering and
 * connection loss during COMMIT. A transaction commits only if the partition's epoch and the key's sequence number are
 * unchanged, so a paused worker cannot write after a takeover. A handler may run longer than the lease.
 *
 * Requirements: Redis must keep every entry after the partition's saved `position`. Earlier entries may be trimmed.
 * Each queue needs its own tables. Drain the queue before changing the partition count. On Redis Cluster, give the
 * stream a hash tag ('{queue}'), because one command reads all partitions. PgBouncer's transaction mode is supported.
 *
 * Limits: messages with different keys are not ordered. A message that always fails, or was never sent, blocks its key.
 * Other keys are still processed, but `position` stops advancing, so the next owner rereads all later entries. If a
 * handler blocks the event loop for two lease periods, Postgres terminates the idle transaction.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The database that message handlers write to. */
export interface Database extends Session {
  /** Runs `work` in a transaction, committing if it resolves and rolling back if it throws. */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/**
 * The Redis commands that senders and workers need. An ioredis client implements this interface. Give each worker a
 * dedicated connection, because workers use blocking reads.
 */
export interface Streams {
  xadd(stream: string, id: '*', ...fields: string[]): Promise<string | null>;
  xread(
    countToken: 'COUNT',
    count: number,
    wait: 'BLOCK',
    ms: number,
    streams: 'STREAMS',
    ...streamsAndIds: string[]
  ): Promise<unknown>;
}

/** A message with an ordering key and a sequence number. */
export interface Message {
  readonly key: string;
  /** The message's sequence number within its key, starting at 1. */
  readonly number: number;
  readonly payload: string;
}

/** A handler that applies a message. It must make all its changes in the given session's transaction. */
export type Handle = (session: Session, message: Message) => Promise<unknown>;

/** The queue's name and partition count, which must be the same for all senders and workers. */
export interface QueueOptions {
  /** Prefix for the stream names. For example, 'queue' produces 'queue:0', 'queue:1' and so on. */
  readonly stream: string;
  /** The number of partitions. */
  readonly partitions: number;
}

/** Options for {@link KeyedQueueWorker}. */
export interface WorkerOptions extends QueueOptions {
  /** The worker's name, which must be unique among running workers. */
  readonly name: string;
  /**
   * The partitions that this worker claims at startup if they are free (default: all). After one lease period, it also
   * claims any other partition that has no active owner.
   */
  readonly home?: readonly number[];
  /** Partition lease duration in milliseconds (default: 10,000). Another worker can take over once it expires. */
  readonly lease?: number;
  /** Delay in milliseconds before retrying a failed message (default: 100). Later messages with the same key wait. */
  readonly retry?: number;
  /**
   * Transaction timeout in milliseconds (default: 300,000). A transaction that exceeds it is rolled back and retried
   * with twice the timeout.
   */
  readonly timeout?: number;
  /** A callback that receives errors. The worker continues after an error. */
  readonly failed?: (error: unknown) => void;
}

/**
 * SQL that creates the queue's tables. They store each partition's owner and position, and the last applied sequence
 * number of each key.
 */
export const queueTables = `
CREATE TABLE queue_partition (
  partition int PRIMARY KEY,
  owner text,
  epoch bigint NOT NULL DEFAULT 0,
  until timestamptz NOT NULL DEFAULT '-infinity',
  position text NOT NULL DEFAULT '0-0'
);
CREATE TABLE queue_key (key text PRIMARY KEY, number bigint NOT NULL);`;

// Claims free partitions. A restarted worker also reclaims the partitions that are recorded under its name. If an open
// transaction has locked a partition, that partition is returned with a null epoch.
const claim = `
WITH free AS (
  SELECT partition FROM queue_partition
  WHERE partition = ANY($1::int[]) AND (until < clock_timestamp() OR owner = $2) FOR UPDATE SKIP LOCKED
), claimed AS (
  UPDATE queue_partition SET owner = $2, epoch = epoch + 1, until = clock_timestamp() + $3 * interval '1 ms'
  WHERE partition IN (SELECT partition FROM free) RETURNING partition, epoch, position
)
SELECT partition, claimed.epoch, claimed.position FROM queue_partition LEFT JOIN claimed USING (partition)
WHERE partition = ANY($1::int[]) AND (claimed.epoch IS NOT NULL OR until < clock_timestamp() OR owner = $2)`;

const keep = `
UPDATE queue_partition SET position = $3, until = clock_timestamp() + $4 * interval '1 ms'
WHERE partition = $1 AND epoch = $2`;

// The idle timeout makes Postgres release a frozen worker's locks. If $4 is true, the statement also locks the
// partition's row. That lock prevents other workers from claiming the partition, but still allows lease renewals.
const begin = `
SELECT set_config('idle_in_transaction_session_timeout', $2, true),
  (SELECT number FROM queue_key WHERE key = $1) AS number,
  (SELECT epoch FROM queue_partition WHERE partition = $3) AS epoch,
  (SELECT true FROM queue_partition WHERE partition = $3 AND $4 FOR KEY SHARE) AS pinned`;

// Locking the partition's row prevents a takeover until COMMIT. The sequence number is checked as well as the epoch,
// because an earlier transaction that lost its connection may have committed in the meantime.
const saveProgress = `
WITH mine AS (SELECT FROM queue_partition WHERE partition = $3 AND epoch = $4 FOR SHARE), advanced AS (
  INSERT INTO queue_key (key, number) SELECT $1, $2 FROM mine
  ON CONFLICT (key) DO UPDATE SET number = EXCLUDED.number WHERE queue_key.number = $5 RETURNING key
)
SELECT EXISTS (SELECT FROM mine) AS owned, EXISTS (SELECT FROM advanced) AS advanced`;

/** Returns the partition for a key. The FNV-1a hash always gives the same result, in any process or language. */
export function partitionOf(key: string, partitions: number): number {
  let hash = 0x811c9dc5;
  for (const byte of new TextEncoder().encode(key)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0;
  return hash % partitions;
}

/**
 * Appends a message to its key's partition. Retrying is safe, because workers detect duplicates by sequence number.
 * @throws the Redis error if the command fails. The message may or may not have been appended.
 */
export async function send(streams: Streams, message: Message, { stream, partitions }: QueueOptions): Promise<void> {
  refuseNodeRedis(streams);
  const { key, number, payload } = message;
  const fields = ['key', key, 'number', String(number), 'payload', payload];
  await streams.xadd(`${stream}:${partitionOf(key, partitions)}`, '*', ...fields);
}

/** The error that rolls back a transaction when another worker has taken over the partition. */
class Moved extends Error {
  constructor(partition: number) {
    super(`Partition ${partition} was taken over by another worker.`);
  }
}

interface Entry {
  /** The stream entry ID. */
  readonly id: string;
  /** The preceding stream ID. Reading from that ID returns this entry again. */
  readonly after: string;
  readonly message: Message;
}

/** Maximum number of messages buffered per key. Any others are reread from the stream when they are needed. */
const maxBatchSize = 100;
/** Maximum number of transactions per worker, including those awaiting a connection. A cycle can overshoot it. */
const maxRunning = 100;
/** Polling interval in milliseconds while waiting for a running transaction or a locked partition. */
const pollInterval = 50;
/** Grace period for running transactions after the signal aborts, in milliseconds. */
const gracePeriod = 1000;

/** One key's unapplied messages, sorted by sequence number. */
interface Lane {
  readonly key: string;
  entries: Entry[];
  /** The highest sequence number that is known to be committed. */
  applied: number;
  /**
   * Time of the next attempt, in milliseconds on the `performance.now()` clock. Infinite while the next message is
   * missing.
   */
  due: number;
  running: boolean;
  /** Maximum messages per transaction. It doubles on commit, and resets to 1 on failure to isolate the bad message. */
  batchSize: number;
  /** The number of transactions that have timed out since the last commit. */
  timeouts: number;
  /** The range of sequence numbers that did not fit in the buffer. Rereading starts at the stream ID in `after`. */
  missed?: { readonly after: string; readonly lowest: number; readonly highest: number } | undefined;
}

/** A partition that this worker has claimed. */
interface Owned {
  readonly partition: number;
  readonly epoch: string;
  /** ID of the last entry that was read. */
  cursor: string;
  /** The stream position saved in the database. All entries up to this position have been applied. */
  saved: string;
  /** Time of the next lease renewal, in milliseconds on the `performance.now()` clock. */
  renew: number;
  readonly lanes: Map<string, Lane>;
}

/** A worker that claims partitions and applies each key's messages in order. */
export class KeyedQueueWorker {
  readonly #streams: Streams;
  readonly #database: Database;
  readonly #handle: Handle;
  readonly #options: Required<WorkerOptions>;
  readonly #owned = new Map<number, Owned>();
  /** Running transactions, each with the controller that cancels it. */
  readonly #running = new Map<Promise<void>, AbortController>();
  /**
   * Whether each transaction locks its partition as soon as it begins. The worker sets this flag if it loses a
   * partition during a transaction, for example because a handler is using the connection needed to renew the lease.
   * Without the lock, two workers could keep taking the partition from each other forever.
   */
  #pinsPartitions = false;
  #completed = 0;
  #claimDue = 0;
  /** The time when this worker may start claiming partitions outside `home`. The delay lets other workers start up. */
  #standIn = Number.POSITIVE_INFINITY;

  constructor(streams: Streams, database: Database, handle: Handle, options: WorkerOptions) {
    refuseNodeRedis(streams);
    this.#streams = streams;
    this.#database = database;
    this.#handle = handle;
    const home = Array.from({ length: options.partitions }, (_, i) => i);
    this.#options = { home, lease: 10_000, retry: 100, timeout: 300_000, failed: () => {}, ...options };
  }

  /**
   * Processes messages until the signal aborts. Errors are passed to the `failed` callback. After an abort, no new
   * handlers are started, and any transaction that is still running one second later is rolled back.
   */
  async run(signal: AbortSignal): Promise<void> {
    const { lease, failed } = this.#options;
    let open = false;
    while (!signal.aborted) {
      try {
        if (!open) await unlessAborted(signal, this.open());
        open = true;
        await this.#startWork(lease / 2, signal);
        await this.#checkpoint(signal);
      } catch (error) {
        if (signal.aborted) break;
        report(failed, error);
        await pause(100 + Math.random() * 100, undefined, { signal }).catch(() => {});
      }
    }
    await this.#stop(signal.reason);
  }

  /** Creates any missing partition rows. */
  async open(): Promise<void> {
    const { partitions, lease } = this.#options;
    await this.#database.query(
      'INSERT INTO queue_partition (partition) SELECT generate_series(0, $1::int - 1) ON CONFLICT DO NOTHING',
      [partitions],
    );
    this.#standIn = performance.now() + lease;
  }

  /** The partitions that this worker has claimed. The list can be stale after a takeover. */
  get owned(): number[] {
    return [...this.#owned.keys()];
  }

  /**
   * Runs one processing cycle. The worker claims free partitions, waits up to `wait` milliseconds for messages, and
   * applies them.
   * @param signal cancels the cycle. See {@link run} for the effect on running transactions.
   * @returns the number of messages completed.
   * @throws a Redis error, a database error or the signal's reason.
   */
  async turn(wait: number, signal?: AbortSignal): Promise<number> {
    const before = this.#completed;
    try {
      await this.#startWork(wait, signal);
      do await this.#checkpoint(signal);
      while (this.#running.size > 0 || [...this.#owned.values()].some((owned) => doneUpTo(owned) !== owned.saved));
    } catch (error) {
      await this.#stop(error);
      throw error;
    }
    return this.#completed - before;
  }

  /** Claims partitions, reads messages, and starts a transaction for each key that is ready to be processed. */
  async #startWork(wait: number, signal: AbortSignal | undefined): Promise<void> {
    signal?.throwIfAborted();
    if (this.#running.size >= maxRunning) return;
    await unlessAborted(signal, this.#claim());
    const ms = Math.max(1, Math.ceil(Math.min(wait, this.#nextDue() - performance.now())));
    await unlessAborted(signal, this.#receive(ms, signal));
    const now = performance.now();
    for (const owned of this.#owned.values()) {
      for (const lane of owned.lanes.values()) {
        if (lane.running || lane.due > now) continue;
        const cancel = new AbortController();
        const task = this.#process(owned, lane, cancel, signal).finally(() => this.#running.delete(task));
        this.#running.set(task, cancel);
      }
    }
  }

  /** Waits briefly for running transactions, then saves positions and renews leases. Slow transactions keep running. */
  async #checkpoint(signal: AbortSignal | undefined): Promise<void> {
    await waitAtMost(Math.min(pollInterval, this.#options.lease / 8), this.#running.keys());
    signal?.throwIfAborted();
    await unlessAborted(signal, Promise.all([...this.#owned.values()].map((owned) => this.#keep(owned))));
  }

  async #stop(reason: unknown): Promise<void> {
    await waitAtMost(gracePeriod, this.#running.keys());
    for (const cancel of this.#running.values()) cancel.abort(reason);
  }

  async #claim(): Promise<void> {
    const now = performance.now();
    if (now < this.#claimDue) return;
    const { name, home, partitions, lease } = this.#options;
    const wanted = now < this.#standIn ? home : Array.from({ length: partitions }, (_, i) => i);
    const free = wanted.filter((partition) => !this.#owned.has(partition));
    type Claim = { partition: number; epoch: string | null; position: string };
    const claims = free.length > 0 ? (await this.#database.query<Claim>(claim, [free, name, lease])).rows : [];
    const renew = now + lease / 2;
    this.#claimDue = now + lease / 4;
    for (const { partition, epoch, position } of claims) {
      if (epoch === null) this.#claimDue = Math.min(this.#claimDue, now + pollInterval);
      else this.#owned.set(partition, { partition, epoch, cursor: position, saved: position, renew, lanes: new Map() });
    }
  }

  /** Returns the time of the next scheduled task, such as a retry or a lease renewal. */
  #nextDue(): number {
    if (this.#running.size > 0) return 0;
    let next = this.#claimDue;
    for (const owned of this.#owned.values()) {
      next = Math.min(next, doneUpTo(owned) === owned.saved ? owned.renew : 0);
      for (const { due } of owned.lanes.values()) next = Math.min(next, due);
    }
    return next;
  }

  async #receive(ms: number, signal: AbortSignal | undefined): Promise<void> {
    const owned = [...this.#owned.values()];
    if (owned.length === 0) return pause(ms, undefined, { signal });
    const names = owned.map(({ partition }) => `${this.#options.stream}:${partition}`);
    const cursors = owned.map(({ cursor }) => cursor);
    const answer = await this.#streams.xread('COUNT', 100, 'BLOCK', ms, 'STREAMS', ...names, ...cursors);
    // The caller has stopped waiting. Leave the cursors unchanged so that these entries are read again.
    if (signal?.aborted) return;
    for (const [name, entries] of (answer as [string, RawEntry[]][] | null) ?? []) {
      // The reply includes the client's key prefix, if it has one.
      const index = names.findIndex((requested) => name.endsWith(requested));
      const of = owned[index] as Owned;
      // Discard these entries if a transaction finished and rewound the cursor during the read.
      if (of.cursor !== cursors[index]) continue;
      for (const [id, fields] of entries) {
        const message = messageOf(fields);
        if (message) addEntry(of, { id, after: of.cursor, message });
        else report(this.#options.failed, new Error(`Skipped stream entry ${id}: it lacks a key, number or payload.`));
        of.cursor = id;
      }
    }
  }

  /** Runs one transaction for a key and schedules the key's next transaction. The returned promise never rejects. */
  async #process(owned: Owned, lane: Lane, cancel: AbortController, stop: AbortSignal | undefined): Promise<void> {
    const { lease, retry, failed } = this.#options;
    const timeout = Math.min(this.#options.timeout * 2 ** lane.timeouts, 2 ** 31 - 1);
    const timer = setTimeout(() => {
      lane.timeouts += 1;
      cancel.abort(new Error(`The transaction for key '${lane.key}' exceeded the timeout of ${timeout} ms.`));
    }, timeout).unref();
    lane.running = true;
    try {
      const committing = this.#database.transaction((session) =>
        withKeepalive(session, lease / 2, cancel.signal, (kept) => this.#apply(kept, owned, lane, stop)),
      );
      const last = await unlessAborted(cancel.signal, committing);
      lane.batchSize = Math.min(maxBatchSize, 2 * lane.batchSize);
      lane.timeouts = 0;
      this.#completed += advance(owned, lane, last);
    } catch (error) {
      lane.due = performance.now() + retry;
      lane.batchSize = 1;
      if (error instanceof Moved) this.#lose(owned);
      if (!stop?.aborted || error !== stop.reason) report(failed, error);
    } finally {
      clearTimeout(timer);
      lane.running = false;
    }
  }

  /** Applies a batch in order, stopping after a quarter of the lease duration. Returns the last sequence number. */
  async #apply(session: Session, owned: Owned, lane: Lane, stop?: AbortSignal): Promise<number> {
    const { lease } = this.#options;
    const { partition, epoch } = owned;
    const values = [lane.key, String(2 * lease), partition, this.#pinsPartitions];
    const { rows } = await session.query<{ number: string | null; epoch: string }>(begin, values);
    if (rows[0]?.epoch !== epoch) throw new Moved(partition);
    const known = Number(rows[0]?.number ?? 0);
    const deadline = performance.now() + lease / 4;
    let number = known;
    for (const { message } of [...lane.entries]) {
      if (stop?.aborted) break;
      if (message.number !== number + 1) continue;
      await this.#handle(session, message);
      number += 1;
      if (number - known >= lane.batchSize || performance.now() >= deadline) break;
    }
    if (number === known) return known;
    const progress = [lane.key, number, partition, epoch, known];
    const [result] = (await session.query<{ owned: boolean; advanced: boolean }>(saveProgress, progress)).rows;
    if (!result?.owned) {
      this.#pinsPartitions = true;
      throw new Moved(partition);
    }
    if (!result.advanced) throw new Error(`Another transaction has already applied messages for key '${lane.key}'.`);
    return number;
  }

  /** Saves the stream position and renews the lease when the position has changed or a renewal is due. */
  async #keep(owned: Owned): Promise<void> {
    const { partition, epoch } = owned;
    const { lease } = this.#options;
    const position = doneUpTo(owned);
    if (position === owned.saved && performance.now() < owned.renew) return;
    owned.renew = performance.now() + lease / 2;
    const { rowCount } = await this.#database.query(keep, [partition, epoch, position, lease]);
    if (rowCount === 0) this.#lose(owned);
    else owned.saved = position;
  }

  /** Drops a partition after a takeover. The new owner rereads any messages that were buffered here. */
  #lose(owned: Owned): void {
    if (this.#owned.get(owned.partition) === owned) this.#owned.delete(owned.partition);
  }
}

function newLane(key: string): Lane {
  return { key, entries: [], applied: 0, due: 0, running: false, batchSize: maxBatchSize, timeouts: 0 };
}

/** Buffers an entry unless it is already applied or buffered. If the key's lane is full, the last entry is dropped. */
function addEntry({ lanes }: Owned, entry: Entry): void {
  const { key, number } = entry.message;
  const lane = lanes.get(key) ?? newLane(key);
  if (number <= lane.applied || lane.entries.some(({ id }) => id === entry.id)) return;
  lanes.set(key, lane);
  const before = lane.entries.filter(({ message }) => message.number <= number);
  lane.entries.splice(before.length, 0, entry);
  // If the key is waiting for a missing message, retry it now. If the key is backing off, keep its retry delay.
  if (lane.due === Number.POSITIVE_INFINITY) lane.due = 0;
  if (lane.entries.length <= maxBatchSize) return;
  const { after, message } = lane.entries.pop() as Entry;
  lane.missed = {
    after: earliest([lane.missed?.after ?? after, after]),
    lowest: Math.min(lane.missed?.lowest ?? message.number, message.number),
    highest: Math.max(lane.missed?.highest ?? 0, message.number),
  };
}

/** Removes a key's entries up to the committed sequence number `last`, and returns how many were removed. */
function advance(owned: Owned, lane: Lane, last: number): number {
  const before = lane.entries.length;
  lane.applied = last;
  lane.entries = lane.entries.filter(({ message }) => message.number > last);
  lane.due = lane.entries[0]?.message.number === last + 1 ? 0 : Number.POSITIVE_INFINITY;
  if (lane.missed && lane.missed.highest <= last) lane.missed = undefined;
  if (!lane.missed && lane.entries.length === 0) owned.lanes.delete(lane.key);
  // Rewind the stream only when the next message to apply was dropped from the buffer. Keep the key's state so that
  // applied messages are skipped during the reread. Otherwise, those messages could fill the buffer again.
  if (lane.missed && lane.missed.lowest <= last + 1) {
    owned.cursor = earliest([owned.cursor, lane.missed.after]);
    lane.missed = undefined;
  }
  return before - lane.entries.length;
}

/** Returns the stream ID that is safe to save. All messages up to that ID have been applied. */
function doneUpTo({ cursor, lanes }: Owned): string {
  const open = [...lanes.values()].flatMap(({ entries }) => entries.map(({ after }) => after));
  for (const { missed } of lanes.values()) if (missed) open.push(missed.after);
  return earliest([cursor, ...open]);
}

/** Returns the lowest stream ID, comparing by timestamp and then by sequence number. */
function earliest(ids: readonly string[]): string {
  const parts = (id: string): number[] => id.split('-').map(Number);
  return ids.reduce((first, id) => {
    const [[time = 0, number = 0], [firstTime = 0, firstNumber = 0]] = [parts(id), parts(first)];
    return time < firstTime || (time === firstTime && number < firstNumber) ? id : first;
  });
}

type RawEntry = readonly [id: string, fields: readonly string[]];

/** Parses a stream entry's fields. Returns undefined if they are not in the format that `send` writes. */
function messageOf(list: readonly string[]): Message | undefined {
  const field = (name: string): string | undefined => list.find((_, i) => i % 2 === 1 && list[i - 1] === name);
  const [key, number, payload] = ['key', 'number', 'payload'].map(field);
  if (key === undefined || payload === undefined || !Number.isSafeInteger(Number(number))) return undefined;
  return { key, number: Number(number), payload };
}

/**
 * Runs `work` while pinging the session every `ms` milliseconds if idle, so only a frozen worker hits the idle timeout.
 * Once the signal aborts, the returned promise rejects and the session refuses further queries.
 */
async function withKeepalive<T>(
  session: Session,
  ms: number,
  signal: AbortSignal,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  let active = 0;
  let ping: Promise<unknown> | undefined;
  const timer = setInterval(async () => {
    if (active > 0 || ping) return;
    ping = session.query('SELECT 1').catch(() => {});
    await ping;
    ping = undefined;
  }, ms).unref();
  const query: Session['query'] = async (statement, values) => {
    active += 1;
    try {
      if (ping) await ping;
      signal.throwIfAborted();
      return await session.query(statement, values);
    } finally {
      active -= 1;
    }
  };
  try {
    return await unlessAborted(signal, work({ ...session, query }));
  } finally {
    clearInterval(timer);
    await ping;
  }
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

/** Waits until all tasks have settled, but no longer than `ms`. */
function waitAtMost(ms: number, tasks: Iterable<Promise<unknown>>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    void Promise.allSettled(tasks).then(() => resolve(clearTimeout(timer)));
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
