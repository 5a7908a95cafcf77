/**
 * Draws a bar for each period when a client believes that it holds a lock. The bar is solid while the lease is valid.
 * After the lease expires, the bar is hatched until the client releases the lock or exits.
 */
import { type SVGTemplateResult, svg } from 'lit';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { Hold } from '../model/run-types.ts';
import { covers } from '../model/state-at-time.ts';
import type { Picture } from './drawing-context.ts';
import type { ClientRow } from './layout.ts';
import { addRenewals } from './lease-shape.ts';
import { bar as barPath, box, horizontal, Paths, vertical } from './svg-paths.ts';
import { textWidth } from './text-width.ts';

/** Bars less than this many pixels apart are drawn as one. */
const minGap = 3;

interface Label {
  readonly text: string;
  readonly style: string;
  readonly x: number;
}

export function holdBars(picture: Picture, row: ClientRow): SVGTemplateResult {
  const { scale, frame } = picture;
  const paths = new Paths();
  const labels: Label[] = [];
  let last = Number.NEGATIVE_INFINITY;
  for (const hold of row.lane.holds) {
    if (!scale.shows(hold.from, hold.until ?? frame.now)) continue;
    const from = Math.max(scale.x(hold.from), last);
    const until = scale.x(hold.until ?? frame.now);
    if (until - last < minGap) continue;
    last = Math.max(until, from + 1.5);
    labels.push(...drawHold(picture, row, hold, from, until, paths));
  }
  for (const work of row.lane.works) drawWork(picture, row, work, paths);
  const y = row.bar + row.barHeight / 2;
  return svg`${paths.draw()}
    ${labels.map(({ text, style, x }) => svg`<text class=${style} x=${x} y=${y} dy=".34em">${text}</text>`)}`;
}

/** Adds the bar for `hold` to `paths`, and returns the labels that fit inside the bar. Compact lanes have no labels. */
function drawHold(picture: Picture, row: ClientRow, hold: Hold, from: number, until: number, paths: Paths): Label[] {
  const { scale, frame, bold } = picture;
  const { bar: y, barHeight: height } = row;
  const right = Math.max(from, hold.leaseEnd === undefined ? until : Math.min(until, scale.x(hold.leaseEnd)));
  const beyond = until - right;
  const isExpiredBeforeView = hold.leaseEnd !== undefined && hold.leaseEnd < scale.start;
  if (!isExpiredBeforeView) paths.add('hold', from, barPath(from, y, Math.max(1.5, right - from), height, beyond > 1));
  if (beyond > 1) {
    paths.add('beyond', right, box(right, y + 0.5, beyond, height - 1));
    if (!isExpiredBeforeView) paths.add('lease-end', right, vertical(right, y - 4, y + height + 4));
  }
  const leases = hold.leases.filter((lease) => covers({ from: hold.from, to: hold.until }, lease.from));
  addRenewals(paths, scale, leases, y + 1);
  const { fence } = hold.acquire;
  const fenced = `${frame.t.holdsBar} · ${frame.t.store.token(fence ?? '')}`;
  const holds = fence && right - from > textWidth(fenced, bold) + 12 ? fenced : frame.t.holdsBar;
  const pieces = [
    { text: holds, style: 'bar-text', x: from + 7, room: right - from },
    { text: frame.t.believesBar, style: 'beyond-text', x: right + 7, room: beyond },
  ];
  return height < 14 ? [] : pieces.filter(({ text, room }) => room > 30 && room > textWidth(text, bold) + 12);
}

/** Draws a client's work as a line inside its bar. */
function drawWork(
  { scale, frame }: Picture,
  { lane, bar, barHeight }: ClientRow,
  work: RunOperation,
  paths: Paths,
): void {
  const from = scale.x(work.from);
  const to = scale.x(work.to ?? lane.exit?.time ?? frame.now);
  if (to - from > minGap) paths.add('work', from, horizontal(bar + barHeight - 4, from + 1.5, to - 1.5));
}
