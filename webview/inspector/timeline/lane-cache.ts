/** Keeps the lanes between live frames, so that the cost of a frame depends on the width and not on the number of spans. */
import type { Scale } from '../../timeline/scale.ts';
import type { Filter } from '../model/filter.ts';
import type { Span } from '../model/spans.ts';
import { type Lane, lanesOf, minimumWidth, sharedLaneId } from './lanes.ts';

/** The lanes are rebuilt after the timeline has advanced by this fraction of its length. */
const rebuildAfter = 1 / 30;

export class LaneCache {
  #lanes: Lane[] = [];
  #basis: { readonly inputs: readonly unknown[]; readonly now: number } | undefined;
  #read = 0;

  /** The most recently returned lanes. */
  get current(): readonly Lane[] {
    return this.#lanes;
  }

  /** Returns the lanes with every visible span, which selection requires. */
  exact(spans: readonly Span[], { start, end }: Scale, matches: Filter): readonly Lane[] {
    const visible = spans.filter((span) => span.to >= start && span.from <= end && matches(span.subject.record));
    this.#lanes = lanesOf(
      visible,
      this.#lanes.map(({ id }) => id),
    );
    this.#basis = undefined;
    return this.#lanes;
  }

  /** Returns the lanes without spans that other spans would cover. `spans` may only be appended to or replaced. */
  live(spans: readonly Span[], scale: Scale, matches: Filter, now: number): readonly Lane[] {
    const length = Math.round(scale.end - scale.start);
    const inputs = [spans, matches, length, scale.right];
    const basis = this.#basis;
    const isCurrent = basis?.inputs.every((input, i) => input === inputs[i]) && now - basis.now < length * rebuildAfter;
    if (!isCurrent || !this.#append(spans.slice(this.#read).filter(({ subject }) => matches(subject.record)))) {
      const cell = (minimumWidth * length) / (scale.right - scale.left);
      this.#lanes = this.exact(spans, scale, matches).map((lane) => ({ ...lane, spans: thinned(lane.spans, cell) }));
      this.#basis = { inputs, now };
    }
    this.#read = spans.length;
    return this.#lanes;
  }

  /** Returns false if a span needs a new lane. */
  #append(spans: readonly Span[]): boolean {
    for (const span of spans) {
      const shared = sharedLaneId(span.subject.group);
      const lane = this.#lanes.find(({ id }) => id === span.lane || id === shared);
      if (!lane) return false;
      lane.spans.push(span);
    }
    return true;
  }
}

/** Keeps one short span of each kind and cause per `cell` nanoseconds. */
function thinned(spans: readonly Span[], cell: number): Span[] {
  const cells = new Map<number, Span[]>();
  return spans.filter((span) => {
    if (span.to - span.from > cell) return true;
    const position = Math.floor(span.from / cell);
    const kept = cells.get(position) ?? [];
    if (kept.some(({ kind, cause }) => kind === span.kind && cause === span.cause)) return false;
    cells.set(position, [...kept, span]);
    return true;
  });
}
