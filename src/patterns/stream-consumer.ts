/**
 * A consumer of a Redis stream that keeps the order of each key: messages of one key are taken one after the other, those of
 * different keys side by side, and what a dead consumer of the group has left is taken over. What is done with a message is
 * the business of `take`, which must expect each more than once: `message-inbox.ts` has one that does.
 *
 * Source: consumer groups, https://redis.io/docs/latest/develop/data-types/streams/
 *
 * Guarantees: a message is acknowledged only after `take` has reported it done, and a key is in only one call of `take` at a
 * time. A blocked key cannot fill the consumer: after a second, its backlog is left pending in Redis and read again later.
 *
 * Requirements: Redis 6.2 or later keeps the stream until its messages are acknowledged. If a reply is lost, its messages are
 * delivered again after `idle` ms.
 *
 * Limits: another consumer may hold the next message of a key, or take over one that is in progress for longer than `idle`;
 * `take` must detect both. A slow call of `take` delays all keys in that call. Reading pauses while `most` different keys are
 * blocked, as they are during a database outage.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { inspect } from 'node:util';

/**
 * The commands of Redis that a consumer needs; a connection of ioredis has them. It is the consumer's alone, since everything
 * else on it would wait whenever the consumer waits for messages.
 */
export interface ConsumerStreams {
  xgroup(create: 'CREATE', stream: string, group: string, from: string, make: 'MKSTREAM'): Promise<unknown>;
  xreadgroup(
    token: 'GROUP',
    group: string,
    name: string,
    most: 'COUNT',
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
    most: 'COUNT',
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
    most: 'COUNT',
    count: number,
  ): Promise<unknown>;
  xack(stream: string, group: string, ...ids: string[]): Promise<number>;
}

export interface Message {
  readonly key: string;
  /** 1 is the key's first. */
  readonly number: number;
  readonly payload: string;
}

/**
 * Whether a message was tried before: 'perhaps' by a consumer that did not come to tell of it, or by this one before it
 * began anew; 'here', and it failed.
 */
export type Tried = 'never' | 'perhaps' | 'here';

/** A message as it is handed over. */
export interface Delivery {
  readonly message: Message;
  readonly tried: Tried;
}

/**
 * Does what messages ask for, those of a key one after the other. If it throws, the messages count as failed.
 * @returns for each of them 'done': whatever has become of it, it need not come again; 'failed': to be tried again; 'early':
 * one before it is not done yet
 */
export type Take = (deliveries: readonly Delivery[]) => Promise<readonly ('done' | 'failed' | 'early')[]>;

export interface ConsumerOptions {
  readonly stream: string;
  readonly group: string;
  /** The consumer's name in its group, which no other that is alive has. */
  readonly name: string;
  /** Pause after the first try that failed, ms (default: 100); it doubles with each, up to ten times as much. */
  readonly retry?: number;
  /** A message that a consumer has had for so long without an end is taken from it, ms (default: 30,000). */
  readonly idle?: number;
  /** How many are taking messages at a time (default: 8). All messages of a key go to one of them. */
  readonly parallel?: number;
  /** Reading pauses while this many messages are in memory, not counting stuck calls of `take` (default: 100). */
  readonly most?: number;
  /** Receives the errors of Redis and of `take`, except the one that `turn` throws. The consumer continues afterwards. */
  readonly failed?: (error: unknown) => void;
}

/** So long an answer may be late once the consumer is to end, ms. */
const patience = 1000;
/** How often the consumer checks on running calls of `take`, ms. */
const pollInterval = 50;
/** A key that makes no progress for this long must make room for others, ms. */
const blockedAfter = 1000;

/** A message in hand. */
interface Entry {
  /** Of the stream. */
  readonly id: string;
  readonly message: Message;
  tried: Tried;
}

/** What is in hand of one key, by number. */
interface Lane {
  readonly key: string;
  entries: Entry[];
  /** When its first is tried next, on the clock of `performance.now()`, ms. */
  due: number;
  /** Tries of its first that came to nothing. */
  vain: number;
  /** The entries that `take` is working on. */
  active: readonly Entry[];
  /** When the lane was created or last completed a message, on the clock of `performance.now()`, ms. */
  progressed: number;
  /** Whether entries were dropped from memory. They are still pending in Redis. */
  evicted: boolean;
}

export class StreamConsumer {
  readonly #streams: ConsumerStreams;
  readonly #take: Take;
  readonly #options: Required<ConsumerOptions>;
  readonly #lanes = new Map<string, Lane>();
  readonly #inHand = new Set<string>();
  /** Where in the stream it reads next: first what this name was given before and did not acknowledge, then '>', what is new. */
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
    this.#options = { retry: 100, idle: 30_000, parallel: 8, most: 100, failed: () => {}, ...options };
  }

  /**
   * Processes messages until the signal aborts, and reports errors to `failed`. After the abort, each pending command and call
   * of `take` gets one more second. Messages that are unfinished by then stay pending in Redis.
   */
  async run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await untilAfter(signal, patience, this.open());
        while (!signal.aborted) {
          await this.#startWork(1000, signal, this.#options.failed);
          // Slow calls keep running while the next round serves other keys.
          await waitAtMost(pollInterval, this.#running);
          await this.#acknowledge(signal);
        }
      } catch (error) {
        if (signal.aborted) break;
        report(this.#options.failed, error);
        await pause(100 + Math.random() * 100, undefined, { signal }).catch(() => {});
      }
    }
    await waitAtMost(patience, this.#running);
    await this.#acknowledge(signal).catch(() => {});
  }

  /** Makes the group where there is none, and begins with what was given to this name before. */
  async open(): Promise<void> {
    const { stream, group } = this.#options;
    this.#from = '0-0';
    await this.#streams.xgroup('CREATE', stream, group, '0', 'MKSTREAM').catch((error: Error) => {
      if (!error.message.startsWith('BUSYGROUP')) throw error;
    });
  }

  /**
   * Receives what there is, or comes within `wait` ms, takes what is due, and acknowledges what is done.
   * @param signal ends the wait for Redis and for `take` after one more second
   * @returns how many messages it is done with
   * @throws the error of Redis, the signal's reason, or the first error of `take` once the other messages are acknowledged
   */
  async turn(wait: number, signal?: AbortSignal): Promise<number> {
    const errors: unknown[] = [];
    try {
      await this.#startWork(wait, signal, (error) => errors.push(error));
      await untilAfter(signal, patience, Promise.all(this.#running));
      const count = await this.#acknowledge(signal);
      if (errors.length > 0) throw errors.shift();
      return count;
    } finally {
      for (const error of errors) report(this.#options.failed, error);
    }
  }

  /** Reads messages, and distributes the keys that are due over the free calls of `take`. */
  async #startWork(wait: number, signal: AbortSignal | undefined, failed: (error: unknown) => void): Promise<void> {
    const { stream, group, parallel } = this.#options;
    const gone = performance.now() >= this.#claimDue ? await untilAfter(signal, patience, this.#claim()) : [];
    const ms = Math.max(0, Math.ceil(Math.min(wait, this.#nextDue() - performance.now())));
    const room = this.#room();
    // Redis assigns the messages to this consumer, so wait for the reply even after an abort.
    if (room > 0) gone.push(...(await untilAfter(signal, ms + patience, this.#read(ms, room))));
    else if (this.#running.size === 0) await pause(ms, undefined, { signal }).catch(() => {});
    if (gone.length > 0) await untilAfter(signal, patience, this.#streams.xack(stream, group, ...gone));

    const now = performance.now();
    if (this.#room() <= 0 && this.#running.size < parallel) this.#evictBacklogs(now);
    const due = [...this.#lanes.values()].filter((lane) => lane.active.length === 0 && lane.due <= now);
    const calls = Math.min(parallel - this.#running.size, due.length);
    for (let call = 0; call < calls; call += 1) {
      const lanes = due.filter((_, i) => i % calls === call);
      const task = this.#goThrough(lanes, failed).finally(() => this.#running.delete(task));
      this.#running.add(task);
    }
  }

  /** How many more messages fit. A key whose call of `take` is stuck counts as one message. */
  #room(): number {
    const blockedSince = performance.now() - blockedAfter;
    let room = this.#options.most - this.#inHand.size;
    if (this.#running.size >= this.#options.parallel) return room;
    for (const { active, progressed } of this.#lanes.values()) {
      if (active.length > 0 && progressed <= blockedSince) room += active.length - 1;
    }
    return room;
  }

  /** When there is work to do even if no message arrives. */
  #nextDue(): number {
    if (this.#done.length > 0 || this.#running.size > 0) return 0;
    let next = this.#claimDue;
    for (const { due } of this.#lanes.values()) next = Math.min(next, due);
    return next;
  }

  /** @returns how many messages it acknowledged */
  async #acknowledge(signal: AbortSignal | undefined): Promise<number> {
    const { stream, group } = this.#options;
    const count = this.#done.length;
    if (count > 0) await untilAfter(signal, patience, this.#streams.xack(stream, group, ...this.#done));
    for (const id of this.#done.splice(0, count)) this.#inHand.delete(id);
    return count;
  }

  /** Keeps only the first message of each blocked key, and those that `take` is working on. */
  #evictBacklogs(now: number): void {
    for (const lane of this.#lanes.values()) {
      const attempted = lane.vain > 0 || lane.active.length > 0;
      if (!attempted || now - lane.progressed < blockedAfter) continue;
      const backlog = lane.entries.slice(1).filter((entry) => !lane.active.includes(entry));
      for (const { id } of backlog) this.#inHand.delete(id);
      lane.entries = lane.entries.filter(({ id }) => this.#inHand.has(id));
      lane.evicted ||= backlog.length > 0;
    }
  }

  /** What consumers have had for too long, which may be dead. What is in our own hand is among it, and known. */
  async #claim(): Promise<string[]> {
    const { stream, group, name, idle, most } = this.#options;
    const answer = await this.#streams.xautoclaim(stream, group, name, idle, this.#claimFrom, 'COUNT', most);
    const [next, claimed] = answer as [string, (RawEntry | null)[]];
    // Redis 6.2 has null for what is pending and was deleted.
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
    const asked = ['GROUP', group, name, 'COUNT', count] as const;
    const wanted = ['STREAMS', stream, from] as const;
    // To Redis, BLOCK 0 means for ever.
    const answer = await (ms > 0
      ? this.#streams.xreadgroup(...asked, 'BLOCK', ms, ...wanted)
      : this.#streams.xreadgroup(...asked, ...wanted));
    const entries = (answer as [string, RawEntry[]][] | null)?.[0]?.[1] ?? [];
    if (from === '>') return this.#receive(entries, 'never');
    this.#from = entries.at(-1)?.[0] ?? '>';
    return entries.length === 0 ? this.#read(ms, count) : this.#receive(entries, 'perhaps');
  }

  /** Puts entries into the lanes of their keys. @returns ids of those that the stream has lost */
  #receive(entries: readonly RawEntry[], tried: Tried): string[] {
    for (const [id, fields] of entries) {
      if (fields === null || this.#inHand.has(id)) continue;
      this.#inHand.add(id);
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

  /** Passes the messages of some lanes to `take`, and schedules the unfinished ones. It never rejects. */
  async #goThrough(lanes: readonly Lane[], failed: (error: unknown) => void): Promise<void> {
    for (const lane of lanes) lane.active = [...lane.entries];
    const entries = lanes.flatMap((lane) => lane.active);
    let fateOf: ReadonlyMap<Entry, string | undefined>;
    try {
      const fates = await this.#take(entries);
      fateOf = new Map(entries.map((entry, i) => [entry, fates[i]]));
    } catch (error) {
      report(failed, error);
      for (const entry of entries) if (entry.tried === 'never') entry.tried = 'perhaps';
      if (lanes.length > 1) {
        // Retry each key alone, so that one bad message does not fail the others.
        for (const lane of lanes) await this.#goThrough([lane], failed);
        return;
      }
      fateOf = new Map(entries.map((entry) => [entry, 'failed']));
    }
    for (const lane of lanes) {
      const left = lane.entries.filter((entry) => fateOf.get(entry) !== 'done');
      if (left.length < lane.entries.length) {
        this.#rewind ||= lane.evicted;
        // Later messages would only take up the room that the evicted ones need. The rewind reads them again too.
        if (lane.evicted) for (const { id } of left.splice(1)) this.#inHand.delete(id);
        Object.assign(lane, newLane(lane.key));
      }
      lane.entries = left;
      lane.active = [];
      const [first] = left;
      if (!first) this.#lanes.delete(lane.key);
      else if (fateOf.has(first)) this.#wait(lane, first, fateOf.get(first) === 'failed');
    }
    for (const entry of entries) if (fateOf.get(entry) === 'done') this.#done.push(entry.id);
  }

  /** The lane's first is tried again later. What is early waits for one that may be under way elsewhere: it looks sooner. */
  #wait(lane: Lane, first: Entry, failed: boolean): void {
    const { retry } = this.#options;
    if (failed) first.tried = 'here';
    lane.due = performance.now() + Math.min((failed ? retry : retry / 10) * 2 ** lane.vain++, 10 * retry);
  }
}

function newLane(key: string): Lane {
  return { key, entries: [], due: 0, vain: 0, active: [], progressed: performance.now(), evicted: false };
}

/** An entry of a stream as Redis tells it; without fields when it is pending and has been deleted. */
type RawEntry = readonly [id: string, fields: readonly string[] | null];

/** An entry without key and number is the only one of its own key. */
function messageOf(id: string, list: readonly string[]): Message {
  const fields = new Map<string, string>();
  for (let i = 0; i + 1 < list.length; i += 2) fields.set(list[i] ?? '', list[i + 1] ?? '');
  const number = Number(fields.get('number'));
  const key = fields.get('key');
  const numbered = key !== undefined && Number.isSafeInteger(number) && number > 0;
  return { key: numbered ? key : id, number: numbered ? number : 1, payload: fields.get('payload') ?? '' };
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

/** Waits until all tasks have settled, but no longer than `ms`. */
function waitAtMost(ms: number, tasks: Iterable<Promise<unknown>>): Promise<void> {
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    void Promise.allSettled(tasks).then(() => resolve(clearTimeout(timer)));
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
