/** Converts between times and screen positions, and chooses the axis ticks. */

export interface Scale {
  /** Times at the left and right edges, in nanoseconds. */
  readonly start: number;
  readonly end: number;
  /** Positions of the left and right edges, in pixels. */
  readonly left: number;
  readonly right: number;
  /** Returns a time's position in pixels, clamped to the edges. */
  x(time: number): number;
  /** Returns the time at a position, clamped to the axis. */
  time(x: number): number;
  /** Returns whether a time, or any part of an interval, is on the axis. */
  shows(from: number, to?: number): boolean;
}

/** @param end the end time in nanoseconds, which must be greater than `start` */
export function scaleOf(end: number, left: number, right: number, start = 0): Scale {
  const width = right - left;
  return {
    start,
    end,
    left,
    right,
    x: (time) => left + ((Math.min(Math.max(time, start), end) - start) / (end - start)) * width,
    time: (x) => start + Math.min(Math.max((x - left) / width, 0), 1) * (end - start),
    shows: (from, to = from) => from <= end && to >= start,
  };
}

/**
 * The preset axis lengths for a live run, in seconds. Using a few fixed lengths avoids constantly rescaling the
 * timeline.
 */
const liveEnds = [1, 2, 4, 8, 15, 30, 60, 120, 240, 480];

/**
 * Returns the axis end time in nanoseconds. During a live run, the axis leaves room for new events. After the run, the
 * axis ends just past the last event.
 */
export function fittingEnd(now: number, live: boolean): number {
  if (!live) return Math.max(Math.round(now * 1.015), 1e6);
  const seconds = now / 1e9;
  return (liveEnds.find((end) => end >= seconds * 1.04 + 0.1) ?? seconds * 1.2) * 1e9;
}

export interface Tick {
  readonly time: number;
  readonly label: string;
}

/** Returns the shortest round interval, in nanoseconds, that is at least `gap` pixels wide. */
export function tickStep({ start, end, left, right }: Scale, gap: number): number {
  const least = ((end - start) / (right - left)) * gap;
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5, 10].map((n) => n * power).find((n) => n >= least) ?? 10 * power;
}

/** Returns ticks at round times, at least `gap` pixels apart. */
export function ticksOf(scale: Scale, gap = 58): Tick[] {
  const step = tickStep(scale, gap);
  const unit = scale.end >= 1e9 ? { name: 's', ns: 1e9 } : { name: 'ms', ns: 1e6 };
  const decimals = Math.max(0, -Math.floor(Math.log10(step / unit.ns) + 1e-9));
  const ticks: Tick[] = [];
  for (let i = Math.ceil(scale.start / step); i * step <= scale.end; i++) {
    ticks.push({ time: i * step, label: i === 0 ? '0' : `${((i * step) / unit.ns).toFixed(decimals)} ${unit.name}` });
  }
  return ticks;
}
