/**
 * Draws the elements that span several lanes: the violation band and the command arrows. Each arrow connects a command
 * to its effect on a server.
 */

import { nothing, type SVGTemplateResult, svg } from 'lit';
import { refs } from '../descriptions/tooltip-content.ts';
import { isInViolation, isUnresolved, violationText } from '../descriptions/violation-label.ts';
import type { LaneChange } from '../model/lane-change.ts';
import { colourClass, type Picture } from './drawing-context.ts';
import type { ClientRow, KeyRow } from './layout.ts';
import { arrowGroup, arrowTip, Paths, vertical } from './svg-paths.ts';
import { textWidth } from './text-width.ts';

/**
 * Minimum distance between arrows in pixels. An arrow that is too close to the previous arrow is omitted, unless the
 * verdict blames its command.
 */
const minGap = 5;

/** Draws an arrow from each command to the change that it caused. */
export function commandArrows(picture: Picture): SVGTemplateResult[] {
  const { layout, scale, blamedIds, model } = picture;
  const [lines, tips] = [new Paths(), new Paths()];
  for (const row of layout.services.flatMap((group) => group.rows)) {
    const last = new Map<string, number>();
    for (const change of changesOf(row)) {
      const { by } = change;
      if (!by) continue;
      // A statement can wait for a long time before it changes a row.
      const start = layout.beside ? Math.min(by.to ?? by.from, change.time) : by.from;
      if (!scale.shows(start) || !scale.shows(change.time)) continue;
      const x = scale.x(start);
      const blamed = blamedIds.has(by.op);
      if (!blamed && x - (last.get(by.process) ?? Number.NEGATIVE_INFINITY) < minGap) continue;
      const client = layout.clients.find((c) => c.lane.process === by.process);
      if (!client) continue;
      last.set(by.process, x);
      const style = blamed ? 'guilty' : colourClass(model, by.process);
      const to = scale.x(change.time);
      lines.add(
        style,
        x,
        `${vertical(x, client.bar + client.barHeight, row.bar - 12)}L${to.toFixed(1)} ${row.bar - 5}`,
      );
      tips.add(style, x, arrowTip(to, row.bar - 1));
    }
  }
  // Draw the blamed command's arrow on top.
  const styles = lines.styles().toSorted((a, b) => Number(a === 'guilty') - Number(b === 'guilty'));
  return styles.map((style) => arrowGroup(`thread ${style}`, lines.of(style), tips.of(style)));
}

function* changesOf({ lane }: KeyRow): Generator<LaneChange> {
  for (const span of lane?.spans ?? []) {
    yield span.begin;
    if (span.end) yield span.end;
  }
}

/** Draws a band across the lanes involved in the violation. */
export function violationBand({ model, layout, scale }: Picture): SVGTemplateResult | typeof nothing {
  const { verdict } = model;
  if (!verdict?.interval || verdict.outcome !== 'violated') return nothing;
  const { from } = verdict.interval;
  const to = isUnresolved(model) ? Number.POSITIVE_INFINITY : verdict.interval.to;
  if (!scale.shows(from, to)) return nothing;
  const edges = [from, to].filter((time) => scale.shows(time));
  const x = scale.x(from);
  const width = Math.max(2, scale.x(to) - x);
  return svg`<g class="violation" data-ref=${refs.violation}>${runs(concerned(model, layout.clients)).map(
    ([top, bottom]) => svg`<rect class="band" x=${x} y=${top} width=${width} height=${bottom - top}></rect>
      <path class="band-edge" d=${edges.map((time) => vertical(scale.x(time), top, bottom)).join('')}></path>`,
  )}</g>`;
}

/** Draws the band's label, which goes on top of the lanes. */
export function violationLabel({ model, layout, scale, frame, bold }: Picture): SVGTemplateResult | typeof nothing {
  const { verdict } = model;
  const rows = concerned(model, layout.clients);
  const top = rows[0]?.top;
  if (!verdict?.interval || verdict.outcome !== 'violated' || top === undefined) return nothing;
  const { from, to } = verdict.interval;
  if (!scale.shows(from, to)) return nothing;
  const text = violationText(model, frame.t);
  const width = textWidth(text, bold) + 16;
  const middle = (scale.x(from) + scale.x(to)) / 2;
  const x = Math.min(Math.max(middle - width / 2, layout.left), layout.right - width);
  return svg`<g class="violation-label" data-ref=${refs.violation}>
    <rect x=${x} y=${top - 2} width=${width} height="16" rx="8"></rect>
    <text x=${x + width / 2} y=${top + 6} dy=".34em">${text}</text>
  </g>`;
}

/** Returns the lanes of the operations that the verdict cites as evidence. */
function concerned(model: Picture['model'], rows: readonly ClientRow[]): ClientRow[] {
  return rows.filter(({ lane }) => isInViolation(model, lane.process));
}

/** Merges adjacent rows into vertical ranges. */
function runs(rows: readonly ClientRow[]): [top: number, bottom: number][] {
  const joined: [number, number][] = [];
  for (const { top, bottom } of rows) {
    const last = joined.at(-1);
    if (last?.[1] === top) last[1] = bottom;
    else joined.push([top, bottom]);
  }
  return joined;
}
