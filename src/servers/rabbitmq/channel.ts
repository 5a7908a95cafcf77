/** Relays one channel. Its commands reach the broker one at a time, and its deliveries reach the program in order. */
import { randomUUID } from 'node:crypto';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { DecodedReply } from '../instrumentation/wire/decoder.ts';
import { type AmqpCommand, encode, type Fields, type Message, type MethodName } from './commands.ts';
import { directReplies, type Queues } from './queues.ts';

export interface AmqpDelivery {
  readonly channel: RelayedChannel;
  readonly command: AmqpCommand;
  readonly queue: string;
  readonly message: Message;
  /** Whether the broker forgot the message when it sent it. */
  readonly noAck: boolean;
  /** An 'open' delivery awaits its acknowledgment. A 'lost' one was still held or open when its channel closed. */
  state: 'held' | 'open' | 'settled' | 'lost';
}

/** A publish, an acknowledgment, a `basic.get` or the end of a transaction. */
export interface AmqpRequest extends AmqpCommand {
  /** The delivery that an acknowledgment names. */
  readonly delivery?: AmqpDelivery | undefined;
  /** How the broker answers a publish on the command's channel. */
  readonly mode: 'unconfirmed' | 'confirmed' | 'transacted';
}

/** The broker receives the command when `send` is called, and the program gets the reply when the promise resolves. */
type Pass = (send: () => Promise<DecodedReply>) => Promise<void>;

export interface ChannelHandler {
  readonly queues: Queues;
  /** Called in the order of the program's stream. The result is called when the command's turn on its channel comes. */
  request(request: AmqpRequest): Pass;
  /** The program receives the delivery when it is released. */
  deliver(delivery: AmqpDelivery): void;
  /** Whether the program's consumers must not receive messages yet. See {@link RelayedChannel.subscribe}. */
  isStandby(): boolean;
}

/** The connection that a channel belongs to. */
export interface ChannelHost {
  readonly handler: ChannelHandler;
  readonly isConnected: boolean;
  /** If it is set when the broker's side closes, the program notices nothing until it sends a command. */
  failsSilently: boolean;
  toBroker(bytes: Buffer): void;
  toProgram(bytes: Buffer): void;
  /** Returns whether another connection consumes a queue. */
  hasOtherConsumer(queue: string): boolean;
}

interface Consumer extends Fields {
  /** Whether the broker knows the consumer. */
  isActive: boolean;
}

const unobserved: Pass = async (send) => void (await send().catch(() => {}));

const settlements: readonly string[] = ['basic.ack', 'basic.nack', 'basic.reject'];
const replies: Partial<Record<AmqpCommand['name'], readonly MethodName[]>> = {
  'basic.publish': ['basic.ack', 'basic.nack'],
  'basic.get': ['basic.get-ok', 'basic.get-empty'],
  'tx.commit': ['tx.commit-ok'],
  'tx.rollback': ['tx.rollback-ok'],
};

export class RelayedChannel {
  readonly relay: ChannelHost;
  readonly number: number;
  readonly consumers = new Map<string, Consumer>();
  /** The held and open deliveries, oldest first. */
  readonly unsettled = new Set<AmqpDelivery>();
  isOpen = false;
  readonly #enqueue = serialQueue();
  /** The tags that the relay has acknowledged, so that the program must not. */
  readonly #discarded = new Set<bigint>();
  /** The handlers of the outstanding `channel.flow` commands, in order. */
  readonly #flows: ((reply?: AmqpCommand) => void)[] = [];
  #expected: { readonly names: readonly string[]; receive(reply?: AmqpCommand): void } | undefined;
  #mode: AmqpRequest['mode'] = 'unconfirmed';
  #uncommitted: AmqpDelivery[] = [];
  /** The broker's objection to the current command. */
  #objection: AmqpCommand | undefined;

  constructor(relay: ChannelHost, number: number) {
    this.relay = relay;
    this.number = number;
  }

  untilIdle(): Promise<void> {
    return this.#enqueue(() => {});
  }

  /** Resolves when the broker has handled the earlier commands, and its earlier deliveries have arrived. */
  async flush(): Promise<void> {
    if (!this.isOpen) return;
    this.send('channel.flow', { active: true });
    await new Promise((resolve) => this.#flows.push(resolve));
  }

  /** Sends a command that the program does not know about. */
  send(name: MethodName, fields: Partial<Fields> = {}): void {
    if (this.isOpen) this.relay.toBroker(encode(this.number, name, fields));
  }

  /** Registers the consumers that the program started while it was on standby. */
  subscribe(): void {
    for (const consumer of this.consumers.values()) {
      if (consumer.isActive) continue;
      this.send('basic.consume', { ...consumer, noWait: true });
      this.#activate(consumer);
    }
  }

  /** Leaves each shared queue to its other consumers, until {@link subscribe}. The program notices nothing. */
  standBy(): void {
    for (const consumer of this.consumers.values()) {
      if (!consumer.isActive || !this.relay.hasOtherConsumer(consumer.queue)) continue;
      this.send('basic.cancel', { consumerTag: consumer.consumerTag, noWait: true });
      consumer.isActive = false;
    }
  }

  /** Passes a delivery to the program, after any that the broker sent before it. */
  release(last: AmqpDelivery): void {
    for (const delivery of this.unsettled) {
      if (last.state !== 'held') return;
      if (delivery.state !== 'held') continue;
      this.relay.toProgram(delivery.command.bytes);
      delivery.state = 'open';
      if (delivery.noAck) this.#end([delivery], 'settled');
    }
  }

  /** Removes deliveries from the broker, whether or not the program has received them. */
  async discard(deliveries: readonly AmqpDelivery[] = [...this.unsettled]): Promise<void> {
    const known = deliveries.filter(({ noAck }) => !noAck);
    this.#end(deliveries, 'settled');
    for (const { deliveryTag } of known.map(({ command }) => command)) {
      this.#discarded.add(deliveryTag);
      this.send('basic.ack', { deliveryTag });
    }
    if (known.length > 0 && this.#mode === 'transacted')
      await this.#enqueue(() => this.#exchange(encode(this.number, 'tx.commit'), ['tx.commit-ok']));
  }

  /** The broker requeues the unacknowledged messages of a closed channel. */
  closed(): void {
    this.isOpen = false;
    this.#mode = 'unconfirmed';
    this.#uncommitted = [];
    this.#end([...this.unsettled], 'lost');
    this.consumers.clear();
    this.#discarded.clear();
    for (const receive of this.#flows.splice(0)) receive();
    this.#expected?.receive();
  }

  fromProgram(command: AmqpCommand): Promise<void> {
    const { name, deliveryTag } = command;
    if (name === 'confirm.select') this.#mode = 'confirmed';
    if (name === 'tx.select') this.#mode = 'transacted';
    const settles = settlements.includes(name);
    if (settles && this.#discarded.delete(deliveryTag)) return this.untilIdle();
    if (!settles && !replies[name]) return this.#enqueue(() => this.#forward(command));
    const delivery = settles ? this.#named(command).at(-1) : undefined;
    const request = { ...command, delivery, mode: this.#mode };
    const { celery } = this.relay.handler.queues;
    const isCelerys = command.message ? celery.published(command) : celery.owns(delivery?.queue ?? command.queue);
    const pass = isCelerys ? unobserved : this.relay.handler.request(request);
    return this.#enqueue(async () => {
      let reply: AmqpCommand | undefined;
      await pass(async () => {
        this.#objection = undefined;
        reply = await this.#run(request);
        return this.#resultOf(request, reply);
      });
      if (reply && this.isOpen) this.relay.toProgram(reply.bytes);
    });
  }

  fromBroker(command: AmqpCommand): void {
    const { name, consumerTag, bytes } = command;
    const consumer = this.consumers.get(consumerTag);
    if (name === 'channel.flow-ok') this.#flows.shift()?.(command);
    else if (this.#expected?.names.includes(name)) this.#expected.receive(command);
    else if (name === 'basic.deliver') {
      // The program has closed the channel, so the broker will requeue the message.
      if (!consumer) return;
      const delivery = this.#track(command, consumer, 'held');
      const { celery, isResetting } = this.relay.handler.queues;
      if (celery.owns(delivery.queue)) this.release(delivery);
      else if (isResetting) void this.discard([delivery]);
      else this.relay.handler.deliver(delivery);
    } else {
      if (name.startsWith('basic.cancel')) {
        // A delivery must not follow the end of its consumer.
        for (const delivery of this.unsettled) this.release(delivery);
        this.consumers.delete(consumerTag);
      }
      if (name === 'channel.close' || name === 'basic.return') this.#objection = command;
      this.relay.toProgram(bytes);
      if (name === 'channel.open-ok') this.isOpen = true;
      if (name === 'channel.close') this.closed();
    }
  }

  /** Forwards a command that is not an injection point. */
  async #forward(command: AmqpCommand): Promise<void> {
    const { name, queue, noWait, bytes } = command;
    const { relay } = this;
    if (name === 'basic.consume' && relay.handler.isStandby() && queue !== directReplies) {
      const consumerTag = command.consumerTag || `standby-${randomUUID()}`;
      this.consumers.set(consumerTag, { ...command, consumerTag, isActive: false });
      if (!noWait) relay.toProgram(encode(this.number, 'basic.consume-ok', { consumerTag }));
    } else if (name === 'basic.consume' || name === 'queue.declare') {
      // The reply has the name that the broker has chosen.
      const note = (reply: AmqpCommand): void => {
        if (name === 'queue.declare') relay.handler.queues.declared({ ...command, queue: reply.queue }, relay);
        else this.#activate({ ...command, consumerTag: reply.consumerTag, isActive: false });
        if (!noWait) relay.toProgram(reply.bytes);
      };
      if (noWait) note(command);
      await this.#exchange(bytes, noWait ? [] : [`${name}-ok`], note);
    } else {
      relay.toBroker(bytes);
      relay.handler.queues.routing.note(command);
      if (name === 'channel.flow') this.#flows.push((reply) => reply && relay.toProgram(reply.bytes));
      relay.handler.queues.wasEmptied ||= name === 'queue.purge' || name === 'queue.delete';
      if (name === 'queue.delete') relay.handler.queues.byName.delete(queue);
      if (name === 'basic.recover') this.#end([...this.unsettled], 'lost');
      if (name === 'channel.close') this.closed();
    }
  }

  /** Returns the reply that the program is waiting for, if any. */
  async #run({ name, mode, bytes, ...fields }: AmqpRequest): Promise<AmqpCommand | undefined> {
    const isAnswered = name !== 'basic.publish' || mode === 'confirmed';
    const settled = settlements.includes(name) ? this.#named(fields) : [];
    const reply = await this.#exchange(bytes, (isAnswered && replies[name]) || [], (one) => {
      if (one.name === 'basic.get-ok' && !fields.noAck) this.#track(one, fields, 'open');
    });
    if (!reply) await this.flush();
    if (!this.relay.isConnected) throw new Error('Connection is closed.');
    if (reply?.name !== 'basic.get-empty') this.relay.handler.queues.changes++;
    if (mode === 'transacted') this.#uncommitted.push(...settled);
    else this.#end(settled, 'settled');
    if (name === 'tx.commit') this.#end(this.#uncommitted, 'settled');
    if (name.startsWith('tx.')) this.#uncommitted = [];
    return reply;
  }

  /** The values follow Redis, whose transactions also queue their commands. */
  #resultOf({ name, mode }: AmqpRequest, reply: AmqpCommand | undefined): DecodedReply {
    const objection = this.#objection;
    if (objection) return { error: { code: String(objection.code), message: objection.text } };
    if (reply?.name === 'basic.nack') return { error: { code: 'NACK', message: 'The broker refused the message.' } };
    if (name === 'basic.get') return { value: reply?.message?.body.toString() ?? null };
    if (name.startsWith('tx.')) return { value: name === 'tx.commit' ? ['OK'] : 'OK' };
    return { value: mode === 'transacted' ? 'QUEUED' : reply ? 'confirmed' : 'OK' };
  }

  /** @param onReply runs before any later command from the broker is handled */
  #exchange(
    bytes: Buffer,
    names: readonly string[],
    onReply?: (reply: AmqpCommand) => void,
  ): Promise<AmqpCommand | undefined> {
    this.relay.toBroker(bytes);
    if (!this.isOpen || names.length === 0) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const receive = (reply?: AmqpCommand): void => {
        this.#expected = undefined;
        if (reply) onReply?.(reply);
        resolve(reply);
      };
      this.#expected = { names, receive };
    });
  }

  /** Returns the deliveries that an acknowledgment settles. With `multiple`, the tag 0 stands for all. */
  #named({ deliveryTag, multiple }: Fields): AmqpDelivery[] {
    return [...this.unsettled].filter(({ command: { deliveryTag: own } }) =>
      multiple ? own <= deliveryTag || deliveryTag === 0n : own === deliveryTag,
    );
  }

  #activate(consumer: Consumer): void {
    this.consumers.set(consumer.consumerTag, Object.assign(consumer, { isActive: true }));
    this.relay.handler.queues.subscribed(consumer);
  }

  #track(command: AmqpCommand, { queue, noAck }: Fields, state: AmqpDelivery['state']): AmqpDelivery {
    const delivery = { channel: this, command, message: command.message as Message, queue, noAck, state };
    this.unsettled.add(delivery);
    this.relay.handler.queues.changes++;
    return delivery;
  }

  #end(deliveries: readonly AmqpDelivery[], state: 'settled' | 'lost'): void {
    for (const delivery of deliveries) if (this.unsettled.delete(delivery)) delivery.state = state;
    if (deliveries.length > 0) this.relay.handler.queues.changes++;
  }
}
