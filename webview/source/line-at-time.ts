/** Maps a playhead position to the source line that produced the event there. */
import type { HistoryEvent, ServerState, SourceLine } from '../../src/common/protocol/history.ts';
import { commandsOf } from '../commands/commands-of-run.ts';
import { memoizeByRun } from '../model/memoize.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';
import { lastIndex } from '../model/sorted-lists.ts';
import { isStep } from '../state/playback.ts';
import { storyOf } from '../story/story.ts';

/** The number of events to search backward for a source line. The search runs in every frame of a replay. */
const maxLookback = 200;

const commandsByParent = memoizeByRun((model) => Map.groupBy(commandsOf(model), ({ parent }) => parent));

/** Returns the source line of the event or step at `time` nanoseconds, or else of the latest event that has one. */
export function lineAt(model: RunModel, time: number): SourceLine | undefined {
  const last = lastIndex(model.events, time, (event) => event.time);
  const recent = model.events.slice(Math.max(0, last - maxLookback), last + 1).reverse();
  const exact = recent.filter((event) => event.time === time);
  const earlier = recent.filter((event) => event.time < time && isStep(model, event));
  return firstLine(model, exact) ?? lineOfStep(model, time) ?? firstLine(model, earlier);
}

function lineOfStep(model: RunModel, time: number): SourceLine | undefined {
  const step = model.verdict && storyOf(model).find(({ seen }) => seen === time);
  return step?.line ?? step?.did;
}

function firstLine(model: RunModel, events: readonly HistoryEvent[]): SourceLine | undefined {
  for (const event of events) {
    const line = lineOfEvent(model, event);
    if (line) return line;
  }
  return undefined;
}

/** Returns the source line that produced an event. For a fault, returns the line that the affected client last ran. */
function lineOfEvent(model: RunModel, event: HistoryEvent): SourceLine | undefined {
  if ('line' in event && event.line) return event.line;
  if (event.type === 'state') return writerOf(model, event)?.line;
  if (event.type === 'fault') {
    const [client, target] = event.target.split('>');
    return commandsOf(model).findLast(
      ({ process, service, from }) => from <= event.time && process === client && (!target || service === target),
    )?.line;
  }
  if (!('op' in event)) return undefined;
  // An operation such as `acquire` has no line of its own. It starts at its first command and ends at its last.
  const commands = commandsByParent(model).get(event.op) ?? [];
  const command = event.type === 'invoke' ? commands[0] : commands.findLast(({ from }) => from <= event.time);
  return model.operations.get(event.op)?.line ?? command?.line;
}

/** Returns the command that made a change. For a row, this is the statement that wrote it rather than the commit. */
function writerOf(
  model: RunModel,
  { service, key, time, since = time, by, cause }: ServerState,
): Operation | undefined {
  if (cause === 'seen') return undefined;
  if (by === undefined) {
    const spans = model.service(service)?.keys.find((lane) => lane.key === key)?.spans ?? [];
    return spans.flatMap(({ begin, end }) => [begin, end]).find((change) => change?.time === time)?.by;
  }
  const sent = commandsOf(model).filter((one) => one.from <= time && one.process === by && one.service === service);
  const writes = sent.filter((one) => tablesWritten(one).includes(key.split('/')[0]));
  return writes.findLast(({ from }) => from <= since) ?? writes.at(-1) ?? sent.findLast(({ from }) => from <= since);
}

function tablesWritten({ args }: Operation): (string | undefined)[] {
  const sql: unknown = Array.isArray(args) ? args[0] : undefined;
  if (typeof sql !== 'string') return [];
  return [...sql.toLowerCase().matchAll(/\b(?:into|update|delete\s+from)\s+["`]?(\w+)/g)].map(([, table]) => table);
}
