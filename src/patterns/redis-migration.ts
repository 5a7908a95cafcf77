/**
 * Migrates the Redis data that release 0.3.0 stored under its first key names.
 *
 * - `redis-fenced-lock.ts` and `redis-queue-lock.ts`: for a lock name with a hash tag, the counter `name:fence` is
 *   raised to the value of `{name}:fence`. Queues are not migrated, because their waiters have stopped.
 * - `reliable-message.ts`: for a topic with a hash tag, half messages move from `{topic}:half` to `topic:half`. They
 *   get new IDs, and their status checks start again. Parked messages stay listed until a check decides them.
 * - `idempotency-key-redis.ts`: an entry under a request's own key is copied to `idempotency:["","key"]`, where calls
 *   with `account: null` find it.
 *
 * Guarantees: no counter is lowered, no current entry is overwritten, and no other data is changed. The migration can
 * run beside later releases, and can be repeated after a failure. An interruption can at worst duplicate a message.
 *
 * Requirements: every instance that uses the first key names must have stopped. The client must have the service's
 * database and `keyPrefix`, and permission to scan and access all keys with that prefix.
 *
 * Limits: the migration scans the whole database. An idempotency key that ends in `["…","…"]` is not copied, because
 * it cannot be told from an account's entry.
 */

/** One Redis server whose keys can be listed. */
export interface RedisNode {
  scan(cursor: string, countToken: 'COUNT', count: number): Promise<[cursor: string, keys: string[]]>;
}

/** The Redis client that the migration needs. An ioredis `Redis` or `Cluster` client implements this interface. */
export interface MigrationClient extends RedisNode {
  readonly options: { readonly keyPrefix?: string | undefined };
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
  ping(): Promise<unknown>;
  nodes?(role: 'master'): RedisNode[];
}

/** The number of fencing counters, half messages and idempotency entries that a migration changed. */
export interface Migrated {
  counters: number;
  messages: number;
  entries: number;
}

// In a cluster, the two names of a key can be in different slots, so no script accesses both.

const readCounter = "return redis.call('type', KEYS[1]).ok == 'string' and redis.call('get', KEYS[1])";

const raiseCounter = `
if tonumber(ARGV[1]) <= tonumber(redis.call('get', KEYS[1]) or 0) then return 0 end
redis.call('set', KEYS[1], ARGV[1])
return 1`;

// Returns the oldest half message and whether it is parked. KEYS: the stream, and the hash of parked messages.
const readHalf = `
local entry = redis.call('xrange', KEYS[1], '-', '+', 'COUNT', 1)[1]
if not entry then return {} end
return {entry[1], redis.call('hexists', KEYS[2], entry[1]), unpack(entry[2])}`;

const addHalf = `
local id = redis.call('xadd', KEYS[1], '*', unpack(ARGV, 2))
if ARGV[1] == '1' then redis.call('hset', KEYS[2], id, ARGV[3]) end`;

const removeHalf = `
redis.call('xdel', KEYS[1], ARGV[1])
redis.call('hdel', KEYS[2], ARGV[1])`;

// Returns a value that starts like an idempotency entry, and its remaining time to live.
const readEntry = `
if redis.call('type', KEYS[1]).ok == 'string' and redis.call('getrange', KEYS[1], 0, 15) == '{"fingerprint":"' then
  return {redis.call('get', KEYS[1]), redis.call('pttl', KEYS[1])}
end
return {}`;

const addEntry = "return redis.call('set', KEYS[1], ARGV[1], 'PX', ARGV[2], 'NX')";

/** Matches a key name that has a hash tag, such as '{orders}:1'. */
const hashTag = /^[^{]*\{[^}]+\}/;

/**
 * Migrates the counters, half messages and idempotency entries that release 0.3.0 stored under its first key names.
 * @param topics the topics of your brokers. A key's name alone cannot show which topic it belongs to.
 * @throws the Redis error if a command fails. Call the function again.
 */
export async function migrateRedisKeys(redis: MigrationClient, topics: readonly string[] = []): Promise<Migrated> {
  const migrated = { counters: 0, messages: 0, entries: 0 };
  for (const topic of topics) {
    while (hashTag.test(topic) && (await moveHalf(redis, topic))) migrated.messages++;
  }
  const prefix = redis.options.keyPrefix ?? '';
  // A cluster client knows its nodes only after it has connected.
  await redis.ping();
  for (const node of redis.nodes?.('master') ?? [redis]) {
    let cursor = '0';
    do {
      const [next, found] = await node.scan(cursor, 'COUNT', 1000);
      // The client adds its prefix to the keys of other commands, but does not remove it from the result of SCAN.
      const keys = found.filter((key) => key.startsWith(prefix)).map((key) => key.slice(prefix.length));
      const copies = keys.map(async (key) => {
        if (await copyCounter(redis, key)) migrated.counters++;
        if (await copyEntry(redis, key)) migrated.entries++;
      });
      await Promise.all(copies);
      cursor = next;
    } while (cursor !== '0');
  }
  return migrated;
}

async function copyCounter(redis: MigrationClient, key: string): Promise<boolean> {
  const [, name = ''] = /^\{(.*)\}:fence$/s.exec(key) ?? [];
  if (!hashTag.test(name)) return false;
  const value = String(await redis.eval(readCounter, 1, key));
  return /^\d+$/.test(value) && Number(await redis.eval(raiseCounter, 1, `${name}:fence`, value)) === 1;
}

/** Moves a topic's oldest half message. Returns false if there is none. */
async function moveHalf(redis: MigrationClient, topic: string): Promise<boolean> {
  const first = [`{${topic}}:half`, `{${topic}}:parked`];
  const [id, ...message] = (await redis.eval(readHalf, 2, ...first)) as string[];
  if (id === undefined) return false;
  // Copy before deleting, so that an interruption cannot lose the message.
  await redis.eval(addHalf, 2, `${topic}:half`, `${topic}:parked`, ...message);
  await redis.eval(removeHalf, 2, ...first, id);
  return true;
}

async function copyEntry(redis: MigrationClient, key: string): Promise<boolean> {
  // A copy of an account's entry would reveal its response to callers without an account.
  if (/\[.+,".*"\]$/s.test(key)) return false;
  const [value = '', ttl] = (await redis.eval(readEntry, 1, key)) as [string?, unknown?];
  if (!(Number(ttl) > 0 && isEntry(value))) return false;
  return (await redis.eval(addEntry, 1, `idempotency:${JSON.stringify(['', key])}`, value, String(ttl))) !== null;
}

/** Returns whether a value has exactly the format of a claim or a response. */
function isEntry(value: string): boolean {
  if (!/^\{"fingerprint":"[0-9a-f]{64}",("claim":"[0-9a-f-]{36}"|"answer":\{.*\})\}$/s.test(value)) return false;
  try {
    const entry = JSON.parse(value) as { claim?: string; answer?: { status?: unknown } };
    return Object.keys(entry).length === 2 && (entry.claim !== undefined || typeof entry.answer?.status === 'number');
  } catch {
    return false;
  }
}
