/**
 * Observes Redis keys. Keyspace notifications do not include values, so the observer reads each key after it changes.
 * Source: https://redis.io/docs/latest/develop/pubsub/keyspace-notifications/
 */
import type { Redis } from 'ioredis';
import { closeOnError } from '../../common/platform/close-resource.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { Endpoint, Observation, Observe, ObservedState } from '../core/admin.ts';
import { repeatUntilAborted } from '../core/polling.ts';
import { reconnecting } from '../core/reconnecting-observer.ts';
import { connectRedis, escapeGlob, scanKeys } from './connection.ts';
import { isChange, type KeyState, type LastRead, readKeys, sinceRead } from './read-keys.ts';
import { observeReplication, replicationKey } from './replication.ts';
import { entryChanges, readStream } from './streams.ts';

/** Polling interval for all keys if notifications cannot be enabled. */
const pollIntervalMs = 25;
/** Polling interval for streams. Redis sends no notification when a consumer reads or acknowledges an entry. */
const streamPollIntervalMs = 100;
const removals = new Set(['del', 'expired', 'evicted', 'rename_from', 'move_from']);

/**
 * Enables the required keyspace notifications while preserving the existing notification flags. The change is never
 * reverted, because other clients may start relying on the notifications. Returns false if the server rejects CONFIG,
 * which is typical of managed services.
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

/** Placeholder for a value that was deleted before it could be read. */
const unreadValue = '';

/** Returns whether an event changes only a key's TTL. */
function changesLeaseOnly(event: string): boolean {
  return /^(p?expire|persist)$/.test(event);
}

interface Watched extends LastRead {
  /** The actual Redis key, which may differ from the reported name. */
  readonly key: string;
  readonly leaseEnd: NodeJS.Timeout | undefined;
}

class RedisObserver implements Observation {
  readonly #redis: Redis;
  readonly #prefixes: readonly string[];
  readonly #onState: (seen: ObservedState) => void;
  /** The last observed state of each existing key, by reported name. */
  readonly #known = new Map<string, Watched>();
  #pending = new Map<string, string[]>();
  readonly #queue = serialQueue();
  #closed = false;

  constructor(redis: Redis, prefixes: readonly string[], onState: (seen: ObservedState) => void) {
    this.#redis = redis;
    this.#prefixes = prefixes;
    this.#onState = onState;
  }

  /** Queues a read of the key. Notifications that arrive together are handled in one round trip. */
  notified(key: string, event: string): void {
    const events = this.#pending.get(key);
    if (events) events.push(event);
    else this.#pending.set(key, [event]);
    if (this.#pending.size === 1 && !events)
      queueMicrotask(() => this.#serially(() => this.#readPending()).catch(() => {}));
  }

  refresh(): Promise<void> {
    return this.#readKeys(() => true);
  }

  /** Reads all watched keys and reports only those that have changed. */
  lookForChanges(): Promise<void> {
    return this.#readKeys((key, truth) => this.#hasChanged(key, truth));
  }

  #hasChanged(key: string, truth: KeyState): boolean {
    return isChange(this.#known.get(this.#nameOf(key)), truth);
  }

  /** Reads the known streams and reports any new consumer activity. */
  readStreams(): Promise<void> {
    return this.#serially(async () => {
      const keys: string[] = [];
      for (const { key, truth } of [...this.#known.values()].filter(({ truth }) => truth.entries)) {
        // A full read takes three round trips, so check the summary first. The full read also handles any error.
        const stream = await readStream(this.#redis, key).catch(() => null);
        if (stream?.summary !== truth.value) keys.push(key);
      }
      if (keys.length === 0) return;
      await this.#read(keys, 'pending', (key, truth) => this.#hasChanged(key, truth));
    });
  }

  #readKeys(shouldReport: (key: string, truth: KeyState) => boolean): Promise<void> {
    return this.#serially(async () => {
      const found = await Promise.all(patternsOf(this.#prefixes).map((pattern) => scanKeys(this.#redis, pattern)));
      const known = [...this.#known.values()].map(({ key }) => key);
      await this.#read([...new Set([...found.flat(), ...known])].sort(), 'seen', shouldReport);
    });
  }

  async #read(
    keys: readonly string[],
    cause: string,
    shouldReport: (key: string, truth: KeyState) => boolean,
  ): Promise<void> {
    const began = performance.now();
    const states = await readKeys(this.#redis, keys);
    keys.forEach((key, i) => {
      const truth = sinceRead(states[i] as KeyState, began);
      if (shouldReport(key, truth)) this.#report(key, truth, cause);
    });
  }

  close(): Promise<void> {
    this.#closed = true;
    for (const known of this.#known.values()) clearTimeout(known.leaseEnd);
    this.#known.clear();
    this.#redis.disconnect();
    return Promise.resolve();
  }

  /** Runs reads one at a time, so that reports follow the order of events on the server. */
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
    // Skip keys whose last event is a removal, since there is nothing left to read.
    const writes = batch.filter(([, events]) => !removals.has(events.at(-1) ?? '')).map(([key]) => key);
    const found = await readKeys(this.#redis, writes);
    const states = new Map(writes.map((key, i) => [key, found[i]]));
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
      const truth = states.get(key);
      if (truth && truth.value !== null) this.#report(key, sinceRead(truth, began), causeOf(events));
      // The key is already gone and its removal notification is in flight, but the write must still be reported.
      else if (unread !== undefined) this.#report(key, { value: unreadValue, left: null }, unread);
    }
  }

  /**
   * Returns the name to report for a key, without any prefix that a library has added (as in 'mutex:lock:order-42').
   */
  #nameOf(key: string): string {
    if (this.#prefixes.some((prefix) => key.startsWith(prefix))) return key;
    return this.#prefixes.find((name) => key.endsWith(name)) ?? key;
  }

  #report(key: string, truth: KeyState, cause: string): void {
    const name = this.#nameOf(key);
    const before = this.#known.get(name);
    // A key that ends with the lock's name is not necessarily the lock. For example, it could be a counter. Ignore such
    // a key if a different key is already known to be the lock. If no lock is known, ignore the key unless it has a
    // TTL.
    const isOther = key !== name && (before ? before.key !== key : truth.left === null);
    if (this.#closed || isOther) return;
    clearTimeout(before?.leaseEnd);
    const leaseEnd = truth.left === null ? undefined : this.#atEnd(key, truth.left / 1e6);
    if (truth.value === null) this.#known.delete(name);
    else this.#known.set(name, { key, truth, at: performance.now(), leaseEnd });
    const { value, left, entries } = truth;
    for (const seen of entryChanges(name, before?.truth.entries, entries, cause)) this.#onState(seen);
    this.#onState({ key: name, value, left, cause });
  }

  /**
   * Accesses a key just after its TTL elapses, to get a prompt expiration notification. Redis deletes an expired key
   * and sends the notification only on the next access, or up to 100 ms later in the background. The extra access has
   * no effect on other clients.
   */
  #atEnd(key: string, ms: number): NodeJS.Timeout {
    return setTimeout(() => {
      this.#redis.exists(key).catch(() => {});
    }, ms + 1);
  }
}

/** Returns glob patterns for the keys that start or end with one of the prefixes. */
function patternsOf(prefixes: readonly string[]): string[] {
  return prefixes.flatMap((prefix) => [`${escapeGlob(prefix)}*`, `*?${escapeGlob(prefix)}`]);
}

/** Returns the event that caused a change. SET with a TTL emits 'set' and then 'expire', which count as one change. */
function causeOf(events: readonly string[]): string {
  const last = events.at(-1) ?? '';
  const before = events.at(-2);
  return last === 'expire' && before !== undefined && !removals.has(before) ? before : last;
}

/**
 * Observes Redis keys by prefix. The observer also matches expiring keys by suffix. For example, with the prefix
 * 'lock:a', the key 'mutex:lock:a' is reported as 'lock:a'.
 *
 * `cause` is normally the Redis event name, such as 'set', 'del', 'expired', 'expire' or 'hset'. Reports from `refresh`
 * have the cause 'seen'. If the server rejects CONFIG, the observer polls every 25 ms and `cause` is always 'seen'.
 *
 * Strings are reported unchanged, and hashes are reported as JSON. A stream is reported as a JSON summary of its
 * length, last ID and consumer groups. Each stream entry also gets its own key, such as 'messages/1690-0'. Redis sends
 * no notifications for deliveries or acknowledgments, so streams are also polled every 100 ms. Changes found by those
 * polls have the cause 'pending'.
 *
 * If a value is deleted before it can be read, it is reported as an empty string with no owner. If a key is written
 * several times between reads, only the last value is reported. Removals are always reported.
 */
export const observeRedis: Observe = reconnecting(async (endpoint, prefixes, onState, onBroken) => {
  const redis = await connectRedis(endpoint, true);
  const observer = new RedisObserver(redis, prefixes, onState);
  const replication = prefixes.includes(replicationKey) ? observeReplication(redis, onState) : undefined;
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
      await observer.refresh();
      void repeatUntilAborted(closing.signal, streamPollIntervalMs, () => observer.readStreams());
    } else {
      await observer.refresh();
      void repeatUntilAborted(closing.signal, pollIntervalMs, () => observer.lookForChanges());
    }
    return {
      refresh: async () => {
        // Send a PING to check the subscriber connection. By the time the reply arrives, all earlier notifications have
        // been received.
        await subscriber?.ping().catch(ignoreRefusal);
        await observer.refresh();
        await replication?.refresh();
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
