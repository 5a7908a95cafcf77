/** Finds the timeline element under the pointer. */

import { lastIndex, startTime } from '../../src/common/run-model/sorted-lists.ts';
import { refs } from '../descriptions/tooltip-content.ts';
import type { Picture } from './drawing-context.ts';
import type { ClientRow } from './layout.ts';

/** Maximum distance at which the pointer selects a command, in pixels. */
const reach = 6;

/**
 * Returns the reference string that identifies the element under the pointer. Uses the `data-ref` attribute if present.
 * Otherwise, looks up the element by lane and time.
 */
export function refUnder(e: MouseEvent, picture: Picture): string | undefined {
  const { layout, scale } = picture;
  // While the pointer is captured, the event's target is the whole timeline.
  const target = document.elementFromPoint(e.clientX, e.clientY);
  const drawn = target?.closest('[data-ref]')?.getAttribute('data-ref') ?? undefined;
  if (drawn && drawn !== refs.violation) return drawn;
  const edges = (e.currentTarget as Element).getBoundingClientRect();
  const [x, y] = [e.clientX - edges.left, e.clientY - edges.top];
  const key = layout.services.flatMap(({ rows }) => rows).find((row) => y >= row.bar && y < row.bar + row.barHeight);
  if (x > scale.right && key?.lane && key.final)
    return refs.span(key.service.service, key.index, key.lane.spans.length - 1);
  if (x < scale.left || x > scale.right) return undefined;
  const time = scale.time(x);
  const client = layout.clients.find((row) => y >= row.top && y < row.bottom);
  if (client) {
    const onBar = y >= client.bar && y < client.bar + client.barHeight;
    const hold = onBar ? lastIndex(client.lane.holds, time, startTime) : -1;
    if (hold >= 0 && !isOver(client.lane.holds[hold]?.until, time)) return refs.hold(client.lane.process, hold);
    return (y >= client.bar ? commandNear(picture, client, x) : undefined) ?? drawn;
  }
  const span = key?.lane ? lastIndex(key.lane.spans, time, startTime) : -1;
  if (!key || span < 0 || isOver(key.lane?.spans[span]?.to, time)) return drawn;
  return refs.span(key.service.service, key.index, span);
}

function isOver(end: number | undefined, time: number): boolean {
  return end !== undefined && time >= end;
}

function commandNear({ scale }: Picture, { lane }: ClientRow, x: number): string | undefined {
  const at = lastIndex(lane.commands, scale.time(x), startTime);
  let nearest: string | undefined;
  let distance = reach;
  for (const command of lane.commands.slice(Math.max(0, at), at + 2)) {
    const away = Math.abs(scale.x(command.from) - x);
    if (away >= distance || !scale.shows(command.from)) continue;
    nearest = refs.operation(command.op);
    distance = away;
  }
  return nearest;
}
