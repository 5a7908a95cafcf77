/** Assigns spans to a limited number of lanes and converts the spans to bars. A lane has at most one bar per pixel. */

import { asParty, collapse, waitKey } from '../../../src/common/inspector/crowds.ts';
import type { Scale } from '../../timeline/scale.ts';
import type { Group, Span } from '../model/spans.ts';

export interface Lane {
  readonly id: string;
  readonly group: Group;
  /** How many locks or sessions share the lane. */
  readonly members: number;
  readonly spans: Span[];
  /** The lane IDs of the sessions that this lane collapses, because they waited for the same thing. */
  readonly crowd?: ReadonlySet<string>;
}

/** Maximum number of dedicated lanes per group. The group's remaining spans share one additional lane. */
const limits: readonly (readonly [Group, number])[] = [
  ['lock', 7],
  ['transaction', 3],
  ['fault', 1],
  ['warning', 1],
];

export const sharedLaneId = (group: Group): string => `${group}-others`;

/** Minimum width of a span in pixels. */
export const minimumWidth = 3;

/**
 * @param previous the lane IDs from the previous frame. These lanes keep their order as long as they have visible
 * spans.
 * @param separateWaiters how many members of each crowd also get their own lane
 */
export function lanesOf(visible: readonly Span[], previous: readonly string[], separateWaiters = 0): Lane[] {
  const crowds = crowdLanes(visible, separateWaiters);
  const rest = visible.filter(({ lane }) => !crowds.some(({ crowd }) => crowd?.has(lane)));
  const groups = Map.groupBy(rest, ({ subject }) => subject.group);
  return limits.flatMap(([group, limit]) => {
    const all = groups.get(group) ?? [];
    const byLane = Map.groupBy(all, ({ lane }) => lane);
    const own = new Set(previous.filter((id) => byLane.has(id)));
    if (own.size < Math.min(limit, byLane.size)) {
      const ids = [...byLane.keys()];
      // Prefer lanes with open spans, followed by the newest lanes, because they will stay in view the longest.
      const open = all.filter(({ to }) => to === Infinity).map(({ lane }) => lane);
      for (const id of ids.length > limit ? [...open, ...ids.slice(-limit)] : ids) {
        if (own.size < limit) own.add(id);
      }
    }
    const lanes = [...own].map((id) => ({ id, group, members: 1, spans: byLane.get(id) ?? [] }));
    const members = byLane.size - own.size;
    if (members > 0)
      lanes.push({ id: sharedLaneId(group), group, members, spans: all.filter(({ lane }) => !own.has(lane)) });
    return group === 'transaction' ? [...lanes, ...crowds] : lanes;
  });
}

const maxCrowds = 3;

function crowdLanes(visible: readonly Span[], separateWaiters: number): Lane[] {
  const group = 'transaction';
  const sessions = Map.groupBy(
    visible.filter(({ subject }) => subject.group === group),
    ({ lane }) => lane,
  );
  const spansOf = (id: string): Span[] => sessions.get(id) ?? [];
  const keyOf = (id: string): string | undefined => {
    const subject = spansOf(id).findLast(({ kind }) => kind === 'wait')?.subject;
    return subject?.group === group ? waitKey(asParty(subject.record)) : undefined;
  };
  return collapse([...sessions.keys()], keyOf)
    .filter((ids) => ids.length > 1)
    .slice(0, maxCrowds)
    .flatMap((ids): Lane[] => [
      { id: `crowd ${keyOf(ids[0])}`, group, members: ids.length, spans: ids.flatMap(spansOf), crowd: new Set(ids) },
      ...ids.slice(0, separateWaiters).map((id): Lane => ({ id, group, members: 1, spans: spansOf(id) })),
    ]);
}

export interface Bar {
  readonly span: Span;
  readonly left: number;
  right: number;
}

export function barOf(span: Span, scale: Scale, end: number): Bar {
  const left = Math.min(Math.floor(scale.x(span.from)), scale.right - minimumWidth);
  // Subtract one pixel to leave a gap between consecutive spans.
  return { span, left, right: Math.max(Math.floor(scale.x(Math.min(span.to, end))) - 1, left + minimumWidth) };
}

/**
 * Returns a bar for each visible part of a span. Where spans overlap, short spans are placed in front so that long
 * spans cannot hide them.
 */
export function barsOf(spans: readonly Span[], scale: Scale, end: number): Bar[] {
  if (spans.length === 0) return [];
  const pixels = new Int32Array(scale.right).fill(-1);
  const short = pixels.slice();
  spans.forEach((span, i) => {
    if (span.to < scale.start) return;
    const { left, right } = barOf(span, scale, end);
    if (right - left > minimumWidth) pixels.fill(i, left, right);
    else for (let x = left; x < right; x++) short[x] = i;
  });
  const bars: Bar[] = [];
  for (let x = scale.left; x < scale.right; x++) {
    const index = (short[x] === -1 ? pixels[x] : short[x]) ?? -1;
    const span = index === -1 ? undefined : spans[index];
    if (!span) continue;
    const last = bars.at(-1);
    if (last?.span === span) last.right = x + 1;
    else bars.push({ span, left: x, right: x + 1 });
  }
  return bars;
}

/** Returns the span drawn at `x` or within a few pixels of it. */
export function spanNear(bars: readonly Bar[], x: number): Span | undefined {
  const distance = ({ left, right }: Bar): number => Math.max(left - x, x - right, 0);
  return bars.filter((bar) => distance(bar) <= 6).sort((a, b) => distance(a) - distance(b))[0]?.span;
}
