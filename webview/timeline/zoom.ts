/** Computes the interval that a zoomed timeline shows. All times are in nanoseconds. */
import type { Frame, TimeRange } from '../state/frame.ts';

type Viewport = Pick<Frame, 'zoom' | 'axisEnd' | 'at'>;

/** The shortest interval that can fill the timeline. */
export const shortestRange = 2e6;

export function visibleRange({ zoom, axisEnd }: Viewport): TimeRange {
  return (zoom && within(zoom.from, zoom.to - zoom.from, axisEnd)) ?? { from: 0, to: axisEnd };
}

/**
 * Multiplies the length of the visible interval by `factor`. Returns undefined if the whole run fits.
 * @param around the time that stays in place. Defaults to the playhead, or to the center if the playhead is out of view.
 */
export function zoomed(viewport: Viewport, factor: number, around = viewport.at): TimeRange | undefined {
  const { from, to } = visibleRange(viewport);
  const fixed = around >= from && around <= to ? around : (from + to) / 2;
  const length = Math.max(shortestRange, (to - from) * factor);
  return within(fixed - ((fixed - from) / (to - from)) * length, length, viewport.axisEnd);
}

/** Moves the visible interval by a fraction of its length. */
export function panned(viewport: Viewport, fraction: number): TimeRange | undefined {
  const { from, to } = visibleRange(viewport);
  return within(from + (to - from) * fraction, to - from, viewport.axisEnd);
}

/** Centers the visible interval on the playhead if the playhead has left it. */
export function followingPlayhead({ zoom, at, axisEnd }: Viewport): TimeRange | undefined {
  if (!zoom || (at >= zoom.from && at <= zoom.to)) return zoom;
  const length = zoom.to - zoom.from;
  return within(at - length / 2, length, axisEnd);
}

function within(start: number, length: number, end: number): TimeRange | undefined {
  if (length > end * 0.999) return undefined;
  const from = Math.round(Math.min(Math.max(start, 0), end - length));
  return { from, to: from + Math.round(length) };
}
