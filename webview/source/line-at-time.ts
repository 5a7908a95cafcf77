/** Maps a playhead position to the source line that produced the event there. */
import type { HistoryEvent, SourceLine } from '../../src/common/protocol/history.ts';
import { lastIndex } from '../../src/common/run-model/sorted-lists.ts';
import { commandsOf } from '../commands/commands-of-run.ts';
import type { RunModel } from '../model/run-model.ts';
import { isStep } from '../state/playback.ts';
import { storyOf } from '../story/story.ts';

/** The number of events to search backward for a source line. The search runs in every frame of a replay. */
const maxLookback = 200;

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
  if (event.type === 'state' && event.cause !== 'seen') {
    // For a row, use the statement that wrote it rather than the commit.
    return (model.writeOf(event) ?? model.causeOf(event)?.write ?? model.reliableCauseOf(event))?.line;
  }
  if (event.type === 'fault') {
    const [client, target] = event.target.split('>');
    return commandsOf(model).findLast(
      ({ process, service, from }) => from <= event.time && process === client && (!target || service === target),
    )?.line;
  }
  if (!('op' in event)) return undefined;
  // An operation such as `acquire` has no line of its own. It starts at its first command and ends at its last.
  const commands = model.childrenOf(event.op).filter(({ service }) => service !== undefined);
  const command = event.type === 'invoke' ? commands[0] : commands.findLast(({ from }) => from <= event.time);
  return model.operations.get(event.op)?.line ?? command?.line;
}
