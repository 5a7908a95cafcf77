/** What the relays have seen of a broker's queues and consumers. AMQP has no command that lists them. */
import type { RelayedChannel } from './channel.ts';
import { type Fields, readTable } from './commands.ts';
import type { AmqpRelay } from './relay.ts';

export interface Queue {
  /** The only connection that may use the queue, if it is exclusive. */
  readonly owner: AmqpRelay | undefined;
  readonly autoDelete: boolean;
  readonly isQuorum: boolean;
  /** Whether expired messages go on to another exchange. */
  readonly hasDeadLetters: boolean;
  /** How long a message may stay, in milliseconds. */
  readonly ttl: number;
  wasConsumed: boolean;
}

/** Replaces the generated parts of a name, which differ between processes and runs. */
export const stableName = (name: string): string =>
  name.replace(/(?<=\.gen-|\.anonymous\.|reply-to\.).*|[\da-f][\da-f-]{15,}|\d{3,}/gi, '*');

export class Queues {
  readonly byName = new Map<string, Queue>();
  readonly relays = new Set<AmqpRelay>();
  /** Increases whenever a message may have moved. */
  changes = 0;
  /** Whether deliveries are discarded as they arrive. */
  isResetting = false;

  get channels(): RelayedChannel[] {
    return [...this.relays].flatMap(({ channels }) => [...channels.values()].filter(({ isOpen }) => isOpen));
  }

  /** Returns the channel of each of a queue's consumers. */
  consumersOf(name: string): RelayedChannel[] {
    return this.channels.flatMap((channel) =>
      [...channel.consumers.values()].flatMap(({ queue, isActive }) => (isActive && queue === name ? channel : [])),
    );
  }

  declared({ queue, passive, exclusive, autoDelete, table }: Fields, relay: AmqpRelay): void {
    if (passive) return;
    const options = readTable(table);
    this.byName.set(queue, {
      owner: exclusive ? relay : undefined,
      autoDelete,
      isQuorum: options.get('x-queue-type') === 'quorum',
      hasDeadLetters: options.has('x-dead-letter-exchange'),
      ttl: Number(options.get('x-message-ttl') ?? Number.POSITIVE_INFINITY),
      wasConsumed: this.consumersOf(queue).length > 0,
    });
  }

  subscribed(name: string): void {
    const queue = this.byName.get(name);
    if (queue) queue.wasConsumed = true;
    this.changes++;
  }

  disconnected(relay: AmqpRelay): void {
    for (const [name, { owner }] of this.byName) if (owner === relay) this.byName.delete(name);
    this.changes++;
  }
}
