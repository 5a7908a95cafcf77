/** Empties, inspects and ages an application's queues, and drops what a restart drops. A reset keeps all declarations. */
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { Channel, ChannelModel, GetMessage } from 'amqplib';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { until } from '../../common/platform/timeouts.ts';
import { HumanError } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Endpoint } from '../core/admin.ts';
import type { AppData } from '../core/app-data.ts';
import { connectRabbitMq } from './connection.ts';
import { isTemporary, type Queue } from './queues.ts';
import { type AmqpRelay, ConnectedQueues } from './relay.ts';
import { argumentsOf } from './routing.ts';

/** All times are in milliseconds. */
const timing = {
  /** The broker notices a closed connection, and requeues its messages, within this time. */
  requeue: 2000,
  /** A quorum queue or a stream starts to write a message to disk within this time, and delivers it afterward. */
  quorum: 25,
  reset: 10_000,
} as const;
/** Our own quorum queue, which stays empty. */
const barrier = 'distributed-lab.barrier';

/** For each queue that has lost messages in a restart, whether the queue or only the message was not durable. */
export type Losses = Map<string, 'queue' | 'message'>;

export class RabbitMqData implements AppData {
  readonly queues = new ConnectedQueues();
  readonly #endpoint: Endpoint;
  readonly #enqueue = serialQueue();
  #client: Promise<ChannelModel> | undefined;
  #channel: Channel | undefined;
  #known = { changes: 0, backlog: new Map<string, number>() };
  #resetAt = 0;
  /** The queues that a restart has deleted. It is undefined if nothing has to be declared again. */
  #deleted: Queue[] | undefined;

  constructor(endpoint: Endpoint) {
    this.#endpoint = endpoint;
  }

  /** Every run starts without messages. */
  save(): Promise<void> {
    return this.restore();
  }

  async saveScenario(): Promise<boolean> {
    return (await this.backlog()).size === 0 && this.queues.channels.every(({ unsettled }) => unsettled.size === 0);
  }

  async restore(): Promise<void> {
    const { queues } = this;
    const isEmptied = async (): Promise<boolean> => {
      await this.#each((channel, name) => channel.purgeQueue(name));
      for (const [queue, { owner, declaration, wasConsumed }] of queues.byName) {
        const channel = queues.channels.find(({ relay }) => relay === owner);
        // Purging a queue that has deleted itself would close the program's channel.
        if (!declaration.autoDelete || !wasConsumed) channel?.send('queue.purge', { queue, noWait: true });
      }
      await Promise.all(queues.channels.map((channel) => channel.discard()));
      return (await this.#count()).size === 0;
    };
    await this.redeclare();
    if (queues.changes === this.#resetAt) return;
    queues.isResetting = true;
    const isEmpty = await until(isEmptied, { pause: 1, limit: timing.reset }).finally(() => {
      queues.isResetting = false;
    });
    if (!isEmpty) throw new Error('the service keeps publishing messages');
    this.#resetAt = queues.changes;
  }

  /** Has the effect of a restart, which would take seconds: closes connections, and drops whatever is not durable. */
  restart(relays: readonly AmqpRelay[]): Promise<Losses> {
    const done = this.#restart(relays).finally(() => {
      this.queues.downtime = undefined;
    });
    this.queues.downtime = done.catch(() => {});
    return done;
  }

  /** Declares again what a restart has deleted. A program may already have done so, perhaps with other options. */
  async redeclare(): Promise<void> {
    const deleted = this.#deleted;
    this.#deleted = undefined;
    if (!deleted) return;
    for (const { declaration } of deleted) {
      const options = { ...declaration, arguments: argumentsOf(declaration) };
      await this.#send((channel) => channel.assertQueue(declaration.queue, options), 406);
      this.queues.declared(declaration);
    }
    for (const declare of this.queues.routing.declarations(this.#shared.map(([name]) => name)))
      await this.#send(declare, 404, 406);
  }

  /** Waits for the deliveries that are on their way, and returns the number of messages in each queue that has any. */
  async backlog(): Promise<ReadonlyMap<string, number>> {
    const { changes, byName, rereadStream: stream } = this.queues;
    if (stream)
      throw new HumanError(
        'app-reset-failed',
        text(
          `The stream ${stream} cannot be emptied between runs, so its consumer would read the messages of earlier runs.`,
          `流 ${stream} 无法在两次运行之间清空，它的消费者会读到之前运行留下的消息。`,
        ),
        text(
          'For the test, use a quorum queue, or consume without x-stream-offset.',
          '测试时请改用仲裁队列，或在消费时不指定 x-stream-offset。',
        ),
      );
    if (changes === this.#known.changes) return this.#known.backlog;
    if ([...byName.values()].some(({ type }) => type !== 'classic')) await delay(timing.quorum);
    // The first round lets a message that one queue has dead-lettered reach the next.
    await this.#countWritten();
    this.#known = { changes, backlog: await this.#countWritten() };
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

  async #restart(relays: readonly AmqpRelay[]): Promise<Losses> {
    const { queues } = this;
    const losses: Losses = new Map();
    for (const { queue } of queues.channels.flatMap(({ unsettled }) => [...unsettled])) {
      const known = queues.byName.get(queue);
      if (known && isTemporary(known)) losses.set(queue, 'queue');
    }
    await Promise.all(relays.map(({ handler }) => once(handler.server.destroy(), 'close')));
    const counts = await this.#count();
    this.#deleted ??= [];
    await this.#each(async (channel, name, queue) => {
      if (queue.type !== 'classic' || queues.consumersOf(name).length > 0) return;
      if (!queue.declaration.durable) {
        // The reply counts no messages if the queue's process exits before it answers.
        await channel.deleteQueue(name);
        if (counts.has(name)) losses.set(name, 'queue');
        if (!isTemporary(queue)) this.#deleted?.push(queue);
        return void queues.byName.delete(name);
      }
      for (let left = counts.get(name) ?? 0; left > 0; left--) {
        const message: GetMessage | false = await channel.get(name);
        if (!message || message.properties.deliveryMode === 2) continue;
        channel.ack(message);
        losses.set(name, 'message');
      }
      await channel.recover();
    });
    for (const [name, { durable }] of queues.routing.exchanges)
      if (!durable && !queues.celery.owns(name)) await this.#send((channel) => channel.deleteExchange(name), 403);
    queues.changes++;
    return losses;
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

  /** All quorum queues share one log, so a command for ours is answered after their earlier writes. */
  async #countWritten(): Promise<Map<string, number>> {
    if ([...this.queues.byName.values()].some(({ type }) => type === 'quorum'))
      await this.#send(async (channel) => {
        await channel.assertQueue(barrier, { arguments: { 'x-queue-type': 'quorum' } });
        await channel.purgeQueue(barrier);
      });
    return this.#count();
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

  /** The queues that our own connection may use. A stream can be neither emptied nor counted. */
  get #shared(): [string, Queue][] {
    const { byName, celery } = this.queues;
    return [...byName].filter(([name, { owner, type }]) => !owner && type !== 'stream' && !celery.owns(name));
  }

  /** Visits the shared queues, and forgets those that no longer exist. */
  async #each(visit: (channel: Channel, name: string, queue: Queue) => Promise<unknown>): Promise<void> {
    for (const [name, queue] of this.#shared)
      if (!(await this.#send((channel) => visit(channel, name, queue), 404))) this.queues.byName.delete(name);
  }

  /** Returns false if the broker answers with one of the expected error codes. */
  #send(commands: (channel: Channel) => Promise<unknown>, ...expected: number[]): Promise<boolean> {
    return this.#enqueue(async () => {
      this.#client ??= connectRabbitMq(this.#endpoint).then((client) =>
        client.once('close', () => {
          [this.#client, this.#channel] = [undefined, undefined];
        }),
      );
      this.#channel ??= (await (await this.#client).createChannel()).on('error', () => {});
      try {
        await commands(this.#channel);
        return true;
      } catch (error) {
        this.#channel = undefined;
        if (!expected.includes(Object(error).code)) throw error;
        return false;
      }
    });
  }
}
