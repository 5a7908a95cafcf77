/**
 * Reliable messaging with RocketMQ-style transactional messages, implemented on Redis Streams. The broker first stores
 * a half message, which consumers cannot see. The producer then runs its local transaction, and commits or rolls back
 * the message. If the broker receives neither decision, it checks the transaction's status with the producer a limited
 * number of times.
 *
 * Source: "Transaction Message", https://rocketmq.apache.org/docs/featureBehavior/04transactionmessage/
 *
 * The defaults match RocketMQ's: the first check after 6 seconds, then one every 30 seconds, up to 15 in total. After
 * the last check, RocketMQ sets the message aside and by default does nothing more with it. This implementation parks
 * the message, so it can still be committed or rolled back.
 *
 * In Redis, a half message is an entry in the stream `{topic}:half`. A consumer group on that stream tracks the number
 * of checks through each pending entry's delivery count. Committing moves the entry to the stream `topic` in one atomic
 * script.
 *
 * Guarantees: a message is delivered, at least once, if and only if its local transaction committed. If a status check
 * finds no transaction, it records a rollback, so that a slow producer cannot commit afterward.
 *
 * Requirements: the broker must not lose data, and must reach the producer before the check limit is exceeded. Never
 * reuse a transaction ID, even for a retry. Do not use both 'a' and '{a}' as topics, because they map to the same half
 * message stream. PgBouncer's transaction mode is supported. The broker refuses a topic whose half messages still
 * need `redis-migration.ts`.
 *
 * Limits: messages are not ordered, and may be delivered more than once. The receiver detects duplicates by key
 * (`message-inbox.ts`).
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/** A Postgres session, which runs one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The producer's database. */
export interface Database {
  /**
   * Runs `work` in a transaction, committing if it resolves and rolling back if it throws. The isolation level must be
   * READ COMMITTED, the Postgres default. This method must also throw if Postgres responds to COMMIT with ROLLBACK,
   * which happens when `work` has caught a SQL error.
   */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** The Redis commands that the broker needs. An ioredis `Redis` or `Cluster` client implements this interface. */
export interface BrokerStreams {
  xadd(stream: string, id: '*', ...fields: string[]): Promise<string | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
  xgroup(create: 'CREATE', stream: string, group: string, from: string, make: 'MKSTREAM'): Promise<unknown>;
  xreadgroup(
    token: 'GROUP',
    group: string,
    name: string,
    countToken: 'COUNT',
    count: number,
    streams: 'STREAMS',
    stream: string,
    from: string,
  ): Promise<unknown>;
  xpending(
    stream: string,
    group: string,
    idle: 'IDLE',
    ms: number,
    from: string,
    to: string,
    count: number,
  ): Promise<unknown>;
  xclaim(stream: string, group: string, name: string, idle: number, id: string): Promise<unknown>;
  hgetall(key: string): Promise<Record<string, string>>;
}

/** The status that a producer reports for a local transaction. */
export type TransactionState = 'committed' | 'rolled-back' | 'unknown';

/**
 * A function that requests a transaction's status from its producer. The producer should respond with the result of
 * {@link checkTransaction}. An error counts as 'unknown'.
 */
export type StatusCheck = (transaction: string) => Promise<TransactionState>;

/** Options for the broker's transaction status checks. */
export interface CheckOptions {
  /** This process's consumer name in the consumer group that tracks the checks. */
  readonly name: string;
  /** Delay before a half message's first check, in milliseconds (default: 6000). */
  readonly first?: number;
  /** Interval between checks in milliseconds (default: 30,000). */
  readonly interval?: number;
  /** Maximum number of checks before a message is parked (default: 15). */
  readonly checks?: number;
  /** Timeout for the producer's response in milliseconds (default: 3000). */
  readonly timeout?: number;
  /** A signal that prevents further checks from starting. */
  readonly signal?: AbortSignal;
}

/**
 * SQL that creates the producer's transaction status table. Keep each row until its half message has been resolved and
 * a delayed producer can no longer start the transaction.
 */
export const transactionTable = `
CREATE TABLE message_transaction (
  id text PRIMARY KEY,
  state text NOT NULL CHECK (state IN ('committed', 'rolled-back')),
  decided_at timestamptz NOT NULL DEFAULT now()
);`;

/** The error thrown when a transaction ID has already been used, or a status check has marked it as rolled back. */
export class TransactionRefused extends Error {
  constructor(id: string) {
    super(`Transaction ${id} is already decided: a status check rolled it back, or its ID was reused.`);
  }
}

/** A SQL expression for a transaction's advisory lock ID. The lock is held until the transaction ends. */
const lockOf = 'hashtextextended($1, 1684828781)';

const beginStatement = `
WITH running AS MATERIALIZED (SELECT pg_advisory_xact_lock(${lockOf}))
INSERT INTO message_transaction (id, state) SELECT $1, 'committed' FROM running ON CONFLICT DO NOTHING`;

/** The broker operations that a producer uses. Pass a {@link TransactionBroker} or a proxy for a remote one. */
export type HalfMessages = Pick<TransactionBroker, 'prepare' | 'commit' | 'rollback'>;

/**
 * Runs a local transaction and sends a message that is delivered if and only if the transaction commits.
 * @param work makes the local changes. It must make all of them in the given session's transaction.
 * @param id the transaction ID, which is also the message key. Never reuse an ID.
 * @throws TransactionRefused if the ID already has an outcome. `work` does not run, and this message is not delivered.
 * @throws the error from `work`. Both the transaction and the message are then rolled back.
 * @throws the database's error if COMMIT fails. The outcome is then unknown until a status check resolves it.
 */
export async function sendInTransaction<T>(
  database: Database,
  broker: HalfMessages,
  payload: string,
  work: (session: Session) => Promise<T>,
  id: string = randomUUID(),
): Promise<T> {
  const half = await broker.prepare(id, payload);
  let worked = false;
  let abandoned = false;
  let result: T;
  try {
    result = await database.transaction(async (session) => {
      if ((await session.query(beginStatement, [id])).rowCount === 0) throw new TransactionRefused(id);
      const made = await work(session);
      // Do not commit if the call was aborted during `work`, because the half message has already been rolled back.
      if (abandoned) throw new Error(`Transaction ${id} was abandoned before its work finished.`);
      worked = true;
      return made;
    });
  } catch (error) {
    abandoned = true;
    // Once COMMIT is sent, it may succeed even if its response is lost. Leave that case to the status check.
    if (!worked) await orElse(false, () => broker.rollback(half));
    throw error;
  }
  // If this commit does not reach the broker, a later status check delivers the message.
  await orElse(false, () => broker.commit(half));
  return result;
}

/**
 * Returns a local transaction's status in response to the broker's status check. A running transaction is 'unknown'. A
 * transaction that is not running and has no row is permanently recorded as rolled back, so a slow producer cannot
 * start it afterward.
 * @throws the database's error if a query fails.
 */
export function checkTransaction(database: Database, id: string): Promise<TransactionState> {
  return database.transaction(async (session) => {
    // Use separate statements, because each statement gets a new snapshot. Only a snapshot taken after the lock is
    // acquired is sure to show whether the lock's previous holder committed.
    const { rows } = await session.query<{ over: boolean }>(`SELECT pg_try_advisory_xact_lock(${lockOf}) AS over`, [
      id,
    ]);
    if (!rows[0]?.over) return 'unknown';
    await session.query(
      "INSERT INTO message_transaction (id, state) VALUES ($1, 'rolled-back') ON CONFLICT DO NOTHING",
      [id],
    );
    const found = await session.query<{ state: TransactionState }>(
      'SELECT state FROM message_transaction WHERE id = $1',
      [id],
    );
    return found.rows[0]?.state ?? 'unknown';
  });
}

// Commits, rolls back or parks a half message, unless it has already been committed or rolled back.
// KEYS: the half message stream, the topic, and the hash of parked messages.
// ARGV: the entry ID, the consumer group, and the decision.
const decideScript = `
local entry = redis.call('xrange', KEYS[1], ARGV[1], ARGV[1])[1]
if not entry then return 0 end
if ARGV[3] == 'park' then
  redis.call('hset', KEYS[3], ARGV[1], entry[2][2])
else
  if ARGV[3] == 'commit' then redis.call('xadd', KEYS[2], '*', unpack(entry[2])) end
  redis.call('xdel', KEYS[1], ARGV[1])
  redis.call('hdel', KEYS[3], ARGV[1])
end
redis.call('xack', KEYS[1], ARGV[2], ARGV[1])
return 1`;

const lengthScript = "return redis.call('xlen', KEYS[1])";

class NotMigrated extends Error {
  constructor(topic: string) {
    super(
      `Topic ${topic} has half messages from release 0.3.0. Stop its instances, then pass the topic to migrateRedisKeys from distributed-lab/patterns/redis-migration.`,
    );
  }
}

type Decision = 'commit' | 'rollback' | 'park';

/** Matches a key name that has a hash tag, such as '{shop}:orders'. */
const hashTag = /^[^{]*\{[^}]+\}/;

const group = 'checks';
/** The number of half messages to read per batch. */
const page = 100;

/**
 * A transactional message broker for one topic. Producers call `prepare`, `commit` and `rollback`. The process that
 * hosts the broker calls `run` to perform status checks.
 */
export class TransactionBroker {
  readonly topic: string;
  readonly #streams: BrokerStreams;
  readonly #half: string;
  readonly #parked: string;
  /** Whether the topic is known to have no half messages that need the migration. */
  #isMigrated = false;

  constructor(streams: BrokerStreams, topic: string) {
    refuseNodeRedis(streams);
    this.#streams = streams;
    this.topic = topic;
    // Keep all keys in the topic's slot. Redis Cluster hashes a key's hash tag, or the whole key if it has none.
    const prefix = hashTag.test(topic) ? topic : `{${topic}}`;
    this.#half = `${prefix}:half`;
    this.#parked = `${prefix}:parked`;
  }

  /** Stores a half message and returns its ID. */
  async prepare(transaction: string, payload: string): Promise<string> {
    await this.#requireMigration();
    const half = await this.#streams.xadd(this.#half, '*', 'key', transaction, 'number', '1', 'payload', payload);
    return half ?? '';
  }

  /**
   * Delivers a half message, even if it is parked.
   * @returns false if the message was already committed or rolled back.
   */
  commit(half: string): Promise<boolean> {
    return this.#decide(half, 'commit');
  }

  /**
   * Discards a half message, even if it is parked.
   * @returns false if the message was already committed or rolled back.
   */
  rollback(half: string): Promise<boolean> {
    return this.#decide(half, 'rollback');
  }

  /** Returns the messages that are undecided after their last check. The result maps their IDs to transaction IDs. */
  async parked(): Promise<Record<string, string>> {
    await this.#requireMigration();
    return this.#streams.hgetall(this.#parked);
  }

  /** Creates the consumer group that tracks status checks, if it does not exist. */
  async open(): Promise<void> {
    await this.#streams.xgroup('CREATE', this.#half, group, '0', 'MKSTREAM').catch((error: Error) => {
      if (!error.message.startsWith('BUSYGROUP')) throw error;
    });
  }

  /**
   * Runs one status check for each half message that is due. Several processes can call this method concurrently,
   * because each process claims a message before checking it.
   * @throws the Redis error if a command fails.
   */
  async check(checkStatus: StatusCheck, options: CheckOptions): Promise<void> {
    // Look again, because an instance of release 0.3.0 may have outlived this broker's start.
    this.#isMigrated = false;
    await this.#requireMigration();
    const { name, first = 6000, interval = 30_000, signal } = options;
    // Read all new half messages, which starts the timers for their first status checks. Stop after a partial page
    // instead of waiting for an empty page, which a busy topic may never return.
    for (let received = page; received === page && !signal?.aborted; ) {
      const reply = await this.#streams.xreadgroup('GROUP', group, name, 'COUNT', page, 'STREAMS', this.#half, '>');
      received = (reply as [string, unknown[]][] | null)?.[0]?.[1].length ?? 0;
    }
    const idle = Math.min(first, interval);
    for (let from = '-'; from !== '' && !signal?.aborted; ) {
      const pending = await this.#streams.xpending(this.#half, group, 'IDLE', idle, from, '+', page);
      // ioredis returns integers as strings if `stringNumbers` is set.
      const halves = (pending as [string, string, unknown, unknown][]).map(([id, , ms, deliveries]) => ({
        id,
        ms: Number(ms),
        deliveries: Number(deliveries),
      }));
      const due = halves.filter(({ ms, deliveries }) => ms >= (deliveries === 1 ? first : interval));
      if (signal?.aborted) return;
      await Promise.all(due.map(({ id, deliveries }) => this.#checkOne(checkStatus, id, deliveries, options)));
      from = halves.length === page ? `(${halves.at(-1)?.id}` : '';
    }
  }

  /**
   * Runs status checks until the signal aborts, polling for due messages every `pollInterval` milliseconds (default: 1000).
   * Errors are passed to the `failed` callback and do not stop the loop. After the abort, the method waits at most
   * `timeout` milliseconds for checks in progress, even if Redis is unresponsive.
   * @throws Error if the topic still needs `redis-migration.ts`.
   */
  async run(
    checkStatus: StatusCheck,
    options: CheckOptions & {
      readonly pollInterval?: number;
      readonly failed?: (error: unknown) => void;
      readonly signal: AbortSignal;
    },
  ): Promise<void> {
    const { pollInterval = 1000, timeout = 3000, failed = () => {}, signal } = options;
    const checkAll = async (): Promise<void> => {
      await this.open();
      await this.check(checkStatus, options);
    };
    while (!signal.aborted) {
      try {
        await untilAfter(signal, timeout, checkAll());
      } catch (error) {
        if (error instanceof NotMigrated) throw error;
        if (!signal.aborted) report(failed, error);
      }
      await pause(pollInterval, undefined, { signal }).catch(() => {});
    }
  }

  /**
   * Claims a half message, checks its transaction's status and applies the result.
   * @param nth the number of this check, starting at 1.
   */
  async #checkOne(checkStatus: StatusCheck, half: string, nth: number, options: CheckOptions): Promise<void> {
    const { name, first = 6000, interval = 30_000, checks = 15, timeout = 3000 } = options;
    const claimed = await this.#streams.xclaim(this.#half, group, name, nth === 1 ? first : interval, half);
    const fields = (claimed as [string, string[]][])[0]?.[1];
    // Another process claimed the message first, or the message has already been committed or rolled back.
    if (!fields) return;
    const limit = new AbortController();
    const timedOut = pause(timeout, 'unknown' as const, limit).catch(() => 'unknown' as const);
    const state = await Promise.race([orElse('unknown', () => checkStatus(fields[1] ?? '')), timedOut]);
    limit.abort();
    if (state === 'committed') await this.#decide(half, 'commit');
    else if (state === 'rolled-back') await this.#decide(half, 'rollback');
    else if (nth >= checks) await this.#decide(half, 'park');
  }

  async #decide(half: string, what: Decision): Promise<boolean> {
    await this.#requireMigration();
    const keys = [this.#half, this.topic, this.#parked];
    return Number(await this.#streams.eval(decideScript, keys.length, ...keys, half, group, what)) === 1;
  }

  /** @throws NotMigrated if half messages remain under the stream's first name, where they would never be checked. */
  async #requireMigration(): Promise<void> {
    if (this.#isMigrated || !hashTag.test(this.topic)) return;
    const length = await this.#streams.eval(lengthScript, 1, `{${this.topic}}:half`).catch((error: Error) => {
      // A user who cannot read that stream could not have written to it either.
      if (!error.message.startsWith('NOPERM')) throw error;
    });
    if (Number(length) > 0) throw new NotMigrated(this.topic);
    this.#isMigrated = true;
  }
}

/** Returns `fallback` if `call` rejects or throws synchronously. */
async function orElse<T>(fallback: T, call: () => Promise<T>): Promise<T> {
  try {
    return await call();
  } catch {
    return fallback;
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
