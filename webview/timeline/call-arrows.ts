/** The threads between processes of services: from a call to its handling. */
import type { SVGTemplateResult } from 'lit';
import { colourClass, type Picture } from './drawing-context.ts';
import type { ClientRow } from './layout.ts';
import { arrowGroup, Paths } from './svg-paths.ts';

/** Threads closer together than this are left out, px. */
const least = 5;

/** A thread from where each call was sent to where the other process began with it. One that never arrived has none. */
export function callArrows({ model, layout, scale }: Picture): SVGTemplateResult[] {
  if (!model.header.parts) return [];
  const rows = new Map(layout.clients.map((row) => [row.lane.process, row]));
  const [lines, tips] = [new Paths(), new Paths()];
  const last = new Map<string, number>();
  for (const handling of model.operations.values()) {
    const call = handling.parent === undefined ? undefined : model.operations.get(handling.parent);
    if (call?.service !== handling.process) continue;
    const [caller, called] = [rows.get(call.process), rows.get(handling.process)];
    const [from, to] = [scale.x(call.from), scale.x(handling.from)];
    const link = `${call.process}>${handling.process}`;
    if (!caller || !called || from - (last.get(link) ?? Number.NEGATIVE_INFINITY) < least) continue;
    last.set(link, from);
    const style = colourClass(model, call.process);
    const [line, tip] = thread(caller, called, from, to);
    lines.add(style, from, line);
    tips.add(style, from, tip);
  }
  return lines.styles().map((style) => arrowGroup(`thread call ${style}`, lines.of(style), tips.of(style)));
}

/** Straight along the time of the call, and over to that of its handling at the end. */
function thread(caller: ClientRow, called: ClientRow, from: number, to: number): readonly [line: string, tip: string] {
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
