/** The locks in a client's hands: solid while they are its own, hatched from the end of the lease to when it learns of it. */
import { type SVGTemplateResult, svg } from 'lit';
import type { Hold, Operation } from '../model/run-types.ts';
import type { Picture } from './drawing-context.ts';
import type { ClientRow } from './layout.ts';
import { bar as barPath, box, horizontal, Paths, vertical } from './svg-paths.ts';
import { textWidth } from './text-width.ts';

/** Bars closer together than this are drawn as one, px. */
const least = 3;

interface Words {
  readonly text: string;
  readonly style: string;
  readonly x: number;
}

export function holdBars(picture: Picture, row: ClientRow): SVGTemplateResult {
  const { scale, frame } = picture;
  const paths = new Paths();
  const words: Words[] = [];
  let last = Number.NEGATIVE_INFINITY;
  for (const hold of row.lane.holds) {
    const from = Math.max(scale.x(hold.from), last);
    const until = scale.x(hold.until ?? frame.now);
    if (until - last < least) continue;
    last = Math.max(until, from + 1.5);
    words.push(...drawHold(picture, row, hold, from, until, paths));
  }
  for (const work of row.lane.works) drawWork(picture, row, work, paths);
  const y = row.bar + row.barHeight / 2;
  return svg`${paths.draw()}
    ${words.map(({ text, style, x }) => svg`<text class=${style} x=${x} y=${y} dy=".34em">${text}</text>`)}`;
}

/** Adds a hold to the paths; returns the words there is room for. A flat row speaks by its bars alone. */
function drawHold(picture: Picture, row: ClientRow, hold: Hold, from: number, until: number, paths: Paths): Words[] {
  const { scale, frame, bold } = picture;
  const { bar: y, barHeight: height } = row;
  const right = Math.max(from, hold.leaseEnd === undefined ? until : Math.min(until, scale.x(hold.leaseEnd)));
  const beyond = until - right;
  paths.add('hold', from, barPath(from, y, Math.max(1.5, right - from), height, beyond > 1));
  if (beyond > 1) {
    paths.add('beyond', right, box(right, y + 0.5, beyond, height - 1));
    paths.add('lease-end', right, vertical(right, y - 4, y + height + 4));
  }
  const { fence } = hold.acquire;
  const fenced = `${frame.t.holdsBar} · ${frame.t.store.token(fence ?? '')}`;
  const holds = fence && right - from > textWidth(fenced, bold) + 12 ? fenced : frame.t.holdsBar;
  const pieces = [
    { text: holds, style: 'bar-text', x: from + 7, room: right - from },
    { text: frame.t.believesBar, style: 'beyond-text', x: right + 7, room: beyond },
  ];
  return height < 14 ? [] : pieces.filter(({ text, room }) => room > 30 && room > textWidth(text, bold) + 12);
}

/** The work that a client does, as a line in its bar. */
function drawWork({ scale, frame }: Picture, { lane, bar, barHeight }: ClientRow, work: Operation, paths: Paths): void {
  const from = scale.x(work.from);
  const to = scale.x(work.to ?? lane.exit?.time ?? frame.now);
  if (to - from > least) paths.add('work', from, horizontal(bar + barHeight - 4, from + 1.5, to - 1.5));
}
