/** Arrows for calls between service processes. */
import type { SVGTemplateResult } from 'lit';
import { colourClass, type Picture } from './drawing-context.ts';
import type { ClientRow } from './layout.ts';
import { arrowGroup, Paths } from './svg-paths.ts';

/** Minimum distance between arrows in pixels. Closer arrows are omitted. */
const minGap = 5;

/**
 * Draws an arrow from each call to the point where its handler starts. No arrow is drawn if the request never reached
 * the service.
 */
export function callArrows({ model, layout, scale }: Picture): SVGTemplateResult[] {
  if (!model.header.parts) return [];
  const rows = new Map(layout.clients.map((row) => [row.lane.process, row]));
  const [lines, tips] = [new Paths(), new Paths()];
  const last = new Map<string, number>();
  for (const handling of model.operations.values()) {
    const call = model.parentOf(handling);
    if (call?.service !== handling.process || !scale.shows(call.from) || !scale.shows(handling.from)) continue;
    const [caller, called] = [rows.get(call.process), rows.get(handling.process)];
    const [from, to] = [scale.x(call.from), scale.x(handling.from)];
    const link = `${call.process}>${handling.process}`;
    if (!caller || !called || from - (last.get(link) ?? Number.NEGATIVE_INFINITY) < minGap) continue;
    last.set(link, from);
    const style = colourClass(model, call.process);
    const [line, tip] = arrowPath(caller, called, from, to);
    lines.add(style, from, line);
    tips.add(style, from, tip);
  }
  return lines.styles().map((style) => arrowGroup(`thread call ${style}`, lines.of(style), tips.of(style)));
}

/**
 * Returns the SVG paths for a call arrow. The arrow leaves the caller's lane vertically, then bends toward the point
 * where the handler starts.
 */
function arrowPath(
  caller: ClientRow,
  called: ClientRow,
  from: number,
  to: number,
): readonly [line: string, tip: string] {
  const down = called.top > caller.top ? 1 : -1;
  const middle = (row: ClientRow): number => row.bar + row.barHeight / 2;
  const end = middle(called) - down * 2;
  const x = from.toFixed(1);
  const over = to.toFixed(1);
  return [
    `M${x} ${middle(caller)}V${end - down * 12}L${over} ${end - down * 4}`,
    `M${over} ${end}l-3.2 ${-down * 5}h6.4z`,
  ];
}
