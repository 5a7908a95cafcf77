/** The parts of a run: its requests, calls, messages and commands. */
import type { AppPoint } from '../../common/protocol/app/cases.ts';
import type { Invoke } from '../../common/protocol/history.ts';
import type { DecodedReply } from '../../servers/instrumentation/wire/decoder.ts';
import type { AmqpDelivery } from '../../servers/rabbitmq/channel.ts';
import type { CallResponse, Receiver } from '../deploy/traffic/call.ts';
import type { AppCommand, Gateway } from '../deploy/traffic/gateway.ts';
import type { HttpResponse } from '../deploy/traffic/http.ts';
import { isRequestTask } from './behavior.ts';

/** A request or the handling of a message, which a run starts and waits for. */
export interface Activity {
  readonly gateway: Gateway;
  /** The thread or task that the driver hooks report for it. */
  task?: string | undefined;
  /** Set while a fault pauses it. */
  resumed?: Promise<void> | undefined;
  /** The latest command. */
  step?: Execution;
  /** When it last completed a command that was not a retry, in nanoseconds. */
  progressAt: number;
  isSpinning: boolean;
}

/** One attempt to send a request of `together`. */
export interface Attempt extends Activity {
  /** The request's position in `together`, counted from 1. */
  readonly request: number;
  readonly invoke: Invoke;
  response?: HttpResponse;
  /** When the response arrived, in nanoseconds. */
  endedAt?: number;
}

/** A callee's handling of a call. */
export interface Delivery {
  readonly call: Execution;
  /** Undefined for a test double. */
  readonly gateway: Receiver;
  readonly invoke: Invoke;
  task?: string | undefined;
  /** Null if the connection to the callee failed. */
  response?: CallResponse | null;
  endedAt?: number;
  /** Whether the callee made a durable write or, if its data is not visible, accepted a call that is not a read or a replay. */
  tookEffect: boolean;
}

/** A consumer's handling of one delivery. */
export interface Handling extends Activity {
  readonly delivery: AmqpDelivery;
  /** The delivery as a step. It has an `invoke` once the consumer has received it. */
  readonly arrival: Execution;
  /** Undefined if the message was published outside the run. */
  readonly publish: Execution | undefined;
  /** The position in `together` of the request that led to the message, if the traffic shows it. */
  readonly request: number | undefined;
  readonly queue: string;
  /** The message's number among those that its request led to in this queue, counted from 1. */
  readonly ordinal: number;
  /** The earlier delivery of the same message from this queue. */
  readonly previous: Handling | undefined;
  /** Whether the message answers a request that its receiver is waiting for, so that no handler runs. */
  readonly isReply: boolean;
  /** Whether the queue had a consumer on another connection, which could take the message over. */
  readonly hasOtherConsumer: boolean;
  /** Whether the consumer is thought to be working on it. */
  isActive: boolean;
  /** When the message was acknowledged or, if it needs no acknowledgment, delivered. In nanoseconds. */
  settledAt?: number;
}

/** One execution of a command in a run. Its points are undefined where no fault may be injected. */
export interface Execution {
  readonly command: AppCommand;
  /** The call that a named service was handling when it sent the command. */
  readonly within?: Delivery | undefined;
  /** The request that caused the command, directly or through calls. Undefined for background work. */
  readonly attempt: Attempt | undefined;
  /** The delivery that the step stands for, or whose handler caused the command, directly or through calls. */
  handling?: Handling | undefined;
  /** The `op` of the request, the delivery or the background operation. For a message's arrival, that of its publish. */
  readonly parent: number;
  /** For background work, the request that began the command's transaction and has already responded. */
  outlives?: Attempt | undefined;
  /** Whether a call was made while the `after` steps and invariants ran. It has no injection points. */
  isDuringCheck?: boolean;
  before?: AppPoint | undefined;
  after?: AppPoint | undefined;
  invoke?: Invoke;
  reply?: DecodedReply;
  /** Whether the history has the command's outcome. */
  isComplete?: boolean;
  /** Whether the sender was left without a reply. */
  isUnanswered?: boolean;
  /** Whether a process sent it while starting, or for a readiness request. */
  isStartup?: boolean;
  /** Whether a fault kept the command from reaching the broker. */
  isLost?: boolean;
  /** When the program issued the command, in nanoseconds. */
  readonly issuedAt: number;
  /** When the reply arrived or, until then, when the command was issued. In nanoseconds. */
  time?: number;
  /** The SQL transaction, including one that this command began implicitly. Set when the reply arrives. */
  transaction?: AppCommand['transaction'];
  endsTransaction?: boolean;
  /** Whether the command had an effect that survives a crash. */
  isDurable?: boolean;
  /** Whether another request was paused at the time. */
  overtakes?: boolean;
  /** The keys that could expire after the command, if the run measured them. */
  expiring?: ReadonlyMap<string, number>;
}

/** Returns whether a command belongs to an HTTP request that came from outside the scenario. */
export const isCallback = ({ attempt, outlives, within, command }: Execution): boolean =>
  !attempt && !outlives && !within && isRequestTask(command.origin?.task);

export const activityOf = ({ attempt, handling }: Execution): Activity | undefined => attempt ?? handling;

/** Returns the position in `together` of the request that led to a step, directly or through messages. */
export const requestOf = ({ attempt, handling }: Execution): number | undefined =>
  attempt?.request ?? handling?.request;

/** Returns the acknowledgment of a later message that also settled the message of a paused handler. */
export function cumulativeAck(steps: readonly Execution[], paused: Execution | undefined): Execution | undefined {
  const channel = paused?.handling?.delivery.channel;
  return (
    channel &&
    steps.find(({ command: { amqp }, overtakes }) => overtakes && amqp?.multiple && amqp.delivery?.channel === channel)
  );
}

export const linkOf = ({ command: { connection } }: Execution): string =>
  `${connection.client.id}>${connection.server}`;
