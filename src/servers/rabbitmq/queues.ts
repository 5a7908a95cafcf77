/** What the relays have seen of a broker's queues. AMQP has no command that lists them. */
import { type Fields, readTable } from './commands.ts';

export interface Queue {
  /** The only connection that may use the queue, if it is exclusive. */
  readonly owner: object | undefined;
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
  /** Increases whenever a message may have moved. */
  changes = 0;
  /** Whether deliveries are discarded as they arrive. */
  isResetting = false;

  declared({ queue, passive, exclusive, autoDelete, table }: Fields, relay: object): void {
    if (passive) return;
    const options = readTable(table);
    this.byName.set(queue, {
      owner: exclusive ? relay : undefined,
      autoDelete,
      isQuorum: options.get('x-queue-type') === 'quorum',
      hasDeadLetters: options.has('x-dead-letter-exchange'),
      ttl: Number(options.get('x-message-ttl') ?? Number.POSITIVE_INFINITY),
      wasConsumed: this.byName.get(queue)?.wasConsumed ?? false,
    });
  }

  subscribed(name: string): void {
    const queue = this.byName.get(name);
    if (queue) queue.wasConsumed = true;
    this.changes++;
  }

  disconnected(relay: object): void {
    for (const [name, { owner }] of this.byName) if (owner === relay) this.byName.delete(name);
    this.changes++;
  }
}
