/** Draws the command markers and labels in a client's lane. A slow command also gets a line that shows its duration. */
import { type SVGTemplateResult, svg } from 'lit';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { latestAt } from '../../src/common/run-model/sorted-lists.ts';
import { refs } from '../descriptions/tooltip-content.ts';
import { isPreparedKey } from '../model/database-lanes.ts';
import { markText } from '../model/format.ts';
import type { ClientLane } from '../model/run-types.ts';
import type { Picture } from './drawing-context.ts';
import { type Label, stripLabels } from './fault-strips.ts';
import { type Candidate, placeLabels } from './labels.ts';
import { type ClientRow, margin } from './layout.ts';
import { cross, horizontal, Paths, vertical } from './svg-paths.ts';
import { textWidth } from './text-width.ts';

/** Marks less than this many pixels apart are drawn as one. The blamed command is always drawn. */
const minGap = 3;
/** Minimum width of a command's duration line in pixels. Shorter commands get no line. */
const visible = 8;
/** Minimum distance between readable labels in pixels. */
const legible = 20;

/**
 * Returns whether a command may have had an effect and therefore needs its own marker. Returns false for commands that
 * only read a lock queue.
 */
export function isMajor({ name, outcome, reply }: RunOperation): boolean {
  if (outcome === 'fail' || name.endsWith('.exists') || name.endsWith('.children')) return false;
  return outcome !== 'ok' || reply !== null || name.endsWith('.delete');
}

/**
 * Returns whether the server rejected a command by returning 0. In many scenes, this rejection is the most important
 * event.
 */
function isRefused({ outcome, reply }: RunOperation): boolean {
  return outcome === 'ok' && reply === 0;
}

export function commandMarks(picture: Picture, row: ClientRow): SVGTemplateResult {
  const { scale, blamedIds, layout, mono, frame } = picture;
  const { lane, bar, barHeight, strip } = row;
  const paths = new Paths();
  const labels = stripLabels(picture, row);
  const put = (command: RunOperation, text: string, x: number, priority: number, style: string): void => {
    const width = textWidth(text, mono);
    // Among dense marks, a label that moved to the left of its mark would seem to belong to an earlier command.
    const beside = x + 5 + width > layout.right && !layout.beside ? x - 5 - width : x + 5;
    labels.push({ x: beside, width, priority, item: { text, style, ref: refs.operation(command.op) } });
  };
  const decisive = twoPhaseCommands(picture);
  let last = Number.NEGATIVE_INFINITY;
  for (const command of lane.commands) {
    const blamed = blamedIds.has(command.op);
    const x = scale.x(command.from);
    const until = command.to ?? lane.exit?.time ?? frame.now;
    if (scale.shows(command.from)) {
      const isCrowded = x - last < minGap && !decisive.has(command);
      if (!blamed && (isCrowded || !isMajor(command))) continue;
      paths.add(blamed ? 'command guilty' : 'command', x, vertical(x, bar + barHeight, strip + 7));
      if (blamed) put(command, markText(command), x, 100, 'guilty-text');
      else if (decisive.has(command)) put(command, markText(command), x, 40, 'op-text');
      else if (x - last > legible) put(command, markText(command), x, isRefused(command) ? 65 : 20, 'op-text');
      last = x;
    } else if (!scale.shows(command.from, until) || !isMajor(command)) continue;
    const to = scale.x(until);
    if (to - x < visible) continue;
    const y = isWithinHold(lane, command) ? strip + 2.5 : bar + barHeight / 2;
    const lost = command.outcome === 'info';
    paths.add(lost ? 'under-way lost' : 'under-way', x, horizontal(y, x, to));
    if (!lost || !scale.shows(until)) continue;
    paths.add('lost-end', to, cross(to, y, 3));
    put(command, frame.t.noReply, to, 70, 'warn-text');
  }
  return svg`${paths.draw()}${texts(picture, row, labels)}`;
}

function texts({ layout }: Picture, row: ClientRow, labels: readonly Candidate<Label>[]): SVGTemplateResult[] {
  if (row.labels === undefined) return [];
  return placeLabels(labels, layout.left, layout.width - margin).map(
    ({ left, item }) =>
      svg`<text class=${item.style} x=${left} y=${row.labels} data-ref=${item.ref}>${item.text}</text>`,
  );
}

function isWithinHold({ holds }: ClientLane, { from }: RunOperation): boolean {
  const hold = latestAt(holds, from);
  return hold !== undefined && (hold.until === undefined || from < hold.until);
}

/** Returns the commands that prepare and end the visible prepared transactions. Their labels take priority. */
function twoPhaseCommands({ layout }: Picture): Set<RunOperation | undefined> {
  const spans = layout.services.flatMap(({ rows }) =>
    rows.flatMap(({ lane }) => (lane && isPreparedKey(lane.key) ? lane.spans : [])),
  );
  return new Set(spans.flatMap(({ begin, end }) => [begin.by, end?.by]));
}
