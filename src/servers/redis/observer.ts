/**
 * What a Redis says of its keys. Keyspace notifications tell that something happened, a read tells what is there now.
 * Source: https://redis.io/docs/latest/develop/pubsub/keyspace-notifications/
 */
import type { Redis } from 'ioredis';
import { closeOnError } from '../../platform/close-resource.ts';
import { serialQueue } from '../../platform/serial-queue.ts';
import type { Endpoint, Observation, Observe, ObservedState } from '../core/admin.ts';
import { repeatUntilAborted } from '../core/polling.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { connectRedis, escapeGlob, scanKeys } from './connection.ts';
import { isChange, type KeyState, type LastRead, readKeys, sinceRead } from './read-keys.ts';
import { observeReplication, replicationKey } from './replication.ts';
import { entryChanges } from './streams.ts';

/** Where notifications cannot be turned on, every key is looked at so often, ms. */
const lookEvery = 25;
/** Redis does not notify of what consumers take and acknowledge: streams are read so often, ms. */
const readStreamsEvery = 100;
const removals = new Set(['del', 'expired', 'evicted', 'rename_from', 'move_from']);

/**
 * Adds the classes of notifications we need to those that are on already.
 * They stay on: whoever else uses the server may have come to rely on them.
 * @returns whether the server lets us (managed ones refuse CONFIG)
 */
async function turnOnNotifications(redis: Redis): Promise<boolean> {
  try {
    const [, flags = ''] = (await redis.config('GET', 'notify-keyspace-events')) as string[];
    if (!(flags.includes('K') && flags.includes('A')))
      await redis.config('SET', 'notify-keyspace-events', `${flags}KA`);
    return true;
  } catch (error) {
    ignoreRefusal(error);
    return false;
  }
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof Error && /^(ERR|NOPERM)/.test(error.message))) throw error;
}

/** Of a value that was written and gone before it could be read. */
const unreadValue = '';

/** Whether an event says nothing of a key's value. */
function changesLeaseOnly(event: string): boolean {
  return /^(p?expire|persist)$/.test(event);
}

interface Watched extends LastRead {
  /** In Redis. */
  readonly key: string;
  readonly leaseEnd: NodeJS.Timeout | undefined;
}

class RedisObserver implements Observation {
  readonly #redis: Redis;
  readonly #prefixes: readonly string[];
  readonly #saw: (seen: ObservedState) => void;
  /** What was there when last seen, by the names that are told. */
  readonly #there = new Map<string, Watched>();
  #pending = new Map<string, string[]>();
  readonly #queue = serialQueue();
  #closed = false;

  constructor(redis: Redis, prefixes: readonly string[], saw: (seen: ObservedState) => void) {
    this.#redis = redis;
    this.#prefixes = prefixes;
    this.#saw = saw;
  }

  /** Notifications that arrive together are read together, in one round trip. */
  notified(key: string, event: string): void {
    const events = this.#pending.get(key);
    if (events) events.push(event);
    else this.#pending.set(key, [event]);
    if (this.#pending.size === 1 && !events)
      queueMicrotask(() => this.#serially(() => this.#readPending()).catch(() => {}));
  }

  look(): Promise<void> {
    return this.#lookAt(() => true);
  }

  /** Looks and reports only what differs from what was reported before. */
  lookForChanges(): Promise<void> {
    return this.#lookAt((key, truth) => this.#isNews(key, truth));
  }

  #isNews(key: string, truth: KeyState): boolean {
    return isChange(this.#there.get(this.#nameOf(key)), truth);
  }

  /** Reads the streams that are known, and reports what consumers have done since. */
  readStreams(): Promise<void> {
    return this.#serially(async () => {
      const keys = [...this.#there.values()].flatMap(({ key, truth }) => (truth.entries ? key : []));
      if (keys.length === 0) return;
      await this.#read(keys, 'pending', (key, truth) => this.#isNews(key, truth));
    });
  }

  #lookAt(worthTelling: (key: string, truth: KeyState) => boolean): Promise<void> {
    return this.#serially(async () => {
      const found = await Promise.all(patternsOf(this.#prefixes).map((pattern) => scanKeys(this.#redis, pattern)));
      const known = [...this.#there.values()].map(({ key }) => key);
      await this.#read([...new Set([...found.flat(), ...known])].sort(), 'seen', worthTelling);
    });
  }

  async #read(
    keys: readonly string[],
    cause: string,
    worthTelling: (key: string, truth: KeyState) => boolean,
  ): Promise<void> {
    const began = performance.now();
    const truths = await readKeys(this.#redis, keys);
    keys.forEach((key, i) => {
      const truth = sinceRead(truths[i] as KeyState, began);
      if (worthTelling(key, truth)) this.#report(key, truth, cause);
    });
  }

  close(): Promise<void> {
    this.#closed = true;
    for (const known of this.#there.values()) clearTimeout(known.leaseEnd);
    this.#there.clear();
    this.#redis.disconnect();
    return Promise.resolve();
  }

  /** Reads never overtake each other, so reports are in the server's order. */
  #serially(task: () => Promise<void>): Promise<void> {
    return this.#queue(async () => {
      if (this.#closed) return;
      try {
        await task();
      } catch (error) {
        if (!this.#closed) throw error;
      }
    });
  }

  async #readPending(): Promise<void> {
    const batch = [...this.#pending];
    this.#pending = new Map();
    const began = performance.now();
    // A write that was removed again within the batch is not there to be read any more.
    const writes = batch.filter(([, events]) => !removals.has(events.at(-1) ?? '')).map(([key]) => key);
    const found = await readKeys(this.#redis, writes);
    const truths = new Map(writes.map((key, i) => [key, found[i]]));
    for (const [key, events] of batch) {
      let unread: string | undefined;
      for (const event of events) {
        if (!removals.has(event)) {
          unread = changesLeaseOnly(event) ? unread : event;
          continue;
        }
        if (unread !== undefined) this.#report(key, { value: unreadValue, left: null }, unread);
        unread = undefined;
        this.#report(key, { value: null, left: null }, event);
      }
      const truth = truths.get(key);
      if (truth && truth.value !== null) this.#report(key, sinceRead(truth, began), causeOf(events));
      // Gone already, and the notification of its end is on its way: but it was there.
      else if (unread !== undefined) this.#report(key, { value: unreadValue, left: null }, unread);
    }
  }

  /** A library may put something before the name that it is given ('mutex:lock:order-42'): that key is told by the name. */
  #nameOf(key: string): string {
    if (this.#prefixes.some((prefix) => key.startsWith(prefix))) return key;
    return this.#prefixes.find((name) => key.endsWith(name)) ?? key;
  }

  #report(key: string, truth: KeyState, cause: string): void {
    const name = this.#nameOf(key);
    const before = this.#there.get(name);
    // What else has the name at its end, as a counter beside the lock has, is no lock: it has no lease, or the lock is there.
    const isOther = key !== name && (before ? before.key !== key : truth.left === null);
    if (this.#closed || isOther) return;
    clearTimeout(before?.leaseEnd);
    const leaseEnd = truth.left === null ? undefined : this.#atEnd(key, truth.left / 1e6);
    if (truth.value === null) this.#there.delete(name);
    else this.#there.set(name, { key, truth, at: performance.now(), leaseEnd });
    const { value, left, entries } = truth;
    for (const seen of entryChanges(name, before?.truth.entries, entries, cause)) this.#saw(seen);
    this.#saw({ key: name, value, left, cause });
  }

  /**
   * Redis removes an expired key when it is next touched, or up to 100 ms later by itself, and tells only then.
   * Nobody can tell the difference but us: touching it makes the notification prompt.
   */
  #atEnd(key: string, ms: number): NodeJS.Timeout {
    return setTimeout(() => {
      this.#redis.exists(key).catch(() => {});
    }, ms + 1);
  }
}

/** Of keys that begin with a prefix, and of those that only end with it. */
function patternsOf(prefixes: readonly string[]): string[] {
  return prefixes.flatMap((prefix) => [`${escapeGlob(prefix)}*`, `*?${escapeGlob(prefix)}`]);
}

/** SET with a lease notifies 'set' and then 'expire': one change. */
function causeOf(events: readonly string[]): string {
  const last = events.at(-1) ?? '';
  const before = events.at(-2);
  return last === 'expire' && before !== undefined && !removals.has(before) ? before : last;
}

/**
 * Observes keys of Redis by their prefix, and what is kept with a lease under a longer name that ends with it, by the name
 * that was asked for. `cause` is the server's name of the event ('set', 'del', 'expired', 'expire',
 * 'hset'…), 'seen' for a look. Where CONFIG is refused, it looks every 25 ms and `cause` is 'seen' throughout.
 * A string's value is reported as it is, a hash as JSON, a stream as JSON that tells its length, last id and groups; each
 * of its entries is a key of its own, 'messages/1690-0'. What its consumers have taken and acknowledged is asked for every
 * 100 ms while there is a stream (cause 'pending'), since Redis notifies of none of it. A value that was written and gone before it could be read is
 * reported as an empty one, and nobody's; of several writes between two looks only the last is told, removals always.
 */
export const observeRedis: Observe = reconnecting(async (endpoint, prefixes, saw, onBroken) => {
  const redis = await connectRedis(endpoint, true);
  const observer = new RedisObserver(redis, prefixes, saw);
  const replication = prefixes.includes(replicationKey) ? observeReplication(redis, saw) : undefined;
  let subscriber: Redis | undefined;
  const closing = new AbortController();
  const close = async (): Promise<void> => {
    closing.abort();
    subscriber?.disconnect();
    await replication?.close();
    await observer.close();
  };
  redis.once('close', onBroken);
  try {
    if (await turnOnNotifications(redis)) {
      subscriber = await subscribe(endpoint, prefixes, observer);
      subscriber.once('close', onBroken);
      await observer.look();
      void repeatUntilAborted(closing.signal, readStreamsEvery, () => observer.readStreams());
    } else {
      await observer.look();
      void repeatUntilAborted(closing.signal, lookEvery, () => observer.lookForChanges());
    }
    return {
      look: async () => {
        // The reply follows all earlier notifications and proves that the subscription is alive.
        await subscriber?.ping().catch(ignoreRefusal);
        await observer.look();
        await replication?.look();
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
});

async function subscribe(endpoint: Endpoint, prefixes: readonly string[], observer: RedisObserver): Promise<Redis> {
  const subscriber = await connectRedis(endpoint, true);
  const channel = '__keyspace@0__:';
  subscriber.on('pmessage', (_pattern: string, from: string, event: string) =>
    observer.notified(from.slice(channel.length), event),
  );
  const channels = patternsOf(prefixes).map((pattern) => channel + pattern);
  await closeOnError(subscriber.psubscribe(...channels), () => subscriber.disconnect());
  return subscriber;
}
