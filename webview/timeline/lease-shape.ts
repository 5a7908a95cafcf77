/** Draws the time left on a lease, and its renewals. */
import type { Lease, Span } from '../model/run-types.ts';
import type { Picture } from './drawing-context.ts';
import type { KeyRow } from './layout.ts';
import type { Scale } from './scale.ts';
import { arrowTip, type Paths, px } from './svg-paths.ts';

/** Renewals less than this many pixels apart are drawn as one. */
const minGap = 3;
/**
 * The shape of a repeatedly renewed lease is split into segments of this width, in pixels. Only the last segment has to
 * be redrawn as the run continues.
 */
const piece = 80;

/** Draws a lease as a shape that starts at full height and tapers to zero when the lease expires. */
export function addLeaseShape(paths: Paths, style: string, { scale, frame }: Picture, span: Span, row: KeyRow): void {
  const { leases } = span;
  const bottom = row.bar + row.barHeight;
  const over = span.to ?? frame.now;
  const full = leases.reduce((max, { left }) => Math.max(max, left), 1);
  const point = (time: number, { from, left }: Lease): string => {
    const x = scale.x(time);
    return `L${px(x)} ${px(bottom - row.barHeight * Math.min(1, Math.max(0, from + left - scale.time(x)) / full))}`;
  };
  let [begun, drawn, edge] = [scale.x(span.from), Number.NEGATIVE_INFINITY, ''];
  const close = (x: number): void => {
    paths.add(style, begun, `M${px(begun)} ${bottom}${edge}V${bottom}Z`);
    [begun, edge] = [x, ''];
  };
  for (let i = 0; i < leases.length; i++) {
    const lease = leases[i] as Lease;
    const from = i === 0 ? span.from : lease.from;
    const to = Math.min(leases[i + 1]?.from ?? over, over);
    if (!scale.shows(from, to) || scale.x(to) - drawn < minGap) continue;
    drawn = scale.x(to);
    if (scale.x(from) - begun > piece) close(scale.x(from));
    edge += point(from, lease) + point(Math.min(to, lease.from + lease.left), lease);
  }
  close(drawn);
}

/** Marks each renewal with a triangle that points down at `y`. */
export function addRenewals(paths: Paths, scale: Scale, leases: readonly Lease[], y: number): void {
  let last = Number.NEGATIVE_INFINITY;
  for (const { from, isRenewal } of leases) {
    const x = scale.x(from);
    if (!isRenewal || !scale.shows(from) || x - last < minGap) continue;
    // A busy run has thousands of renewals, and integers are faster to format.
    last = Math.round(x);
    paths.add('renewal', last, arrowTip(last, y));
  }
}
