/** Positions the service graph's nodes and arrows, in pixels. */
import type { Arrow, Flow } from './models/service-graph.ts';

export interface Box {
  readonly x: number;
  readonly y: number;
  readonly width: number;
  readonly height: number;
  readonly column: number;
}

export interface GraphLayout {
  readonly width: number;
  readonly height: number;
  readonly boxes: ReadonlyMap<string, Box>;
}

export interface DrawnArrow {
  readonly arrow: Arrow;
  readonly path: string;
  readonly tip: string;
  readonly middle: readonly [x: number, y: number];
}

const node = { height: 42, gap: 14, least: 106, most: 210 } as const;
/** Minimum gap between columns. */
const gap = 48;
/** Space needed above the nodes for each arrow that skips a column. */
const passing = 14;

/** Positions the nodes, or returns undefined if the columns do not fit within the width. */
export function layoutNodes(flow: Flow, width: number): GraphLayout | undefined {
  const { columns } = flow;
  const each = Math.min(node.most, Math.floor((width - (columns.length - 1) * gap) / columns.length));
  if (each < node.least) return undefined;
  const rows = Math.max(...columns.map((names) => names.length));
  const top = flow.arrows.filter((arrow) => passes(flow, arrow)).length * passing + 4;
  const inner = rows * (node.height + node.gap) - node.gap;
  const step = columns.length > 1 ? (width - each) / (columns.length - 1) : 0;
  const boxes = new Map<string, Box>();
  for (const [column, nodes] of columns.entries()) {
    const used = nodes.length * (node.height + node.gap) - node.gap;
    for (const [row, { name }] of nodes.entries()) {
      const y = top + (inner - used) / 2 + row * (node.height + node.gap);
      boxes.set(name, { x: Math.round(column * step), y, width: each, height: node.height, column });
    }
  }
  return { width, height: top + inner + 4, boxes };
}

/** Returns whether an arrow skips a column. */
function passes({ columns }: Flow, { from, to }: Arrow): boolean {
  const column = (name: string): number => columns.findIndex((nodes) => nodes.some((one) => one.name === name));
  return column(to) - column(from) > 1;
}

/**
 * Computes the arrows' paths. Arrows that attach to the same side of a box are evenly spaced. Their order matches the
 * vertical order of the boxes at their other ends.
 */
export function layoutArrows(flow: Flow, boxes: ReadonlyMap<string, Box>): DrawnArrow[] {
  const ends = flow.arrows.flatMap((arrow) => {
    const [a, b] = [boxes.get(arrow.from), boxes.get(arrow.to)];
    return a && b ? [{ arrow, a, b, over: passes(flow, arrow) }] : [];
  });
  let lane = 0;
  return ends.map(({ arrow, a, b, over }): DrawnArrow => {
    // An arrow that skips a column is routed above the boxes, so give it the topmost attachment point at each end.
    const leaving = ends.filter((one) => one.a === a).sort((p, q) => rank(p.over, p.b) - rank(q.over, q.b));
    const coming = ends.filter((one) => one.b === b).sort((p, q) => rank(p.over, p.a) - rank(q.over, q.a));
    const [y1, y2] = [port(a, leaving, arrow), port(b, coming, arrow)];
    const [x1, x2] = [a.x + a.width, b.column > a.column ? b.x - 5 : b.x + b.width + 5];
    const tip = b.column > a.column ? `M${x2 + 5} ${y2}l-6 -3.5v7Z` : `M${x2 - 5} ${y2}l6 -3.5v7Z`;
    if (over) {
      const y = 5 + passing * lane++;
      const bend = gap / 2;
      const path = `M${x1} ${y1}C${x1 + bend} ${y1} ${x1} ${y} ${x1 + gap} ${y}H${x2 - gap}C${x2} ${y} ${x2 - bend} ${y2} ${x2} ${y2}`;
      return { arrow, path, tip, middle: [(x1 + x2) / 2, y + 3] };
    }
    // An arrow between two boxes in the same column curves outward. Downward arrows curve more than upward arrows, so
    // that calls in opposite directions do not overlap.
    const pull = b.column > a.column ? (x2 - x1) / 2 : b.y > a.y ? gap : gap / 2;
    const path = `M${x1} ${y1}C${x1 + pull} ${y1} ${x2 + (b.column > a.column ? -pull : pull)} ${y2} ${x2} ${y2}`;
    const bulge = b.column > a.column ? 0 : pull * 0.75;
    return { arrow, path, tip, middle: [(x1 + x2) / 2 + bulge, (y1 + y2) / 2] };
  });
}

function rank(over: boolean, { y }: Box): number {
  return over ? y - 10_000 : y;
}

function port({ y, height }: Box, ends: readonly { readonly arrow: Arrow }[], arrow: Arrow): number {
  const index = ends.findIndex((one) => one.arrow === arrow);
  return Math.round(y + (height * (index + 1)) / (ends.length + 1));
}
