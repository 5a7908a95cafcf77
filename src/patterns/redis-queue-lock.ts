/**
 * A fair single-server Redis lock that notifies waiters through pub/sub, so they do not need to poll. Waiters join a
 * FIFO queue in Redis. The release script atomically hands the lock to the first waiter and starts a new lease.
 *
 * Sources:
 * - The lock and compare-and-delete: "Distributed Locks with Redis",
 *   https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/
 * - Fencing tokens: Martin Kleppmann, "How to do distributed locking",
 *   https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html
 * - Notifying waiters individually to avoid a thundering herd: ZooKeeper's lock recipe,
 *   https://zookeeper.apache.org/doc/current/recipes.html#sc_recipes_Locks
 *
 * Guarantees: until `validUntil`, no other client holds the same lock. Ownership depends only on the key in Redis, not
 * on notifications. A lost notification only causes a delay, because each waiter retries when the leases of the clients
 * ahead of it are due to expire. A key's fencing token increases with every acquisition.
 *
 * Requirements: Redis must not lose data, fail over or evict the keys. The client's and the server's clocks must run at
 * the same rate. In Redis Cluster, or if the subscriber is connected to a replica, the server that hands over the lock
 * cannot check whether a waiter is still subscribed. The waiter must then claim the lock within a tenth of its lease
 * (at least 100 ms, but at most the full lease), or the lock passes to the next waiter. A lock whose counter still needs
 * `redis-migration.ts` cannot be acquired.
 *
 * Limits: a holder that pauses until its lease has expired can resume and write while another client holds the lock.
 * Only a fencing token check in the store prevents such writes (`fenced-write.ts`). A waiter that loses its connection
 * may lose its position in the queue.
 */
import { createHash, randomBytes } from 'node:crypto';

/**
 * The Redis connection that the lock uses for commands. An ioredis `Redis` or `Cluster` client implements this
 * interface.
 */
export interface RedisScripts {
  evalsha(sha: string, keys: number, ...args: string[]): Promise<unknown>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** The separate Redis connection that the lock uses for pub/sub. It must emit 'ready' every time it reconnects. */
export interface RedisSubscriber {
  subscribe(channel: string): Promise<unknown>;
  on(event: 'message', listener: (channel: string, message: string) => void): unknown;
  on(event: 'ready', listener: () => void): unknown;
}

/** Options for {@link QueueLocks.acquire}. */
export interface QueueLockOptions {
  /** Lease duration in whole milliseconds. A crashed holder blocks other clients for at most this long. */
  readonly ttl: number;
  /** A signal that cancels the acquisition, even while a request is in flight. */
  readonly signal?: AbortSignal;
}

/** An acquired fair lock. Pass it to {@link QueueLocks.release} to release it. */
export interface QueueLock {
  readonly key: string;
  /** The owner token (20 random bytes in hex, plus a counter), which is the key's value while the lock is held. */
  readonly token: string;
  /**
   * The fencing token, which increases with every acquisition of this key. The store must reject a write whose token is
   * lower than the highest it has seen.
   */
  readonly fence: number;
  /** The time after which the lock must be treated as lost, in milliseconds on the `performance.now()` clock. */
  readonly validUntil: number;
}

interface Script {
  readonly code: string;
  readonly sha: string;
}

/**
 * Builds a Lua script for one lock's keys. ARGV contains the caller's token and lease duration.
 * @param alone the Lua code for the uncontended fast path. It runs before the queue's helper functions are defined,
 * which avoids the cost of recreating those functions on every call.
 */
function script(alone: string, body: string): Script {
  const code = `
local lock, fence, queue = KEYS[1], KEYS[2], KEYS[3]
local token, ttl = ARGV[1], ARGV[2]
${alone}

-- Returns the channel for a waiter, which is named after the part of its token before the dot.
local function channelOf(waiter)
  return 'lock-waiter:' .. string.match(waiter, '^%x+')
end

-- Returns whether a waiter is known to be alive, because it is the caller or is subscribed on this server.
local function listens(waiter)
  return waiter == token or redis.call('pubsub', 'numsub', channelOf(waiter))[2] > 0
end

-- Returns whether this server is standalone, so that no waiter can be subscribed on a replica or another cluster node.
local function alone()
  return string.find(redis.call('info', 'replication'), 'connected_slaves:0', 1, true)
    and string.find(redis.call('info', 'cluster'), 'cluster_enabled:0', 1, true)
end

local function notify(waiter, what)
  if waiter ~= token then redis.call('publish', channelOf(waiter), waiter .. ' ' .. what) end
end

-- Sends the remaining lease to the first waiter so that it can retry on expiration. If that waiter may have
-- disconnected, the next one is notified too.
local function tellFirst(left)
  for _, entry in ipairs(redis.call('lrange', queue, 0, 9)) do
    local waiter = string.match(entry, '%S+')
    notify(waiter, 'first ' .. left)
    if listens(waiter) then return end
  end
end

-- Hands the lock to the first waiter that may still be alive. A handover is never revoked.
local function handOver()
  local next = redis.call('lpop', queue)
  while next do
    local waiter, lease = string.match(next, '(%S+) (%d+)')
    local known = listens(waiter)
    if known or not alone() then
      local number = redis.call('incr', fence)
      if not known then lease = math.min(lease, math.max(100, math.floor(lease / 10))) end
      redis.call('set', lock, waiter, 'PX', lease)
      local time = redis.call('time')
      local till = string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000) + lease)
      -- Redis flushes the most recent recipient first, so publish to the new holder last to notify it soonest.
      tellFirst(lease)
      return notify(waiter, known and 'granted ' .. number .. ' ' .. till or 'first 0')
    end
    next = redis.call('lpop', queue)
  end
  redis.call('del', lock)
end
${body}`;
  return { code, sha: createHash('sha1').update(code).digest('hex') };
}

// Acquires the lock or joins its queue. The script returns one of these values:
// - The fencing token, if the lock was free and had no waiters.
// - [0, number of waiters ahead, holder's remaining lease, Redis time], if the caller is queued.
// - [1, fencing token], if the key already contains the caller's token. The caller either missed the grant or is
//   claiming a handover, and its full lease starts now.
// KEYS[4], if given, is the counter's first name. The script fails instead of issuing a token that is too low.
const acquireScript = script(
  `if KEYS[4] and (tonumber(redis.pcall('get', KEYS[4])) or 0) > (tonumber(redis.call('get', fence)) or 0) then
  return redis.error_reply('ERR This lock has a higher fencing counter from release 0.3.0. Stop its instances, '
    .. 'then call migrateRedisKeys from distributed-lab/patterns/redis-migration.')
end
if redis.call('exists', queue) == 0 and redis.call('set', lock, token, 'NX', 'PX', ttl) then
  return redis.call('incr', fence)
end`,
  `local entry = token .. ' ' .. ttl
local holder = redis.call('get', lock)
local place = holder ~= token and redis.call('lpos', queue, entry)
if holder ~= token and not place then place = redis.call('rpush', queue, entry) - 1 end
if not holder then
  -- The lease expired without a release, so the lock has not been handed over yet.
  handOver()
  holder = redis.call('get', lock)
  place = redis.call('lpos', queue, entry)
end
if holder == token then
  redis.call('pexpire', lock, ttl)
  return {1, tonumber(redis.call('get', fence))}
end
local left = redis.call('pttl', lock)
if left < 0 then left = tonumber(ttl) end
-- Set a TTL so that the queue is deleted if all its waiters crash.
local wait = left + (place + 1) * ttl
if redis.call('pttl', queue) < wait then redis.call('pexpire', queue, wait) end
local time = redis.call('time')
return {0, place, left, time[1] * 1000 + math.floor(time[2] / 1000)}`,
);

const releaseScript = script(
  `if redis.call('get', lock) ~= token then return 0 end
if redis.call('exists', queue) == 0 then return redis.call('del', lock) end`,
  `handOver()
return 1`,
);

// Removes the caller from the queue. If the caller has already been granted the lock, the script hands the lock to the
// next waiter. If the caller was first in line, the script notifies the next waiter.
const leaveScript = script(
  '',
  `local first = redis.call('lindex', queue, 0)
redis.call('lrem', queue, 1, token .. ' ' .. ttl)
if redis.call('get', lock) == token then
  handOver()
elseif first == token .. ' ' .. ttl then
  tellFirst(math.max(0, redis.call('pttl', lock)))
end`,
);

/**
 * Returns the extra milliseconds to wait for a lease to expire. The margin covers Redis's millisecond rounding, and is
 * random so that clients do not retry in lockstep.
 */
const grace = (): number => 2 + Math.random() * 5;

/** Matches the transient errors that Redis returns while it is starting, failing over or overloaded. */
const transient = /LOADING|READONLY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|BUSY|MISCONF|NOREPLICAS|OOM/;

/** The longest delay that `setTimeout` supports, in ms. A longer one fires immediately. */
const maxDelay = 2 ** 31 - 1;

/** Matches a key name that has a hash tag, such as '{orders}:1'. Redis Cluster computes the slot from the tag. */
const hashTag = /^[^{]*\{[^}]+\}/;

/** The state of one acquisition, from the first request until the lock is granted. */
class Wait {
  readonly key: string;
  readonly token: string;
  readonly ttl: number;
  /** The lock, once it has been granted. */
  lock: QueueLock | undefined;
  /** Whether the caller has canceled or released. A lock that is granted afterward must go to the next waiter. */
  abandoned = false;
  /** Resolves when the caller's release has ended. */
  released: Promise<unknown> | undefined;
  /** A Redis error that a retry cannot fix. */
  failure: unknown;
  /** The earliest possible start of this acquisition's lease, in milliseconds on the local clock. */
  readonly #began = performance.now();
  /** Matching Redis and local timestamps from the last request, in ms. The local timestamp is the send time. */
  #clocks: { readonly redis: number; readonly local: number } | undefined;
  #event = Promise.withResolvers<void>();
  #timer: NodeJS.Timeout | undefined;

  constructor(key: string, token: string, ttl: number) {
    this.key = key;
    this.token = token;
    this.ttl = ttl;
  }

  /** Waits until the lock is granted, the acquisition is canceled, or a retry is due. */
  async event(): Promise<void> {
    await this.#event.promise;
    this.#event = Promise.withResolvers();
  }

  wake(): void {
    clearTimeout(this.#timer);
    this.#event.resolve();
  }

  wakeIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.wake(), Math.min(ms, maxDelay));
  }

  /** Schedules a retry, assuming that the holder uses its remaining lease and each earlier waiter a full `ttl`. */
  queued(sent: number, ahead: number, left: number, clock: number): void {
    this.#clocks = { redis: clock, local: sent };
    this.wakeIn(left + ahead * this.ttl + grace());
  }

  /**
   * Handles a notification that the lock was granted. `till` is the lease deadline in milliseconds on the Redis clock.
   * The deadline is converted to local time with `#clocks`, so that a delayed notification does not extend the lease.
   */
  handed(fence: number, till: number): void {
    const now = performance.now();
    const clocks = this.#clocks;
    const end = clocks ? Math.min(clocks.local + till - clocks.redis, now + this.ttl) : this.#began + this.ttl;
    this.granted(fence, end);
  }

  granted(fence: number, validUntil: number): void {
    const { key, token } = this;
    // Ignore a lease that has already expired. The waiter then wakes up without the lock and retries.
    if (performance.now() < validUntil) this.lock = { key, token, fence, validUntil };
    this.wake();
  }
}

/**
 * A client that acquires and releases fair Redis locks for one process. It uses one connection for commands, and
 * another to subscribe to its own notification channel.
 */
export class QueueLocks {
  readonly #commands: RedisScripts;
  readonly #subscriber: RedisSubscriber;
  readonly #id = randomBytes(20).toString('hex');
  readonly #waits = new Map<string, Wait>();
  #count = 0;

  constructor(commands: RedisScripts, subscriber: RedisSubscriber) {
    refuseNodeRedis(commands);
    refuseNodeRedis(subscriber);
    this.#commands = commands;
    this.#subscriber = subscriber;
    subscriber.on('message', (channel, message) => {
      if (channel === this.#channel) this.#onMessage(message);
    });
    subscriber.on('ready', () => this.#listen());
    this.#listen();
  }

  /**
   * Acquires the lock `key`, waiting in its queue if necessary. Acquiring a free lock takes one command, and waiting
   * needs no polling. Connection failures are retried.
   *
   * Waiters are stored in `{key}:queue`. The fencing token counter is stored in `{key}:fence` and never expires.
   * @throws the signal's reason if it aborts.
   * @throws the Redis error if a retry cannot fix it, for example when the key has the wrong type.
   */
  async acquire(key: string, { ttl, signal }: QueueLockOptions): Promise<QueueLock> {
    signal?.throwIfAborted();
    const wait = new Wait(key, `${this.#id}.${this.#count++}`, ttl);
    const giveUp = (): void => wait.wake();
    signal?.addEventListener('abort', giveUp);
    this.#waits.set(wait.token, wait);
    try {
      for (;;) {
        void this.#request(wait);
        await wait.event();
        if (wait.lock) return wait.lock;
        signal?.throwIfAborted();
        if (wait.failure) throw explainCrossSlot(wait.failure, key);
      }
    } catch (error) {
      this.#leave(wait);
      throw error;
    } finally {
      signal?.removeEventListener('abort', giveUp);
    }
  }

  /**
   * Releases the lock and atomically hands it to the first waiter.
   * @param signal cancels waiting for the response, but does not cancel the release.
   * @returns false if this client no longer held the lock, for example because the lease had expired.
   * @throws the connection's error or the signal's reason if no response arrives. If the release did not reach Redis,
   * the lock is freed when its lease expires.
   */
  async release({ key, token }: QueueLock, signal?: AbortSignal): Promise<boolean> {
    const wait = this.#waits.get(token);
    const release = this.#run(releaseScript, key, token);
    if (wait) {
      wait.abandoned = true;
      wait.released = release.catch(() => {});
    }
    this.#waits.delete(token);
    return Number(await unlessAborted(signal, release)) === 1;
  }

  /** Runs the acquire script, and then either wakes the waiter or schedules its next retry. */
  async #request(wait: Wait): Promise<void> {
    const sent = performance.now();
    // Wait for at most one lease duration. A later response could only grant a lease that has already expired.
    wait.wakeIn(wait.ttl);
    try {
      const answer = await this.#run(acquireScript, wait.key, wait.token, String(wait.ttl));
      // Leaving before the release has run would make it report a lost lock.
      if (wait.released) await wait.released;
      // In Redis Cluster, this request may have run after the release and requeued the caller, so leave again.
      if (wait.abandoned) return this.#leave(wait);
      if (wait.lock) return;
      if (!Array.isArray(answer)) return wait.granted(Number(answer), sent + wait.ttl);
      const [granted, number, left, clock] = answer.map(Number) as [number, number, number, number];
      if (granted) wait.granted(number, sent + wait.ttl);
      else wait.queued(sent, number, left, clock);
    } catch (error) {
      if (wait.lock || wait.abandoned) return;
      if (error instanceof Error && error.name === 'ReplyError' && !transient.test(error.message)) {
        wait.failure = error;
        return wait.wake();
      }
      // The failed request may have acquired the lock. The retry checks the owner token to detect that case.
      wait.wakeIn(20 + Math.random() * 20);
    }
  }

  /** Handles a notification that a waiter has been granted the lock or is first in line. */
  #onMessage(message: string): void {
    const [token = '', what, number, till] = message.split(' ');
    const wait = this.#waits.get(token);
    if (!wait) return;
    if (wait.abandoned) this.#leave(wait);
    else if (wait.lock) return;
    else if (what === 'granted') wait.handed(Number(number), Number(till));
    else wait.wakeIn(Number(number) + grace());
  }

  /** Subscribes to notifications. All waiters then retry, in case they missed a notification while disconnected. */
  #listen(): void {
    const sendRequest = (): void => {
      for (const wait of this.#waits.values()) if (!wait.abandoned && !wait.lock) wait.wake();
    };
    // If the connection fails, the 'ready' listener subscribes again after the client reconnects.
    this.#subscriber.subscribe(this.#channel).then(sendRequest, () => {});
  }

  /** Leaves the queue. If the request fails, the entry stays in `#waits` so that a later grant can be passed on. */
  #leave(wait: Wait): void {
    wait.abandoned = true;
    // This script runs after all earlier requests on the same connection.
    this.#run(leaveScript, wait.key, wait.token, String(wait.ttl)).then(
      () => this.#waits.delete(wait.token),
      () => {},
    );
  }

  get #channel(): string {
    return `lock-waiter:${this.#id}`;
  }

  async #run(script: Script, key: string, ...args: string[]): Promise<unknown> {
    const base = hashTag.test(key) ? key : `{${key}}`;
    // Locks named `a` and `{a}` have the same base name. They can share a counter but must have separate queues.
    const queue = key.startsWith('{') && key.endsWith('}') ? `${base}:waiters` : `${base}:queue`;
    const keys = [key, `${base}:fence`, queue];
    if (script === acquireScript && hasFirstCounter(this.#commands, key)) {
      try {
        return await this.#evaluate(script, [...keys, `{${key}}:fence`], args);
      } catch (error) {
        // If Redis rejects the first counter, retry without it. Redis would have rejected it for release 0.3.0 too.
        if (!(error instanceof Error && /CROSSSLOT|NOPERM/.test(error.message))) throw error;
      }
    }
    return this.#evaluate(script, keys, args);
  }

  async #evaluate({ code, sha }: Script, keys: readonly string[], args: readonly string[]): Promise<unknown> {
    try {
      return await this.#commands.evalsha(sha, keys.length, ...keys, ...args);
    } catch (error) {
      if (!(error instanceof Error && error.message.startsWith('NOSCRIPT'))) throw error;
      return this.#commands.eval(code, keys.length, ...keys, ...args);
    }
  }
}

/** Returns whether the counter had a different name in release 0.3.0, and one script can access both names. */
function hasFirstCounter(redis: object, key: string): boolean {
  const { isCluster, options } = redis as { isCluster?: boolean; options?: { keyPrefix?: string } };
  return hashTag.test(key) && (!isCluster || hashTag.test(options?.keyPrefix ?? ''));
}

function explainCrossSlot(cause: unknown, key: string): unknown {
  if (!(cause instanceof Error && cause.message.includes('CROSSSLOT'))) return cause;
  const advice = `Add a hash tag such as {orders} to the lock name ${key} or to the client's keyPrefix.`;
  return new Error(`${cause.message}. ${advice}`, { cause });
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

/**
 * Rejects node-redis clients, which have the same method names but silently ignore positional arguments such as `NX`.
 */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
