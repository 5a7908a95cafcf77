/** Presents a process's AMQP traffic as commands, so that it is recorded and intercepted like any other. */
import { isUtf8 } from 'node:buffer';
import { withoutCredentials } from '../../../common/redaction/http-credentials.ts';
import { commandName } from '../../../common/verdicts/display-names.ts';
import { abbreviateText } from '../../../inspector/abbreviate.ts';
import type { DecodedCommand } from '../../../servers/instrumentation/wire/decoder.ts';
import type { AmqpDelivery, AmqpRequest } from '../../../servers/rabbitmq/channel.ts';
import type { Message } from '../../../servers/rabbitmq/commands.ts';
import { stableName } from '../../../servers/rabbitmq/queues.ts';
import { parsedBody } from './response.ts';
import type { Statement } from './statements.ts';

export interface BrokerParts {
  readonly amqp?: AmqpRequest;
  /** Set if the command stands for a delivery from the broker to the process. */
  readonly arrival?: AmqpDelivery;
}

type BrokerCommand = DecodedCommand & BrokerParts & { readonly statement: Statement };

/** A longer body is recorded only by its size. In bytes. */
const maxBody = 100_000;

function contentOf({ body, messageId }: Message): unknown[] {
  const isText = body.length <= maxBody && isUtf8(body);
  const content = isText ? withoutCredentials(parsedBody({ body: body.toString() })) : `(${body.length} bytes)`;
  return [content, ...(messageId ? [`id=${messageId}`] : [])];
}

type Redact = (text: string) => string;

function command(
  action: string,
  target: string,
  details: unknown[],
  redact: Redact,
  role: Statement['role'] = 'write',
): BrokerCommand {
  const operation = `rabbitmq.${action}`;
  const label = `${commandName(operation)} ${stableName(redact(target))}`.trim();
  const subjects = target ? [target] : [];
  // A routing key can contain an ID.
  const shape = label.replace(/\d+/g, '*');
  const statement = { shape, label: abbreviateText(label, 60), role, subjects, blocks: false, isStructural: false };
  return { operation, key: subjects[0], args: [...subjects, ...details], statement };
}

export function requestCommand(amqp: AmqpRequest, redact: Redact): BrokerCommand {
  const { name, exchange, routingKey, queue, requeue, message, delivery } = amqp;
  const action = name.replace(/^\w+\./, '').replace('nack', 'reject');
  const target = message ? [exchange, routingKey].filter(Boolean).join('/') : (delivery?.queue ?? queue);
  return { ...command(action, target, message ? contentOf(message) : requeue ? ['requeue'] : [], redact), amqp };
}

/** The program does not send a delivery, so it has the role of a command that changes and reads nothing. */
export function deliveryCommand(arrival: AmqpDelivery, redact: Redact): BrokerCommand {
  const details = [...contentOf(arrival.message), ...(arrival.command.redelivered ? ['redelivered'] : [])];
  return { ...command('deliver', arrival.queue, details, redact, 'setup'), arrival };
}
