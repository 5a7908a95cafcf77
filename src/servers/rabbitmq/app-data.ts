/** Empties, inspects and ages an application's queues. Exchanges, queues, bindings and consumers are kept. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Channel, ChannelModel, GetMessage } from 'amqplib';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { until } from '../../common/platform/timeouts.ts';
import type { Endpoint } from '../core/admin.ts';
import type { AppData } from '../core/app-data.ts';
import { connectRabbitMq } from './connection.ts';
import type { Queue } from './queues.ts';
import { ConnectedQueues } from './relay.ts';

/** All times are in milliseconds. */
const timing = {
  /** The broker notices a closed connection, and requeues its messages, within this time. */
  requeue: 2000,
  /** A quorum queue delivers a message only after it has written it to disk. */
  quorum: 25,
  reset: 10_000,
} as const;

export class RabbitMqData implements AppData {
  readonly queues = new ConnectedQueues();
  readonly #endpoint: Endpoint;
  readonly #enqueue = serialQueue();
  #client: Promise<ChannelModel> | undefined;
  #channel: Channel | undefined;
  #known = { changes: 0, backlog: new Map<string, number>() };
  #resetAt = 0;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** Every run starts without messages. */
  save(): Promise<void> {
    return this.restore();
  }

  async restore(): Promise<void> {
    const { queues } = this;
    const isEmptied = async (): Promise<boolean> => {
      await this.#each((channel, name) => channel.purgeQueue(name));
      for (const [queue, { owner, autoDelete, wasConsumed }] of queues.byName) {
        const channel = queues.channels.find(({ relay }) => relay === owner);
        // Purging a queue that has deleted itself would close the program's channel.
        if (!autoDelete || !wasConsumed) channel?.send('queue.purge', { queue, noWait: true });
      }
      await Promise.all(queues.channels.map((channel) => channel.discard()));
      return (await this.#count()).size === 0;
    };
    if (queues.changes === this.#resetAt) return;
    queues.isResetting = true;
    const isEmpty = await until(isEmptied, { pause: 1, limit: timing.reset }).finally(() => {
      queues.isResetting = false;
    });
    if (!isEmpty) throw new Error('the service keeps publishing messages');
    this.#resetAt = queues.changes;
  }

  /** Waits for the deliveries that are on their way, and returns the number of messages in each queue that has any. */
  async backlog(): Promise<ReadonlyMap<string, number>> {
    const { changes, byName } = this.queues;
    if (changes === this.#known.changes) return this.#known.backlog;
    if ([...byName.values()].some(({ isQuorum }) => isQuorum)) await delay(timing.quorum);
    // The first round lets a message that one queue has dead-lettered reach the next.
    await this.#count();
    this.#known = { changes, backlog: await this.#count() };
    return this.#known.backlog;
  }

  /** Returns the TTL of the first message in each queue where messages wait to be dead-lettered, in milliseconds. */
  delays(): Promise<Map<string, number>> {
    return this.#expire(-1);
  }

  /** AMQP cannot make a message expire, so it is rejected instead. Only the reason in its `x-death` header differs. */
  async age(ms: number): Promise<void> {
    await this.#expire(ms);
  }

  async close(): Promise<void> {
    await Promise.allSettled([this.#client?.then((client) => client.close())]);
  }

  /** Returns the TTL of each message that was not due. Messages expire only at the head of a queue. */
  async #expire(ms: number): Promise<Map<string, number>> {
    const [backlog, remaining] = [await this.backlog(), new Map<string, number>()];
    await this.#each(async (channel, name, { hasDeadLetters, ttl }) => {
      const count = hasDeadLetters && this.queues.consumersOf(name).length === 0 ? (backlog.get(name) ?? 0) : 0;
      for (let left = count; left > 0; left--) {
        const message: GetMessage | false = await channel.get(name);
        if (!message) return;
        const due = Math.min(ttl, Number(message.properties.expiration ?? ttl));
        channel.reject(message, due > ms);
        if (due <= ms) this.queues.changes++;
        else return void (Number.isFinite(due) && remaining.set(name, due));
      }
    });
    return remaining;
  }

  async #count(): Promise<Map<string, number>> {
    const counts = new Map<string, number>();
    await this.#each(async (channel, name) => {
      const isCurrent = async (): Promise<boolean> => {
        const { messageCount, consumerCount } = await channel.checkQueue(name);
        if (messageCount > 0) counts.set(name, messageCount);
        else counts.delete(name);
        return consumerCount <= this.queues.consumersOf(name).length;
      };
      await until(isCurrent, { pause: 1, limit: timing.requeue });
    });
    await Promise.all(this.queues.channels.map((channel) => channel.flush()));
    return counts;
  }

  /** Visits the queues that are not exclusive, and forgets those that no longer exist. */
  #each(visit: (channel: Channel, name: string, queue: Queue) => Promise<unknown>): Promise<void> {
    return this.#enqueue(async () => {
      for (const [name, queue] of [...this.queues.byName].filter(([, { owner }]) => !owner)) {
        this.#client ??= connectRabbitMq(this.#endpoint);
        this.#channel ??= (await (await this.#client).createChannel()).on('error', () => {});
        await visit(this.#channel, name, queue).catch((error: { code?: unknown }) => {
          this.#channel = undefined;
          if (error.code !== 404) throw error;
          this.queues.byName.delete(name);
        });
      }
    });
  }
}
