/** What a broker with half messages was told, and what it did: see `docs/history.md`. */
import { serverName } from '../../src/protocol/server-kinds.ts';
import { taskText } from '../model/format.ts';
import { parseRow } from '../model/json-rows.ts';
import type { RunModel } from '../model/run-model.ts';
import { fieldOf, type StoryEvent, weights } from './story-event.ts';

export function brokerEvents(model: RunModel): StoryEvent[] {
  return [...wordBeats(model), ...deedBeats(model)];
}

/** A producer's word on a half message, by itself or when it is asked. */
function wordBeats(model: RunModel): StoryEvent[] {
  return [...model.operations.values()].flatMap((command): StoryEvent[] => {
    const { name, process, service = '', args, from, op } = command;
    if (!/\.(commit|rollback|resume)$/.test(name)) return [];
    const [word, about] = [`\`${taskText(command)}\``, fieldOf(args, 'key')];
    const common = { time: from, who: [process, service], ops: [op], about, weight: weights.next + 0.5 };
    return fieldOf(args, 'checks')
      ? [{ ...common, describe: (t) => t.answersCheck(process, word, about) }]
      : [{ ...common, describe: (t) => t.sends(process, word, serverName(service)) }];
  });
}

function deedBeats(model: RunModel): StoryEvent[] {
  const delivered = new Set<string>();
  return model.events.flatMap((event): StoryEvent[] => {
    if (event.type !== 'state' || (event.cause !== 'delivered' && event.cause !== 'given up')) return [];
    const { service, time, value, cause } = event;
    const [about, broker] = [fieldOf(parseRow(value ?? undefined), 'key'), serverName(service)];
    const common = { time, who: [service], about, weight: weights.follows };
    if (cause === 'given up') return [{ ...common, describe: (t) => t.stopsTrying(broker, about) }];
    const isAgain = delivered.has(about);
    delivered.add(about);
    // It is heard of a little later, and the consumer has it by then.
    const commit = [...model.operations.values()].findLast(
      ({ name, args, from }) => name.endsWith('.commit') && fieldOf(args, 'key') === about && from <= time,
    );
    return [
      { ...common, time: (commit?.from ?? time) + 1, seen: time, describe: (t) => t.delivers(broker, about, isAgain) },
    ];
  });
}
