/** Follows each message of a run from its publish to its deliveries, and finds the delivery that a command works for. */
import type { AmqpDelivery } from '../../servers/rabbitmq/channel.ts';
import { type Message, readTable } from '../../servers/rabbitmq/commands.ts';
import { stableName } from '../../servers/rabbitmq/queues.ts';
import type { AppCommand } from '../deploy/traffic/gateway.ts';
import { type Behavior, isBackground } from './behavior.ts';
import type { Execution, Handling } from './execution.ts';
import { isPublish, isRequestTask, requestOf, wasRejected } from './record/steps.ts';

/** A request or a call that a process is handling at the same time. */
interface ConcurrentWork {
  readonly task?: string | undefined;
  readonly invoke: { readonly time: number };
  readonly resumed?: Promise<void> | undefined;
}

export const awaitsBroker = ({ command }: Execution): boolean =>
  command.amqp !== undefined && command.connection.pending === command;

export const isSameMessage = (one: Message | undefined, other: Message | undefined): boolean =>
  one !== undefined &&
  other?.body.equals(one.body) === true &&
  one.messageId === other.messageId &&
  one.correlationId === other.correlationId;

/** Returns how often a message has been delivered from its queue, including this delivery. */
export const deliveriesOf = ({ previous }: Handling): number => (previous ? deliveriesOf(previous) + 1 : 1);

/** Returns the name that the Node hooks give to the task of a delivery. */
const taskOf = ({ arrival, delivery: { command } }: Handling): string =>
  `message:${arrival.command.connection.clientPort}.${command.channel}.${command.deliveryTag}`;

export class MessageLog {
  readonly handlings: Handling[] = [];
  readonly #steps: readonly Execution[];
  readonly #behavior: Behavior;

  constructor(steps: readonly Execution[], behavior: Behavior) {
    this.#steps = steps;
    this.#behavior = behavior;
  }

  /** A message carries no trace of its publish, so it is recognized by its content and its IDs. */
  arrived(delivery: AmqpDelivery, create: (publish: Execution | undefined) => Execution): Handling {
    const { message, command } = delivery;
    const queue = stableName(delivery.queue);
    const earlier = this.handlings.filter((one) => one.delivery.queue === delivery.queue);
    const followed = new Set(earlier.flatMap(({ previous, publish }) => [previous, publish]));
    const isReturned = (one: Handling): boolean =>
      isSameMessage(one.delivery.message, message) &&
      !followed.has(one) &&
      (one.delivery.state === 'lost' || wasRejected(this.#steps, one));
    const publishes = this.#steps.filter((step) => step.invoke && !step.isLost && isPublish(step));
    const equal = publishes.filter((step) => isSameMessage(step.command.amqp?.message, message));
    const undelivered = equal.find((step) => !followed.has(step));
    // A rejected message can also return through a dead-letter exchange, without the flag.
    const previous = command.redelivered || !undelivered ? earlier.find(isReturned) : undefined;
    const publish = previous ? previous.publish : (undelivered ?? equal.at(-1));
    const request = publish && requestOf(publish);
    const siblings = this.handlings.filter((one) => one.queue === queue && one.request === request && !one.previous);
    const isReply = publishes.some(({ command: { amqp } }) => amqp?.message?.replyTo === delivery.queue);
    const arrival = create(publish);
    const handling: Handling = {
      ...{ delivery, arrival, publish, request, queue, previous, isReply },
      ordinal: previous?.ordinal ?? siblings.length + 1,
      gateway: arrival.command.connection.gateway,
      hasOtherConsumer: delivery.channel.relay.hasOtherConsumer(delivery.queue),
      isActive: false,
      progressAt: arrival.issuedAt,
      isSpinning: false,
    };
    this.handlings.push(handling);
    return handling;
  }

  /** Returns whether a publish reached a consumer through a dead-letter exchange. */
  wasRerouted(step: Execution): boolean {
    return this.handlings.some(
      ({ publish, delivery }) => publish === step && readTable(delivery.message.headers).has('x-death'),
    );
  }

  /**
   * Returns the delivery that a command works for. A run starts one request or delivery at a time, so a thread that is
   * new belongs to the latest one.
   */
  handlingOf(command: AppCommand, concurrent: readonly ConcurrentWork[]): Handling | undefined {
    const { connection, origin, amqp } = command;
    const task = origin?.task;
    const own = this.handlings.filter(
      (one) => one.gateway === connection.gateway && one.arrival.invoke && !one.isReply,
    );
    if (amqp?.delivery) return own.find(({ delivery }) => delivery === amqp.delivery);
    if (task?.startsWith('message:')) return own.find((one) => taskOf(one) === task);
    if (isRequestTask(task) || isBackground(this.#behavior, command)) return undefined;
    if (task && concurrent.some((one) => one.task === task)) return undefined;
    const onThread = own.filter((one) => task && one.task === task);
    const fits = (one: Pick<ConcurrentWork, 'task' | 'resumed'>): boolean => !one.resumed && !(task && one.task);
    const fresh = own.findLast((one) => one.isActive && fits(one));
    const latest = concurrent.findLast(fits);
    if (onThread.some(({ isActive }) => isActive)) return onThread.find(({ isActive }) => isActive);
    if (latest && latest.invoke.time > (fresh?.arrival.invoke?.time ?? 0)) return undefined;
    return fresh ?? onThread.at(-1);
  }
}
