/** Numbers a run's RabbitMQ messages, so that each can be followed from its publish to every delivery and its commands. */
import { argumentsOf } from '../../../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../../../src/common/run-model/model-types.ts';
import { cachedIndex } from '../../../../src/common/run-model/operations.ts';
import { type Text, text } from '../../../../src/common/text/text.ts';
import type { RunModel } from '../../../model/run-model.ts';
import type { DraftRow } from '../draft-row.ts';
import { phrase } from '../phrases.ts';
import { faultAt } from './command-faults.ts';
import type { AppCommand } from './commands.ts';
import { valueText } from './values.ts';

const [publish, deliver] = ['rabbitmq.publish', 'rabbitmq.deliver'];
const flows = [publish, deliver, 'rabbitmq.ack', 'rabbitmq.reject'];

/** A delivery has the number of its publish, or its own if the message is older than the run. */
const numbers = cachedIndex((model: RunModel) => {
  const found = new Map<RunOperation | undefined, number>();
  let count = 0;
  for (const one of model.commands) {
    const parent = model.parentOf(one);
    if (one.name === deliver && parent?.name === publish) found.set(one, found.get(parent) ?? 0);
    else if (one.name === publish || one.name === deliver) found.set(one, ++count);
  }
  return found;
});

function nameOf(model: RunModel, operation: RunOperation | undefined): Text {
  const number = numbers(model).get(operation);
  return number ? text(`message ${number}`, `消息 ${number}`) : text('a message', '消息');
}

/** Names the message that a handler's command works for. */
export function handlerLabel(model: RunModel, command: RunOperation): Text | undefined {
  const parent = model.parentOf(command);
  return parent?.name === deliver && !flows.includes(command.name) ? nameOf(model, parent) : undefined;
}

function labelOf(model: RunModel, command: RunOperation): Text {
  const [first, body, ...flags] = argumentsOf(command);
  const target = valueText(first ?? '');
  const { en, 'zh-cn': zh } = nameOf(model, numbers(model).has(command) ? command : model.parentOf(command));
  if (command.name === publish)
    return phrase(text(`publish ${en} to ${target}`, `向 ${target} 发布${zh}`), valueText(body ?? ''));
  if (command.name === deliver)
    return flags.includes('redelivered')
      ? text(`redeliver ${en} from ${target}`, `从 ${target} 重新投递${zh}`)
      : text(`deliver ${en} from ${target}`, `从 ${target} 投递${zh}`);
  if (command.name === 'rabbitmq.ack') return text(`acknowledge ${en}`, `确认${zh}`);
  return body === 'requeue'
    ? text(`reject and requeue ${en}`, `拒绝${zh}，重新入队`)
    : text(`reject ${en}`, `拒绝${zh}`);
}

/** Returns undefined unless the command publishes, delivers or settles a message. */
export function describeMessageCommand(model: RunModel, command: RunOperation): AppCommand | undefined {
  if (!flows.includes(command.name)) return undefined;
  const confirmed = command.reply === 'confirmed' ? text('confirmed', '已确认') : undefined;
  const reply = command.outcome === 'fail' ? phrase(valueText(command.error ?? '', 60)) : confirmed;
  return { label: labelOf(model, command), reply, kind: 'message', subjects: [], isIdle: false };
}

/** Draws a delivery from the broker to its consumer, and a fault on the command that it affected. */
export function messageRow(model: RunModel, command: RunOperation, row: DraftRow): DraftRow {
  if (command.name === deliver) {
    const line = model.childrenOf(command).find((one) => one.line)?.line;
    return { ...row, from: row.to[0] ?? '', to: [row.from], line };
  }
  const fault = faultAt(model, command);
  if (fault?.kind === 'cut') return { ...row, kind: 'fault', status: 'undelivered', reply: text('lost', '丢失') };
  return fault ? { ...row, kind: 'fault', reply: text('confirmation lost', '确认丢失') } : row;
}
