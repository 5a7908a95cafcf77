/** The time axis: where a time is on the screen, and which times are written on it. */

export interface Scale {
  /** Times at the left and right edges, ns. */
  readonly start: number;
  readonly end: number;
  /** Left and right edge, px. */
  readonly left: number;
  readonly right: number;
  /** px of a time, kept within the edges. */
  x(time: number): number;
  /** Time at a px, kept within the run. */
  time(x: number): number;
}

/** @param end ns, greater than `start` */
export function scaleOf(end: number, left: number, right: number, start = 0): Scale {
  const width = right - left;
  return {
    start,
    end,
    left,
    right,
    x: (time) => left + ((Math.min(Math.max(time, start), end) - start) / (end - start)) * width,
    time: (x) => start + Math.min(Math.max((x - left) / width, 0), 1) * (end - start),
  };
}

/** While a run is under way its axis ends at one of these, so that what is drawn stays where it is; seconds. */
const liveEnds = [1, 2, 4, 8, 15, 30, 60, 120, 240, 480];

/** Where the axis should end, ns: a little room while the run grows, close behind its last event once it has ended. */
export function fittingEnd(now: number, live: boolean): number {
  if (!live) return Math.max(Math.round(now * 1.015), 1e6);
  const seconds = now / 1e9;
  return (liveEnds.find((end) => end >= seconds * 1.04 + 0.1) ?? seconds * 1.2) * 1e9;
}

export interface Tick {
  readonly time: number;
  readonly label: string;
}

/** The shortest round interval that is at least `gap` px wide, ns. */
export function tickStep({ start, end, left, right }: Scale, gap: number): number {
  const least = ((end - start) / (right - left)) * gap;
  const power = 10 ** Math.floor(Math.log10(least));
  return [1, 2, 5, 10].map((n) => n * power).find((n) => n >= least) ?? 10 * power;
}

/** The times to write: round numbers, at least `gap` px apart. */
export function ticksOf(scale: Scale, gap = 58): Tick[] {
  const step = tickStep(scale, gap);
  const unit = scale.end >= 1e9 ? { name: 's', ns: 1e9 } : { name: 'ms', ns: 1e6 };
  const decimals = Math.max(0, -Math.floor(Math.log10(step / unit.ns) + 1e-9));
  const ticks: Tick[] = [];
  for (let i = 0; i * step <= scale.end; i++) {
    ticks.push({ time: i * step, label: i === 0 ? '0' : `${((i * step) / unit.ns).toFixed(decimals)} ${unit.name}` });
  }
  return ticks;
}
