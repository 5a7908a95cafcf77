/**
 * A lock on one Redis that wakes its waiters: they stand in a queue in Redis, in the order in which they came, and whoever
 * gives the lock up hands it to the first of them, in the same script and with a fresh lease. Nobody polls.
 *
 * Sources: the lock and its compare-and-delete, "Distributed Locks with Redis",
 * https://redis.io/docs/latest/develop/clients/patterns/distributed-locks/; fencing tokens, Martin Kleppmann, "How to do
 * distributed locking", https://martin.kleppmann.com/2016/02/08/how-to-do-distributed-locking.html; a message for each
 * waiter instead of one for all, the herd effect in ZooKeeper's lock recipe,
 * https://zookeeper.apache.org/doc/current/recipes.html#sc_recipes_Locks
 *
 * What it promises: who holds a key is decided by that key in Redis alone, and until `validUntil` it is nobody else's. A
 * message only repeats what the key says, and one that is lost costs time and nothing else, since every waiter asks again
 * when the leases before it must have run out. Fencing tokens of a key grow with each grant.
 *
 * Under which conditions: that Redis neither loses data nor is failed over nor evicts the keys, and the clocks of both machines
 * run at the same speed. In a Redis Cluster, or with the second connection at a replica, the server that hands the lock on
 * cannot see who listens: a waiter then has to ask for it within a tenth of its lease, or the next one gets it.
 *
 * Where it is not enough: a holder that is frozen past its lease writes beside the next one, which only the store can prevent,
 * by the fence (`fenced-write.ts`); and a waiter whose connection broke may lose its place.
 *
 * Upgrades: an early version (70e1d91) used `{key}:fence` and `{key}:queue` even when the key had a hash tag. For such keys, each
 * grant continues from the higher of the two counters and updates both, and waiters in the legacy queue are served first. A holder
 * that runs the early version does not wake the current queue, so those waiters may wait until its lease would have expired.
 */
import { createHash, randomBytes } from 'node:crypto';

/** What the lock needs of its connection for commands; one of ioredis has it, to one Redis or to a cluster. */
export interface RedisScripts {
  evalsha(sha: string, keys: number, ...args: string[]): Promise<unknown>;
  eval(script: string, keys: number, ...args: string[]): Promise<unknown>;
}

/** What it needs of a second connection, for messages; it may come and go, and says 'ready' whenever it is back. */
export interface RedisSubscriber {
  subscribe(channel: string): Promise<unknown>;
  on(event: 'message', listener: (channel: string, message: string) => void): unknown;
  on(event: 'ready', listener: () => void): unknown;
}

export interface QueueLockOptions {
  /** Length of the lease, whole ms: how long a crashed holder keeps the others out. */
  readonly ttl: number;
  /** Gives up the wait, also for an answer. */
  readonly signal?: AbortSignal;
}

/** A lock that was won. */
export interface QueueLock {
  readonly key: string;
  /** 20 random bytes in hex and a number: the key's value while the lock is ours. */
  readonly token: string;
  /** Higher than that of every grant of this key before. The store must refuse a write with a lower one. */
  readonly fence: number;
  /** Until when it is ours at the latest, on the clock of `performance.now()`, ms. */
  readonly validUntil: number;
}

interface Script {
  readonly code: string;
  readonly sha: string;
}

/**
 * A script on the keys of one lock. ARGV: the caller's token, the length of its lease. What is done where nobody waits comes
 * before what all scripts share: Redis makes the functions anew each time.
 */
function script(alone: string, body: string): Script {
  const code = `
local lock, fence, queue = KEYS[1], KEYS[2], KEYS[3]
local token, ttl = ARGV[1], ARGV[2]
local legacyFence = KEYS[4]
local legacyQueue = KEYS[5] and redis.call('type', KEYS[5]).ok == 'list' and KEYS[5]

-- A legacy value that is not an integer is left unchanged.
local function nextFence()
  local number = redis.call('incr', fence)
  local legacy = legacyFence and redis.pcall('incr', legacyFence)
  if type(legacy) == 'number' and legacy ~= number then
    number = math.max(number, legacy)
    local digits = string.format('%.0f', number)
    redis.call('set', fence, digits)
    redis.call('set', legacyFence, digits)
  end
  return number
end
${alone}

-- The channel of a waiter's client is named by the token up to the dot.
local function channelOf(waiter)
  return 'lock-waiter:' .. string.match(waiter, '^%x+')
end

-- Whether a waiter is known to be there: it asks at this moment, or its client listens at this server.
local function listens(waiter)
  return waiter == token or redis.call('pubsub', 'numsub', channelOf(waiter))[2] > 0
end

-- Whether nobody can listen anywhere else: at a replica, or at another node of a cluster.
local function alone()
  return string.find(redis.call('info', 'replication'), 'connected_slaves:0', 1, true)
    and string.find(redis.call('info', 'cluster'), 'cluster_enabled:0', 1, true)
end

local function tell(waiter, what)
  if waiter ~= token then redis.call('publish', channelOf(waiter), waiter .. ' ' .. what) end
end

-- The first waiter watches over the lease of the holder; if it may be gone, the next one does so, too.
local function tellFirst(left)
  for _, entry in ipairs(redis.call('lrange', queue, 0, 9)) do
    local waiter = string.match(entry, '%S+')
    tell(waiter, 'first ' .. left)
    if listens(waiter) then return end
  end
end

local function nextWaiter()
  return legacyQueue and redis.call('lpop', legacyQueue) or redis.call('lpop', queue)
end

-- The lock goes from its holder, or from nobody, to the first waiter that may be there, and is not taken back.
local function handOver()
  local next = nextWaiter()
  while next do
    local waiter, lease = string.match(next, '(%S+) (%d+)')
    local known = listens(waiter)
    if known or not alone() then
      local number = nextFence()
      if not known then lease = math.min(lease, math.max(100, math.floor(lease / 10))) end
      redis.call('set', lock, waiter, 'PX', lease)
      local time = redis.call('time')
      local till = string.format('%.0f', time[1] * 1000 + math.floor(time[2] / 1000) + lease)
      -- Redis sends first what was said last: who has the lock hears of it before who only watches.
      tellFirst(lease)
      return tell(waiter, known and 'granted ' .. number .. ' ' .. till or 'first 0')
    end
    next = nextWaiter()
  end
  redis.call('del', lock)
end
${body}`;
  return { code, sha: createHash('sha1').update(code).digest('hex') };
}

// Takes a lock that is free and that nobody waits for: its fence. Else its caller stands in the queue from now on: [0, how
// many stand before it, lease left of the holder, Redis's clock]. A caller that finds its own token was granted the lock and
// did not hear of it, or had to come for it, and has its whole lease from now on: [1, fence].
const acquireScript = script(
  `if not legacyQueue and redis.call('exists', queue) == 0 and redis.call('set', lock, token, 'NX', 'PX', ttl) then
  return nextFence()
end`,
  `local entry = token .. ' ' .. ttl
local holder = redis.call('get', lock)
local place = holder ~= token and redis.call('lpos', queue, entry)
if holder ~= token and not place then place = redis.call('rpush', queue, entry) - 1 end
if not holder then
  -- A lease has run out, and nobody was there to hand the lock over.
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
-- A queue whose waiters have all died goes by itself.
local wait = left + (place + 1) * ttl
if redis.call('pttl', queue) < wait then redis.call('pexpire', queue, wait) end
local time = redis.call('time')
return {0, place, left, time[1] * 1000 + math.floor(time[2] / 1000)}`,
);

const releaseScript = script(
  `if redis.call('get', lock) ~= token then return 0 end
if not legacyQueue and redis.call('exists', queue) == 0 then return redis.call('del', lock) end`,
  `handOver()
return 1`,
);

// Leaves the queue. A lock that was on its way to who leaves goes on to the next; a next first is told that it is.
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

/** Added to a wait for the end of a lease, ms: Redis counts whole ones; and random, so that clients do not ask in step. */
const grace = (): number => 2 + Math.random() * 5;

/** What Redis answers while it starts, fails over or is too busy; its other errors do not pass. */
const passing = /LOADING|READONLY|MASTERDOWN|CLUSTERDOWN|TRYAGAIN|BUSY|MISCONF|NOREPLICAS|OOM/;

/** The longest delay that `setTimeout` supports, in ms. A longer one fires immediately. */
const maxDelay = 2 ** 31 - 1;

/** Matches a name with a hash tag: the text in its first braces, from which Redis Cluster computes the slot. */
const hashTag = /^[^{]*\{[^}]+\}/;

/** A wait for a lock, from its first request to its grant. */
class Wait {
  readonly key: string;
  readonly token: string;
  readonly ttl: number;
  /** What was granted, once it was. */
  lock: QueueLock | undefined;
  /** Given up, or its lock given back: whatever is granted to it is to be passed on. */
  abandoned = false;
  /** What Redis has answered, and will answer again. */
  failure: unknown;
  /** No lease of this wait can have begun before that, on our clock, ms. */
  readonly #began = performance.now();
  /** A moment of Redis's clock, and one of ours that was not after it, ms. */
  #clocks: { readonly redis: number; readonly ours: number } | undefined;
  #event = Promise.withResolvers<void>();
  #timer: NodeJS.Timeout | undefined;

  constructor(key: string, token: string, ttl: number) {
    this.key = key;
    this.token = token;
    this.ttl = ttl;
  }

  /** Resolves when there is something to do: it has been granted or given up, or it is time to ask again. */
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

  /** Redis has answered that others are before us. At the latest when each of them has had its whole lease, we ask again. */
  queued(sent: number, ahead: number, left: number, clock: number): void {
    this.#clocks = { redis: clock, ours: sent };
    this.wakeIn(left + ahead * this.ttl + grace());
  }

  /**
   * We are told that the lock is ours until `till` by Redis's clock, ms. When that is by ours follows from the last answer:
   * a message that was long on its way is not taken for a fresh lease.
   */
  handed(fence: number, till: number): void {
    const now = performance.now();
    const clocks = this.#clocks;
    const end = clocks ? Math.min(clocks.ours + till - clocks.redis, now + this.ttl) : this.#began + this.ttl;
    this.granted(fence, end);
  }

  granted(fence: number, validUntil: number): void {
    const { key, token } = this;
    // What is over already is as good as nothing: we ask again.
    if (performance.now() < validUntil) this.lock = { key, token, fence, validUntil };
    this.wake();
  }
}

/** The locks of one process: a connection for commands, one for messages, and a channel of its own to be woken on. */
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
      if (channel === this.#channel) this.#heard(message);
    });
    subscriber.on('ready', () => this.#listen());
    this.#listen();
  }

  /**
   * Waits for the lock `key`: one command when it is free, and none while others have it. Its fencing tokens are counted
   * in `{key}:fence`, which stays; its waiters stand in `{key}:queue`. Connections that fail are outlived.
   * @throws the signal's reason when the wait is given up; an error that Redis answers and will answer again, as for a key of
   *   another type
   */
  async acquire(key: string, { ttl, signal }: QueueLockOptions): Promise<QueueLock> {
    signal?.throwIfAborted();
    const wait = new Wait(key, `${this.#id}.${this.#count++}`, ttl);
    const giveUp = (): void => wait.wake();
    signal?.addEventListener('abort', giveUp);
    this.#waits.set(wait.token, wait);
    try {
      for (;;) {
        void this.#ask(wait);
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
   * Gives the lock up: it goes to the first waiter in the same step.
   * @param signal ends the wait for an answer
   * @returns false when it was not ours any more
   * @throws the error of the connection, or the signal's reason; the lock is then passed on already, or free at `validUntil` at
   *   the latest
   */
  async release({ key, token }: QueueLock, signal?: AbortSignal): Promise<boolean> {
    const wait = this.#waits.get(token);
    if (wait) wait.abandoned = true;
    this.#waits.delete(token);
    return Number(await unlessAborted(signal, this.#run(releaseScript, key, token))) === 1;
  }

  /** Asks for the lock, or for our place in the queue; the answer wakes the wait, or tells when to wake it. */
  async #ask(wait: Wait): Promise<void> {
    const sent = performance.now();
    // An answer that takes as long as the lease is worth nothing.
    wait.wakeIn(wait.ttl);
    try {
      const answer = await this.#run(acquireScript, wait.key, wait.token, String(wait.ttl));
      // A cluster may have carried it out after the release.
      if (wait.abandoned) return this.#leave(wait);
      if (wait.lock) return;
      if (!Array.isArray(answer)) return wait.granted(Number(answer), sent + wait.ttl);
      const [granted, number, left, clock] = answer.map(Number) as [number, number, number, number];
      if (granted) wait.granted(number, sent + wait.ttl);
      else wait.queued(sent, number, left, clock);
    } catch (error) {
      if (wait.lock || wait.abandoned) return;
      if (error instanceof Error && error.name === 'ReplyError' && !passing.test(error.message)) {
        wait.failure = error;
        return wait.wake();
      }
      // It may have been granted or not: our token tells, when Redis can be asked again.
      wait.wakeIn(20 + Math.random() * 20);
    }
  }

  /** What the channel of this process says: that a lock is ours, or that we are the first to get it. */
  #heard(message: string): void {
    const [token = '', what, number, till] = message.split(' ');
    const wait = this.#waits.get(token);
    if (!wait) return;
    if (wait.abandoned) this.#leave(wait);
    else if (wait.lock) return;
    else if (what === 'granted') wait.handed(Number(number), Number(till));
    else wait.wakeIn(Number(number) + grace());
  }

  /** What was said while nobody listened is lost, so all who wait ask again. */
  #listen(): void {
    const asking = (): void => {
      for (const wait of this.#waits.values()) if (!wait.abandoned && !wait.lock) wait.wake();
    };
    // A connection that breaks meanwhile is ready again some time.
    this.#subscriber.subscribe(this.#channel).then(asking, () => {});
  }

  /** Leaves the queue. When that fails the wait stays known, so that a lock which comes to it yet is passed on. */
  #leave(wait: Wait): void {
    wait.abandoned = true;
    // It comes after all that was asked for on this connection.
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
    // The locks `a` and `{a}` have the same base. They may share a counter, but never a queue.
    const queue = key.startsWith('{') && key.endsWith('}') ? `${base}:waiters` : `${base}:queue`;
    const keys = [key, `${base}:fence`, queue];
    if (hasLegacyNames(this.#commands, key)) {
      try {
        return await this.#evaluate(script, [...keys, `{${key}}:fence`, `{${key}}:queue`], args);
      } catch (error) {
        // If the server rejects the legacy names, the early version could not use them either.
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

/** Whether the legacy names of `key` differ from the current ones and can be in the same cluster slot. */
function hasLegacyNames(redis: object, key: string): boolean {
  const { isCluster, options } = redis as { isCluster?: boolean; options?: { keyPrefix?: string } };
  return hashTag.test(key) && (!isCluster || hashTag.test(options?.keyPrefix ?? ''));
}

function explainCrossSlot(cause: unknown, key: string): unknown {
  if (!(cause instanceof Error && cause.message.includes('CROSSSLOT'))) return cause;
  const advice = `Add a hash tag such as {orders} to the lock name ${key} or to the client's keyPrefix.`;
  return new Error(`${cause.message}. ${advice}`, { cause });
}

/** Resolves as `work` does, unless the signal comes before that. @throws its reason */
function unlessAborted<T>(signal: AbortSignal | undefined, work: Promise<T>): Promise<T> {
  if (!signal) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(signal.reason);
    if (signal.aborted) giveUp();
    else signal.addEventListener('abort', giveUp);
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', giveUp));
  });
}

/** node-redis has methods with the same names, but silently ignores positional arguments such as `NX`. */
function refuseNodeRedis(redis: object): void {
  if ('evalSha' in redis) throw new TypeError('This pattern does not support node-redis. Pass an ioredis client.');
}
