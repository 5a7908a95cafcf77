/** The parts of a run while it is in progress. They add the connections and the processes to what is recorded. */

import type { AmqpDelivery } from '../../servers/rabbitmq/channel.ts';
import type { CallResponse, Receiver } from '../deploy/traffic/call.ts';
import type { AppCommand, Gateway } from '../deploy/traffic/gateway.ts';
import type { RecordedAttempt, RecordedDelivery, RecordedHandling, RecordedStep } from './record/recorded-run.ts';

/** A request or the handling of a message, which a run starts and waits for. */
export interface Activity {
  readonly gateway: Gateway;
  /** The thread or task that the driver hooks report for it. */
  task?: string | undefined;
  /** Set while a fault pauses it. */
  resumed?: Promise<void> | undefined;
  /** The latest command. */
  step?: Execution | undefined;
  /** When it last completed a command that was not a retry, in nanoseconds. */
  progressAt: number;
  isSpinning: boolean;
}

export interface Attempt extends RecordedAttempt, Activity {
  /** When the response arrived, in nanoseconds. */
  endedAt?: number;
}

export interface Delivery extends RecordedDelivery {
  readonly call: Execution;
  /** Undefined for a test double. */
  readonly gateway: Receiver;
  task?: string | undefined;
  response?: CallResponse | null;
  endedAt?: number;
}

export interface Handling extends Omit<RecordedHandling, 'step'>, Activity {
  readonly delivery: AmqpDelivery;
  readonly arrival: Execution;
  readonly publish: Execution | undefined;
  readonly previous: Handling | undefined;
  /** The message's number among those that its request led to in this queue, counted from 1. */
  readonly ordinal: number;
  /** Whether the queue had a consumer on another connection, which could take the message over. */
  readonly hasOtherConsumer: boolean;
  /** Whether the consumer is thought to be working on it. */
  isActive: boolean;
  /** When the message was acknowledged or, if it needs no acknowledgment, delivered. In nanoseconds. */
  settledAt?: number;
}

export interface Execution extends RecordedStep {
  readonly command: AppCommand;
  readonly within?: Delivery | undefined;
  readonly attempt: Attempt | undefined;
  handling?: Handling | undefined;
  outlives?: Attempt | undefined;
}

export const linkOf = ({ command: { connection } }: Execution): string =>
  `${connection.client.id}>${connection.server}`;
