/**
 * Reliable message: RocketMQ's transactional message, with its broker built here on Redis Streams. The broker first keeps a
 * half message that nobody can consume; the producer then runs its local transaction and tells the broker to deliver or to
 * drop it; and where the broker is told nothing, it asks the producer (check-back), a bounded number of times.
 *
 * Source: "Transaction Message", https://rocketmq.apache.org/docs/featureBehavior/04transactionmessage/; RocketMQ's own limits
 * are the defaults here: the first check after 6 s, then one every 30 s, 15 in all. After the last RocketMQ puts the message
 * aside, where by default nobody looks; here it is parked, and can still be delivered or dropped.
 *
 * In Redis a half message is an entry of the stream `{topic}:half`. A consumer group of it counts the checks: they are the
 * deliveries of its pending entries. To commit is to move the entry to the stream `topic`, in one script.
 *
 * Guarantees: a message is delivered, at least once, if and only if its local transaction committed. A check that finds no
 * transaction records a rollback, so that a late producer cannot commit afterwards.
 *
 * Requirements: the broker keeps its data, and reaches the producer before the last check. No transaction ID is used twice, not
 * even for a retry. Do not use both 'a' and '{a}' as topics: they share their half messages. PgBouncer's transaction mode is
 * supported.
 *
 * Limits: there is no order, and a message may be delivered more than once. The receiver detects duplicates by key
 * (`message-inbox.ts`).
 *
 * Upgrades: an earlier version added braces even to a topic that has a hash tag ('{{shop}:orders}:half'). Half messages under
 * that legacy name are still checked, listed and decided.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/** One session at a Postgres: one query at a time. */
export interface Session {
  query<Row>(
    statement: string,
    values?: readonly unknown[],
  ): Promise<{ readonly rows: Row[]; readonly rowCount: number }>;
}

/** The producer's database. */
export interface Database {
  /**
   * BEGIN, `work`, COMMIT; ROLLBACK when it throws. READ COMMITTED, Postgres's default. Throws as well when Postgres answers
   * COMMIT with ROLLBACK, as it does when `work` has caught an error of it.
   */
  transaction<T>(work: (session: Session) => Promise<T>): Promise<T>;
}

/** The commands of Redis that the broker needs; a connection of ioredis has them, to one Redis or to a cluster. */
export interface BrokerStreams {
  xadd(stream: string, id: '*', ...fields: string[]): Promise<string | null>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
  xgroup(create: 'CREATE', stream: string, group: string, from: string, make: 'MKSTREAM'): Promise<unknown>;
  xreadgroup(
    token: 'GROUP',
    group: string,
    name: string,
    most: 'COUNT',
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

/** What a producer says of one of its transactions. */
export type TransactionState = 'committed' | 'rolled-back' | 'unknown';

/** Asks the producer of a transaction for its state: `checkTransaction` there. An error counts as 'unknown'. */
export type Ask = (transaction: string) => Promise<TransactionState>;

export interface CheckOptions {
  /** Name of whoever checks, in the group. */
  readonly name: string;
  /** Time from the half message to the first check, ms (default: 6000). */
  readonly first?: number;
  /** Time from one check to the next, ms (default: 30,000). */
  readonly interval?: number;
  /** Checks before a message is parked (default: 15). */
  readonly checks?: number;
  /** How long a producer may take to answer, ms (default: 3000). */
  readonly patience?: number;
  /** Prevents further checks from starting. */
  readonly signal?: AbortSignal;
}

/** The producer's table of its transactions. A row may be deleted when no half message of it is left and no producer can be late. */
export const transactionTable = `
CREATE TABLE message_transaction (
  id text PRIMARY KEY,
  state text NOT NULL CHECK (state IN ('committed', 'rolled-back')),
  decided_at timestamptz NOT NULL DEFAULT now()
);`;

/** The transaction was not begun: it was checked before and is rolled back for good, or its id was used before. */
export class TransactionRefused extends Error {
  constructor(id: string) {
    super(`The transaction ${id} is decided already: it came too late, or it is not the first of that name.`);
  }
}

/** A running transaction holds this advisory lock from its beginning to its end, whatever its end is. */
const lockOf = 'hashtextextended($1, 1684828781)';

const beginStatement = `
WITH running AS MATERIALIZED (SELECT pg_advisory_xact_lock(${lockOf}))
INSERT INTO message_transaction (id, state) SELECT $1, 'committed' FROM running ON CONFLICT DO NOTHING`;

/** What a producer asks of the broker: a {@link TransactionBroker}, or a process that has one. */
export type HalfMessages = Pick<TransactionBroker, 'prepare' | 'commit' | 'rollback'>;

/**
 * Sends a message with a local transaction: either both happen or neither.
 * @param work makes the change, in the transaction of `session`, and nowhere else
 * @param id of the transaction, and key of the message; never the same twice
 * @throws TransactionRefused; what `work` throws: then neither has happened; the database's error at COMMIT: then nobody
 * knows yet, and a check will find out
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
      // An abort can reject `transaction` while `work` is still running. The half message is gone by then.
      if (abandoned) throw new Error(`Transaction ${id} was abandoned before its work finished.`);
      worked = true;
      return made;
    });
  } catch (error) {
    abandoned = true;
    // A COMMIT that was sent may have come through, whatever became of its reply.
    if (!worked) await orElse(false, () => broker.rollback(half));
    throw error;
  }
  // What the broker does not hear now, it asks for later.
  await orElse(false, () => broker.commit(half));
  return result;
}

/**
 * What has become of a transaction. One that runs is unknown. One that does not run and has left nothing is rolled back for
 * good: should its producer only have been slow, it will find that written when it begins.
 * @throws the database's error
 */
export function checkTransaction(database: Database, id: string): Promise<TransactionState> {
  return database.transaction(async (session) => {
    // Statements of their own, since each sees what was committed before it: who has the lock sees how its last holder ended.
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

// Decides a half message once: KEYS the half messages, the topic, the parked; ARGV the entry, the group, what to do with it.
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

// Adds a half message whose sequence number is too high to equal an ID in the legacy stream, where an older producer may still
// be writing. An ID therefore identifies one message across both streams.
const prepareScript = `
local id = redis.call('xadd', KEYS[1], '*', unpack(ARGV))
local time, sequence = string.match(id, '(%d+)-(%d+)')
if tonumber(sequence) >= 1000000000 then return id end
redis.call('xdel', KEYS[1], id)
return redis.call('xadd', KEYS[1], time .. '-1000000000', unpack(ARGV))`;

// Returns the length of the legacy stream, and creates its group only if it has entries.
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
/** Half messages that are looked at together. */
const page = 100;

/** The broker of one topic. Producers prepare, commit and roll back; whoever runs the broker checks. */
export class TransactionBroker {
  readonly topic: string;
  readonly #streams: BrokerStreams;
  readonly #store: Store;
  readonly #legacy: Store | undefined;

  constructor(streams: BrokerStreams, topic: string) {
    refuseNodeRedis(streams);
    this.#streams = streams;
    this.topic = topic;
    // A Redis Cluster goes by what stands in the first braces, or by the whole name where there are none.
    const hasHashTag = /^[^{]*\{[^}]+\}/.test(topic);
    const storeAt = (prefix: string): Store => ({ half: `${prefix}:half`, parked: `${prefix}:parked` });
    this.#store = storeAt(hasHashTag ? topic : `{${topic}}`);
    this.#legacy = hasHashTag ? storeAt(`{${topic}}`) : undefined;
  }

  /** Keeps a half message. @returns its name at the broker */
  async prepare(transaction: string, payload: string): Promise<string> {
    const fields = ['key', transaction, 'number', '1', 'payload', payload];
    if (this.#legacy) return String(await this.#streams.eval(prepareScript, 1, this.#store.half, ...fields));
    const half = await this.#streams.xadd(this.#store.half, '*', ...fields);
    return half ?? '';
  }

  /** Delivers it, parked or not. @returns false when it was decided before */
  commit(half: string): Promise<boolean> {
    return this.#decideAnywhere(half, 'commit');
  }

  /** Drops it, parked or not. @returns false when it was decided before */
  rollback(half: string): Promise<boolean> {
    return this.#decideAnywhere(half, 'rollback');
  }

  /** The messages that were unknown after their last check: the transaction of each, by the name of the half message. */
  async parked(): Promise<Record<string, string>> {
    const legacy = await this.#inLegacy(({ parked }) => this.#streams.hgetall(parked));
    return { ...legacy, ...(await this.#streams.hgetall(this.#store.parked)) };
  }

  /** Makes the group that counts the checks, where there is none. */
  async open(): Promise<void> {
    await this.#streams.xgroup('CREATE', this.#store.half, group, '0', 'MKSTREAM').catch((error: Error) => {
      if (!error.message.startsWith('BUSYGROUP')) throw error;
    });
  }

  /**
   * Checks each half message that is due, once. Several may do so at a time: who claims one asks for it.
   * @throws the error of Redis
   */
  async check(ask: Ask, options: CheckOptions): Promise<void> {
    await this.#checkStore(this.#store, ask, options);
    await this.#inLegacy(async (legacy) => {
      const length = Number(await this.#streams.eval(openLegacyScript, 1, legacy.half, group));
      if (length > 0) await this.#checkStore(legacy, ask, options);
    });
  }

  /**
   * Looks each `look` ms for what is to be checked, until the signal says so; errors are told and outlived. A check that is
   * under way then has its patience, and a Redis that is silent gets no more.
   */
  async run(
    ask: Ask,
    options: CheckOptions & {
      readonly look?: number;
      readonly failed?: (error: unknown) => void;
      readonly signal: AbortSignal;
    },
  ): Promise<void> {
    const { look = 1000, patience = 3000, failed = () => {}, signal } = options;
    const checkAll = async (): Promise<void> => {
      await this.open();
      await this.check(ask, options);
    };
    while (!signal.aborted) {
      try {
        await untilAfter(signal, patience, checkAll());
      } catch (error) {
        if (!signal.aborted) report(failed, error);
      }
      await pause(look, undefined, { signal }).catch(() => {});
    }
  }

  async #checkStore(store: Store, ask: Ask, options: CheckOptions): Promise<void> {
    const { name, first = 6000, interval = 30_000, signal } = options;
    // A half message's age counts from this read. It ends at the first partial page: a busy topic may never return an empty one.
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
      await Promise.all(due.map(({ id, deliveries }) => this.#checkOne(store, ask, id, deliveries, options)));
      from = halves.length === page ? `(${halves.at(-1)?.id}` : '';
    }
  }

  /** @param nth of its checks this is */
  async #checkOne(store: Store, ask: Ask, half: string, nth: number, options: CheckOptions): Promise<void> {
    const { name, first = 6000, interval = 30_000, checks = 15, patience = 3000 } = options;
    const claimed = await this.#streams.xclaim(store.half, group, name, nth === 1 ? first : interval, half);
    const fields = (claimed as [string, string[]][])[0]?.[1];
    // Somebody else was faster, or it has been decided.
    if (!fields) return;
    const limit = new AbortController();
    const silence = pause(patience, 'unknown' as const, limit).catch(() => 'unknown' as const);
    const state = await Promise.race([orElse('unknown', () => ask(fields[1] ?? '')), silence]);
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
    // On Redis Cluster the legacy keys are not in the topic's slot. Copy, then delete: an interruption only causes a duplicate.
    if (what === 'commit') {
      const [entry] = (await this.#streams.eval(readScript, 1, store.half, half)) as [string, string[]][];
      if (!entry) return false;
      await this.#streams.xadd(this.topic, '*', ...entry[1]);
    }
    return run(store.half, what === 'park' ? 'park' : 'rollback');
  }

  /** Runs `use` on the legacy keys, unless the topic has none or the user's ACL excludes them. */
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
