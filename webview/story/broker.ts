/** Builds the steps that describe how the producer and the broker handled half messages. See `docs/history.md`. */
import { serverName } from '../../src/protocol/server-kinds.ts';
import { taskText } from '../model/format.ts';
import { parseRow } from '../model/json-rows.ts';
import type { RunModel } from '../model/run-model.ts';
import { fieldOf, type StoryEvent, weights } from './story-event.ts';

export function brokerEvents(model: RunModel): StoryEvent[] {
  return [...decisionEvents(model), ...deliveryEvents(model)];
}

/** Returns the producer's decisions on half messages, including its responses to transaction status checks. */
function decisionEvents(model: RunModel): StoryEvent[] {
  return [...model.operations.values()].flatMap((command): StoryEvent[] => {
    const { name, process, service = '', args, from, op } = command;
    if (!/\.(commit|rollback|resume)$/.test(name)) return [];
    const [decision, about] = [`\`${taskText(command)}\``, fieldOf(args, 'key')];
    const common = { time: from, who: [process, service], ops: [op], about, weight: weights.next + 0.5 };
    return fieldOf(args, 'checks')
      ? [{ ...common, describe: (t) => t.answersCheck(process, decision, about) }]
      : [{ ...common, describe: (t) => t.sends(process, decision, serverName(service)) }];
  });
}

function deliveryEvents(model: RunModel): StoryEvent[] {
  const delivered = new Set<string>();
  return model.events.flatMap((event): StoryEvent[] => {
    if (event.type !== 'state' || (event.cause !== 'delivered' && event.cause !== 'given up')) return [];
    const { service, time, value, cause } = event;
    const [about, broker] = [fieldOf(parseRow(value ?? undefined), 'key'), serverName(service)];
    const common = { time, who: [service], about, weight: weights.follows };
    if (cause === 'given up') return [{ ...common, describe: (t) => t.stopsTrying(broker, about) }];
    const isAgain = delivered.has(about);
    delivered.add(about);
    // The delivery can be reported after the consumer has already received the message. To keep the steps in order,
    // place the delivery right after the commit.
    const commit = [...model.operations.values()].findLast(
      ({ name, args, from }) => name.endsWith('.commit') && fieldOf(args, 'key') === about && from <= time,
    );
    return [
      { ...common, time: (commit?.from ?? time) + 1, seen: time, describe: (t) => t.delivers(broker, about, isAgain) },
    ];
  });
}
