/** What the relays have seen of a broker's queues. AMQP has no command that lists them. */
import { Celery } from './celery.ts';
import { type Fields, readTable } from './commands.ts';
import { Routing } from './routing.ts';

export interface Queue {
  /** The only connection that may use the queue, if it is exclusive. */
  readonly owner: object | undefined;
  readonly declaration: Fields;
  readonly type: string;
  /** How often a message may return before the broker removes it, or 0 if it never does. */
  readonly deliveryLimit: number;
  /** Whether expired messages go on to another exchange. */
  readonly hasDeadLetters: boolean;
  /** How long a message may stay, in milliseconds. */
  readonly ttl: number;
  wasConsumed: boolean;
}

/** The queue through which RabbitMQ sends replies without storing them. */
export const directReplies = 'amq.rabbitmq.reply-to';
/** The limit of a quorum queue since RabbitMQ 4.0. */
const defaultDeliveryLimit = 20;

/** Returns whether a queue ends with its consumers. */
export const isTemporary = ({ owner, declaration, wasConsumed }: Queue): boolean =>
  owner !== undefined || (declaration.autoDelete && wasConsumed);

/** Replaces the generated parts of a name, which differ between processes and runs. */
export const stableName = (name: string): string =>
  name.replace(/(?<=\.gen-|\.anonymous\.|reply-to\.).*|[\da-f][\da-f-]{15,}|\d{3,}/gi, '*');

export class Queues {
  readonly byName = new Map<string, Queue>();
  readonly routing = new Routing();
  readonly celery = new Celery();
  /** Increases whenever a message may have moved. */
  changes = 0;
  /** Whether deliveries are discarded as they arrive. */
  isResetting = false;
  /** Whether a program has purged or deleted a queue, as startup code may do. */
  wasEmptied = false;
  /** A stream that a consumer has asked to read from an earlier position. */
  rereadStream: string | undefined;

  declared(declaration: Fields, relay?: object): void {
    const { queue, passive, exclusive, table } = declaration;
    if (passive) return;
    const options = readTable(table);
    const type = String(options.get('x-queue-type') ?? 'classic');
    this.byName.set(queue, {
      owner: exclusive ? relay : undefined,
      declaration,
      type,
      deliveryLimit:
        type === 'quorum' ? Math.max(0, Number(options.get('x-delivery-limit') ?? defaultDeliveryLimit)) : 0,
      hasDeadLetters: options.has('x-dead-letter-exchange'),
      ttl: Number(options.get('x-message-ttl') ?? Number.POSITIVE_INFINITY),
      wasConsumed: this.byName.get(queue)?.wasConsumed ?? false,
    });
  }

  subscribed({ queue: name, table }: Fields): void {
    const queue = this.byName.get(name);
    if (queue) queue.wasConsumed = true;
    if (queue?.type === 'stream' && (readTable(table).get('x-stream-offset') ?? 'next') !== 'next')
      this.rereadStream = name;
    this.changes++;
  }

  disconnected(relay: object): void {
    for (const [name, { owner }] of this.byName) if (owner === relay) this.byName.delete(name);
    this.changes++;
  }
}
