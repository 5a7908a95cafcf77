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
 * message stream. PgBouncer's transaction mode is supported.
 *
 * Limits: messages are not ordered, and may be delivered more than once. The receiver detects duplicates by key
 * (`message-inbox.ts`).
 *
 * Upgrades: an earlier version added braces even to a topic that has a hash tag ('{{shop}:orders}:half'). Half messages
 * under that legacy name can still be checked, listed, committed and rolled back.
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
/** An alias of `StatusCheck`. */
export type Ask = StatusCheck;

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
  /** @deprecated Use `timeout`. */
  readonly patience?: number;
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

// Adds a half message with an ID that is unique across the current and legacy streams. Older producers may still write
// to the legacy stream. To avoid collisions with their IDs, this script uses a very high sequence number.
const prepareScript = `
local id = redis.call('xadd', KEYS[1], '*', unpack(ARGV))
local time, sequence = string.match(id, '(%d+)-(%d+)')
if tonumber(sequence) >= 1000000000 then return id end
redis.call('xdel', KEYS[1], id)
return redis.call('xadd', KEYS[1], time .. '-1000000000', unpack(ARGV))`;

// Returns the length of the legacy stream. If the stream is not empty, the script also creates its consumer group.
const openLegacyScript = `
local length = redis.call('xlen', KEYS[1])
if length > 0 then redis.pcall('xgroup', 'CREATE', KEYS[1], ARGV[1], '0') end
return length`;

const readScript = "return redis.call('xrange', KEYS[1], ARGV[1], ARGV[1])";

/** The keys that hold undecided messages. */
interface Store {
  readonly half: string;
  readonly parked: string;
}

type Decision = 'commit' | 'rollback' | 'park';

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
  readonly #store: Store;
  readonly #legacy: Store | undefined;

  constructor(streams: BrokerStreams, topic: string) {
    refuseNodeRedis(streams);
    this.#streams = streams;
    this.topic = topic;
    // Keep all keys in the topic's slot. Redis Cluster hashes a key's hash tag, or the whole key if it has none.
    const hasHashTag = /^[^{]*\{[^}]+\}/.test(topic);
    const storeAt = (prefix: string): Store => ({ half: `${prefix}:half`, parked: `${prefix}:parked` });
    this.#store = storeAt(hasHashTag ? topic : `{${topic}}`);
    this.#legacy = hasHashTag ? storeAt(`{${topic}}`) : undefined;
  }

  /** Stores a half message and returns its ID. */
  async prepare(transaction: string, payload: string): Promise<string> {
    const fields = ['key', transaction, 'number', '1', 'payload', payload];
    if (this.#legacy) return String(await this.#streams.eval(prepareScript, 1, this.#store.half, ...fields));
    const half = await this.#streams.xadd(this.#store.half, '*', ...fields);
    return half ?? '';
  }

  /**
   * Delivers a half message, even if it is parked.
   * @returns false if the message was already committed or rolled back.
   */
  commit(half: string): Promise<boolean> {
    return this.#decideAnywhere(half, 'commit');
  }

  /**
   * Discards a half message, even if it is parked.
   * @returns false if the message was already committed or rolled back.
   */
  rollback(half: string): Promise<boolean> {
    return this.#decideAnywhere(half, 'rollback');
  }

  /** Returns the messages that are undecided after their last check. The result maps their IDs to transaction IDs. */
  async parked(): Promise<Record<string, string>> {
    const legacy = await this.#inLegacy(({ parked }) => this.#streams.hgetall(parked));
    return { ...legacy, ...(await this.#streams.hgetall(this.#store.parked)) };
  }

  /** Creates the consumer group that tracks status checks, if it does not exist. */
  async open(): Promise<void> {
    await this.#streams.xgroup('CREATE', this.#store.half, group, '0', 'MKSTREAM').catch((error: Error) => {
      if (!error.message.startsWith('BUSYGROUP')) throw error;
    });
  }

  /**
   * Runs one status check for each half message that is due. Several processes can call this method concurrently,
   * because each process claims a message before checking it.
   * @throws the Redis error if a command fails.
   */
  async check(checkStatus: StatusCheck, options: CheckOptions): Promise<void> {
    await this.#checkStore(this.#store, checkStatus, options);
    await this.#inLegacy(async (legacy) => {
      const length = Number(await this.#streams.eval(openLegacyScript, 1, legacy.half, group));
      if (length > 0) await this.#checkStore(legacy, checkStatus, options);
    });
  }

  /**
   * Runs status checks until the signal aborts, polling for due messages every `pollInterval` milliseconds (default: 1000).
   * Errors are passed to the `failed` callback and do not stop the loop. After the abort, the method waits at most
   * `timeout` milliseconds for checks in progress, even if Redis is unresponsive.
   */
  async run(
    checkStatus: StatusCheck,
    options: CheckOptions & {
      readonly pollInterval?: number;
      /** @deprecated Use `pollInterval`. */
      readonly look?: number;
      readonly failed?: (error: unknown) => void;
      readonly signal: AbortSignal;
    },
  ): Promise<void> {
    const {
      pollInterval = options.look ?? 1000,
      timeout = options.patience ?? 3000,
      failed = () => {},
      signal,
    } = options;
    const checkAll = async (): Promise<void> => {
      await this.open();
      await this.check(checkStatus, options);
    };
    while (!signal.aborted) {
      try {
        await untilAfter(signal, timeout, checkAll());
      } catch (error) {
        if (!signal.aborted) report(failed, error);
      }
      await pause(pollInterval, undefined, { signal }).catch(() => {});
    }
  }

  async #checkStore(store: Store, checkStatus: StatusCheck, options: CheckOptions): Promise<void> {
    const { name, first = 6000, interval = 30_000, signal } = options;
    // Read all new half messages, which starts the timers for their first status checks. Stop after a partial page
    // instead of waiting for an empty page, which a busy topic may never return.
    for (let received = page; received === page && !signal?.aborted; ) {
      const reply = await this.#streams.xreadgroup('GROUP', group, name, 'COUNT', page, 'STREAMS', store.half, '>');
      received = (reply as [string, unknown[]][] | null)?.[0]?.[1].length ?? 0;
    }
    const idle = Math.min(first, interval);
    for (let from = '-'; from !== '' && !signal?.aborted; ) {
      const pending = await this.#streams.xpending(store.half, group, 'IDLE', idle, from, '+', page);
      // ioredis returns integers as strings if `stringNumbers` is set.
      const halves = (pending as [string, string, unknown, unknown][]).map(([id, , ms, deliveries]) => ({
        id,
        ms: Number(ms),
        deliveries: Number(deliveries),
      }));
      const due = halves.filter(({ ms, deliveries }) => ms >= (deliveries === 1 ? first : interval));
      if (signal?.aborted) return;
      await Promise.all(due.map(({ id, deliveries }) => this.#checkOne(store, checkStatus, id, deliveries, options)));
      from = halves.length === page ? `(${halves.at(-1)?.id}` : '';
    }
  }

  /**
   * Claims a half message, checks its transaction's status and applies the result.
   * @param nth the number of this check, starting at 1.
   */
  async #checkOne(
    store: Store,
    checkStatus: StatusCheck,
    half: string,
    nth: number,
    options: CheckOptions,
  ): Promise<void> {
    const { name, first = 6000, interval = 30_000, checks = 15, timeout = options.patience ?? 3000 } = options;
    const claimed = await this.#streams.xclaim(store.half, group, name, nth === 1 ? first : interval, half);
    const fields = (claimed as [string, string[]][])[0]?.[1];
    // Another process claimed the message first, or the message has already been committed or rolled back.
    if (!fields) return;
    const limit = new AbortController();
    const timedOut = pause(timeout, 'unknown' as const, limit).catch(() => 'unknown' as const);
    const state = await Promise.race([orElse('unknown', () => checkStatus(fields[1] ?? '')), timedOut]);
    limit.abort();
    if (state === 'committed') await this.#decide(store, half, 'commit');
    else if (state === 'rolled-back') await this.#decide(store, half, 'rollback');
    else if (nth >= checks) await this.#decide(store, half, 'park');
  }

  async #decideAnywhere(half: string, what: Decision): Promise<boolean> {
    if (await this.#decide(this.#store, half, what)) return true;
    return (await this.#inLegacy((legacy) => this.#decide(legacy, half, what))) ?? false;
  }

  async #decide(store: Store, half: string, what: Decision): Promise<boolean> {
    const run = async (target: string, decision: Decision): Promise<boolean> =>
      Number(await this.#streams.eval(decideScript, 3, store.half, target, store.parked, half, group, decision)) === 1;
    try {
      return await run(this.topic, what);
    } catch (error) {
      if (store !== this.#legacy || !isReply(error, 'CROSSSLOT')) throw error;
    }
    // The legacy keys are in another cluster slot. Copy before deleting, so that a crash causes at worst a duplicate.
    if (what === 'commit') {
      const [entry] = (await this.#streams.eval(readScript, 1, store.half, half)) as [string, string[]][];
      if (!entry) return false;
      await this.#streams.xadd(this.topic, '*', ...entry[1]);
    }
    return run(store.half, what === 'park' ? 'park' : 'rollback');
  }

  /** Calls `use` with the topic's legacy keys. Returns undefined if there are none or the Redis ACL denies access. */
  async #inLegacy<T>(use: (legacy: Store) => Promise<T>): Promise<T | undefined> {
    try {
      return this.#legacy && (await use(this.#legacy));
    } catch (error) {
      if (isReply(error, 'NOPERM')) return undefined;
      throw error;
    }
  }
}

function isReply(error: unknown, code: string): boolean {
  return error instanceof Error && error.message.startsWith(code);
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
