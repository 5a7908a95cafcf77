/**
 * A Redis Streams consumer that preserves message order per key. It processes different keys in parallel, and takes
 * over the pending messages of crashed consumers in its group. Messages are passed to a `take` callback, which must
 * tolerate duplicates. `message-inbox.ts` provides such a callback.
 *
 * Source: consumer groups, https://redis.io/docs/latest/develop/data-types/streams/
 *
 * Guarantees: a message is acknowledged only after `take` has reported it as done, and concurrent calls to `take` never
 * share a key. A blocked key cannot fill the consumer's buffer. If the buffer is full and a key has been blocked for
 * one second, that key's backlog is left pending in Redis and reread later.
 *
 * Requirements: Redis must be version 6.2 or later, and must keep each message until it is acknowledged. If the
 * response to a read is lost, its messages are redelivered after `idle` milliseconds.
 *
 * Limits: another consumer may receive a key's next message, or take over a message that has been in progress for
 * longer than `idle`. `take` must detect both cases. A slow call to `take` delays all keys in that call. Reading pauses
 * if the number of blocked keys reaches the `maxBuffered` option, for example during a database outage.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/**
 * The Redis commands that a consumer needs. An ioredis client implements this interface. Give each consumer a dedicated
 * connection, because its blocking reads would delay other commands.
 */
export interface ConsumerStreams {
  xgroup(create: 'CREATE', stream: string, group: string, from: string, make: 'MKSTREAM'): Promise<unknown>;
  xreadgroup(
    token: 'GROUP',
    group: string,
    name: string,
    countToken: 'COUNT',
    count: number,
    wait: 'BLOCK',
    ms: number,
    streams: 'STREAMS',
    stream: string,
    from: string,
  ): Promise<unknown>;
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
  xautoclaim(
    stream: string,
    group: string,
    name: string,
    idle: number,
    from: string,
    countToken: 'COUNT',
    count: number,
  ): Promise<unknown>;
  xack(stream: string, group: string, ...ids: string[]): Promise<number>;
}

/** A message with an ordering key and a sequence number. */
export interface Message {
  readonly key: string;
  /** The message's sequence number within its key, starting at 1. */
  readonly number: number;
  readonly payload: string;
}

/**
 * The retry status of a delivered message.
 * - 'never': the message has not been attempted.
 * - 'perhaps': the message may have been attempted by another consumer or before a restart. The result is unknown.
 * - 'here': this consumer tried to process the message and failed.
 */
export type Tried = 'never' | 'perhaps' | 'here';

/** A delivered message and its retry status. */
export interface Delivery {
  readonly message: Message;
  readonly tried: Tried;
}

/**
 * A handler that processes a batch of messages in order for each key. If the handler throws, the whole batch fails.
 * @returns one result per message: 'done' to acknowledge it, 'failed' to retry it, or 'early' if an earlier message
 * with the same key is not done yet.
 */
export type Take = (deliveries: readonly Delivery[]) => Promise<readonly ('done' | 'failed' | 'early')[]>;

/** Options for {@link StreamConsumer}. */
export interface ConsumerOptions {
  readonly stream: string;
  readonly group: string;
  /** The consumer's name, which must be unique among the group's running consumers. */
  readonly name: string;
  /** Initial retry delay in milliseconds (default: 100). It doubles after each failure, up to ten times this value. */
  readonly retry?: number;
  /** Time in milliseconds before another consumer's unacknowledged message is taken over (default: 30,000). */
  readonly idle?: number;
  /** Maximum number of concurrent calls to `take` (default: 8). Messages with the same key are batched together. */
  readonly parallel?: number;
  /** Maximum number of buffered messages before reading pauses (default: 100). A key stuck in `take` counts as one. */
  readonly maxBuffered?: number;
  /**
   * A callback that receives errors from Redis and from `take`. An error that `turn` throws to its caller is not also
   * passed to this callback. The consumer continues after an error.
   */
  readonly failed?: (error: unknown) => void;
}

/** Grace period for work in progress after an abort, in milliseconds. */
const gracePeriod = 1000;
/** Polling interval in milliseconds while calls to `take` are running. */
const pollInterval = 50;
/** A key is considered blocked after this many milliseconds without progress. Its backlog can then be evicted. */
const blockedAfter = 1000;

/** A buffered message. */
interface Entry {
  /** The stream entry ID. */
  readonly id: string;
  readonly message: Message;
  tried: Tried;
}

/** The buffered messages of one key, sorted by sequence number. */
interface Lane {
  readonly key: string;
  entries: Entry[];
  /** Time of the next attempt, in milliseconds on the `performance.now()` clock. */
  due: number;
  /** The number of unsuccessful attempts for the lane's first message. */
  failedAttempts: number;
  /** The entries that the `take` callback is currently processing. */
  active: readonly Entry[];
  /** Time when the lane was created or last completed a message, in milliseconds on the `performance.now()` clock. */
  progressed: number;
  /** Whether entries were dropped from memory. They are still pending in Redis. */
  evicted: boolean;
}

/** A consumer group member that processes each key's messages in order, and different keys in parallel. */
export class StreamConsumer {
  readonly #streams: ConsumerStreams;
  readonly #take: Take;
  readonly #options: Required<ConsumerOptions>;
  readonly #lanes = new Map<string, Lane>();
  readonly #buffered = new Set<string>();
  /** The stream ID for the next read. It becomes '>' (new messages) once this consumer's pending messages are read. */
  #from = '0-0';
  /** Whether the next read must start again at this consumer's first pending message. */
  #rewind = false;
  readonly #running = new Set<Promise<void>>();
  /** IDs of completed messages that are not acknowledged yet. */
  readonly #done: string[] = [];
  #claimFrom = '0-0';
  #claimDue = 0;

  constructor(streams: ConsumerStreams, take: Take, options: ConsumerOptions) {
    refuseNodeRedis(streams);
    this.#streams = streams;
    this.#take = take;
    this.#options = {
      retry: 100,
      idle: 30_000,
      parallel: 8,
      maxBuffered: 100,
      failed: () => {},
      ...options,
    };
  }

  /**
   * Processes messages until the signal aborts. Errors are passed to the `failed` callback. After an abort, each
   * pending command or `take` call has one second to finish. Unfinished messages stay pending in Redis.
   */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await untilAfter(signal, gracePeriod, this.open());
        while (!signal.aborted) {
          await this.#startWork(1000, signal, this.#options.failed);
          // Slow calls to `take` continue in the background while the next iteration processes other keys.
          await waitAtMost(pollInterval, this.#running);
          await this.#acknowledge(signal);
        }
      } catch (error) {
        if (signal.aborted) break;
        report(this.#options.failed, error);
        await pause(100 + Math.random() * 100, undefined, { signal }).catch(() => {});
      }
    }
    await waitAtMost(gracePeriod, this.#running);
    await this.#acknowledge(signal).catch(() => {});
  }

  /** Creates the consumer group if it does not exist, and rewinds to this consumer's first pending message. */
  async open(): Promise<void> {
    const { stream, group } = this.#options;
    this.#from = '0-0';
    await this.#streams.xgroup('CREATE', stream, group, '0', 'MKSTREAM').catch((error: Error) => {
      if (!error.message.startsWith('BUSYGROUP')) throw error;
    });
  }

  /**
   * Runs one processing cycle. The consumer waits up to `wait` milliseconds for new messages, processes the messages
   * that are ready, and acknowledges each completed message.
   * @param signal cancels the cycle. Pending Redis commands and `take` calls have one second to finish.
   * @returns the number of messages acknowledged.
   * @throws a Redis error or the signal's reason.
   * @throws the first error from `take`, after the other messages have been acknowledged.
   */
  async turn(wait: number, signal?: AbortSignal): Promise<number> {
    const errors: unknown[] = [];
    try {
      await this.#startWork(wait, signal, (error) => errors.push(error));
      await untilAfter(signal, gracePeriod, Promise.all(this.#running));
      const count = await this.#acknowledge(signal);
      if (errors.length > 0) throw errors.shift();
      return count;
    } finally {
      for (const error of errors) report(this.#options.failed, error);
    }
  }

  /** Reads messages and starts calls to `take` for the keys that are ready, up to the concurrency limit. */
  async #startWork(wait: number, signal: AbortSignal | undefined, failed: (error: unknown) => void): Promise<void> {
    const { stream, group, parallel } = this.#options;
    const gone = performance.now() >= this.#claimDue ? await untilAfter(signal, gracePeriod, this.#claim()) : [];
    const ms = Math.max(0, Math.ceil(Math.min(wait, this.#nextDue() - performance.now())));
    const room = this.#room();
    // A read assigns messages to this consumer, so wait for the response even if the signal has aborted.
    if (room > 0) gone.push(...(await untilAfter(signal, ms + gracePeriod, this.#read(ms, room))));
    else if (this.#running.size === 0) await pause(ms, undefined, { signal }).catch(() => {});
    if (gone.length > 0) await untilAfter(signal, gracePeriod, this.#streams.xack(stream, group, ...gone));

    const now = performance.now();
    if (this.#room() <= 0 && this.#running.size < parallel) this.#evictBacklogs(now);
    const due = [...this.#lanes.values()].filter((lane) => lane.active.length === 0 && lane.due <= now);
    const calls = Math.min(parallel - this.#running.size, due.length);
    for (let call = 0; call < calls; call += 1) {
      const lanes = due.filter((_, i) => i % calls === call);
      const task = this.#processLanes(lanes, failed).finally(() => this.#running.delete(task));
      this.#running.add(task);
    }
  }

  /** Returns the number of free slots in the buffer. A key that is blocked in `take` uses only one slot. */
  #room(): number {
    const blockedSince = performance.now() - blockedAfter;
    let room = this.#options.maxBuffered - this.#buffered.size;
    if (this.#running.size >= this.#options.parallel) return room;
    for (const { active, progressed } of this.#lanes.values()) {
      if (active.length > 0 && progressed <= blockedSince) room += active.length - 1;
    }
    return room;
  }

  /** Returns the time of the next scheduled task, such as a retry or a check for abandoned messages. */
  #nextDue(): number {
    if (this.#done.length > 0 || this.#running.size > 0) return 0;
    let next = this.#claimDue;
    for (const { due } of this.#lanes.values()) next = Math.min(next, due);
    return next;
  }

  /** Acknowledges the completed messages and returns their count. */
  async #acknowledge(signal: AbortSignal | undefined): Promise<number> {
    const { stream, group } = this.#options;
    const count = this.#done.length;
    if (count > 0) await untilAfter(signal, gracePeriod, this.#streams.xack(stream, group, ...this.#done));
    for (const id of this.#done.splice(0, count)) this.#buffered.delete(id);
    return count;
  }

  /** Evicts the backlog of each blocked key. The key's first message and any messages in progress stay buffered. */
  #evictBacklogs(now: number): void {
    for (const lane of this.#lanes.values()) {
      const attempted = lane.failedAttempts > 0 || lane.active.length > 0;
      if (!attempted || now - lane.progressed < blockedAfter) continue;
      const backlog = lane.entries.slice(1).filter((entry) => !lane.active.includes(entry));
      for (const { id } of backlog) this.#buffered.delete(id);
      lane.entries = lane.entries.filter(({ id }) => this.#buffered.has(id));
      lane.evicted ||= backlog.length > 0;
    }
  }

  /**
   * Claims messages that have been pending for too long, because their consumer may have crashed. Messages that are
   * already buffered here are skipped.
   */
  async #claim(): Promise<string[]> {
    const { stream, group, name, idle, maxBuffered } = this.#options;
    const answer = await this.#streams.xautoclaim(stream, group, name, idle, this.#claimFrom, 'COUNT', maxBuffered);
    const [next, claimed] = answer as [string, (RawEntry | null)[]];
    // Redis 6.2 returns null for a pending entry that has been deleted.
    const entries = claimed.filter((entry) => entry !== null);
    this.#claimFrom = next;
    if (next === '0-0') this.#claimDue = performance.now() + idle / 2;
    return this.#receive(entries, 'perhaps');
  }

  async #read(ms: number, count: number): Promise<string[]> {
    const { stream, group, name } = this.#options;
    if (this.#rewind) this.#from = '0-0';
    this.#rewind = false;
    const from = this.#from;
    const reader = ['GROUP', group, name, 'COUNT', count] as const;
    const wanted = ['STREAMS', stream, from] as const;
    // Omit BLOCK for a zero wait, because BLOCK 0 waits forever.
    const answer = await (ms > 0
      ? this.#streams.xreadgroup(...reader, 'BLOCK', ms, ...wanted)
      : this.#streams.xreadgroup(...reader, ...wanted));
    const entries = (answer as [string, RawEntry[]][] | null)?.[0]?.[1] ?? [];
    if (from === '>') return this.#receive(entries, 'never');
    this.#from = entries.at(-1)?.[0] ?? '>';
    return entries.length === 0 ? this.#read(ms, count) : this.#receive(entries, 'perhaps');
  }

  /** Buffers entries by key, and returns the IDs of any entries that have been deleted from the stream. */
  #receive(entries: readonly RawEntry[], tried: Tried): string[] {
    for (const [id, fields] of entries) {
      if (fields === null || this.#buffered.has(id)) continue;
      this.#buffered.add(id);
      const message = messageOf(id, fields);
      const { key, number } = message;
      const lane = this.#lanes.get(key) ?? newLane(key);
      this.#lanes.set(key, lane);
      const after = lane.entries.findIndex((entry) => entry.message.number > number);
      lane.entries.splice(after === -1 ? lane.entries.length : after, 0, { id, message, tried });
      if (lane.entries[0]?.id === id) lane.due = 0;
    }
    return entries.flatMap(([id, fields]) => (fields === null ? [id] : []));
  }

  /** Passes the given lanes' messages to `take`, and schedules retries for unfinished messages. Never rejects. */
  async #processLanes(lanes: readonly Lane[], failed: (error: unknown) => void): Promise<void> {
    for (const lane of lanes) lane.active = [...lane.entries];
    const entries = lanes.flatMap((lane) => lane.active);
    let outcomeOf: ReadonlyMap<Entry, string | undefined>;
    try {
      const outcomes = await this.#take(entries);
      outcomeOf = new Map(entries.map((entry, i) => [entry, outcomes[i]]));
    } catch (error) {
      report(failed, error);
      for (const entry of entries) if (entry.tried === 'never') entry.tried = 'perhaps';
      if (lanes.length > 1) {
        // Retry each key separately, so that one bad message does not cause other keys to fail.
        for (const lane of lanes) await this.#processLanes([lane], failed);
        return;
      }
      outcomeOf = new Map(entries.map((entry) => [entry, 'failed']));
    }
    for (const lane of lanes) {
      const left = lane.entries.filter((entry) => outcomeOf.get(entry) !== 'done');
      if (left.length < lane.entries.length) {
        this.#rewind ||= lane.evicted;
        // Drop the later messages to make room for the evicted messages. Both sets are reread after the rewind.
        if (lane.evicted) for (const { id } of left.splice(1)) this.#buffered.delete(id);
        Object.assign(lane, newLane(lane.key));
      }
      lane.entries = left;
      lane.active = [];
      const [first] = left;
      if (!first) this.#lanes.delete(lane.key);
      else if (outcomeOf.has(first)) this.#wait(lane, first, outcomeOf.get(first) === 'failed');
    }
    for (const entry of entries) if (outcomeOf.get(entry) === 'done') this.#done.push(entry.id);
  }

  /**
   * Schedules a retry of a key's first message. The delay is shorter for a message that arrived out of order than for
   * one that failed, because another consumer may already be processing the preceding message.
   */
  #wait(lane: Lane, first: Entry, failed: boolean): void {
    const { retry } = this.#options;
    if (failed) first.tried = 'here';
    lane.due = performance.now() + Math.min((failed ? retry : retry / 10) * 2 ** lane.failedAttempts++, 10 * retry);
  }
}

function newLane(key: string): Lane {
  return { key, entries: [], due: 0, failedAttempts: 0, active: [], progressed: performance.now(), evicted: false };
}

/** A stream entry as Redis returns it. The fields are null for a pending entry that has been deleted. */
type RawEntry = readonly [id: string, fields: readonly string[] | null];

/** Parses a stream entry. If the entry lacks a valid key or sequence number, its ID is used as the key. */
function messageOf(id: string, list: readonly string[]): Message {
  const fields = new Map<string, string>();
  for (let i = 0; i + 1 < list.length; i += 2) fields.set(list[i] ?? '', list[i + 1] ?? '');
  const number = Number(fields.get('number'));
  const key = fields.get('key');
  const numbered = key !== undefined && Number.isSafeInteger(number) && number > 0;
  return { key: numbered ? key : id, number: numbered ? number : 1, payload: fields.get('payload') ?? '' };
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
