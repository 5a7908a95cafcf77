/**
 * Tracks the playhead and the visible time range. Pausing the view copies the recording, so that new events cannot
 * evict the events on screen.
 */
import type { WarningRecord } from '../../../src/common/protocol/inspector/records.ts';
import type { Inspection } from '../../../src/common/protocol/inspector/state.ts';
import type { Filter } from './filter.ts';
import { Recording } from './recording.ts';
import type { Span } from './spans.ts';

/** Initial and minimum length of the visible time range, in nanoseconds. */
const lengths = { initial: 30e9, shortest: 10e6 } as const;

interface Pause {
  readonly recording: Recording;
  readonly end: number;
  at: number;
  start: number;
  length: number;
  selected: Span | undefined;
}

const clamp = (value: number, low: number, high: number): number => Math.max(low, Math.min(value, high));

export class Playback {
  /** The recording that receives new events. Replacing it does not affect a paused view. */
  source: Recording;
  #now: number;
  #length: number = lengths.initial;
  #pause: Pause | undefined;

  constructor(inspection: Inspection) {
    this.source = new Recording(inspection);
    this.#now = inspection.now;
  }

  get isPaused(): boolean {
    return this.#pause !== undefined;
  }

  get recording(): Recording {
    return this.#pause?.recording ?? this.source;
  }

  get selected(): Span | undefined {
    return this.#pause?.selected;
  }

  /**
   * The timeline's end time. When all spans have ended, this time stops advancing so that the latest activity does not
   * scroll out of view.
   */
  get end(): number {
    const { lastTime, spans } = this.source;
    return this.#pause?.end ?? clamp(this.#now, lastTime, spans.hasOpen ? Infinity : lastTime + this.#length / 30);
  }

  /** Whether the timeline keeps advancing even if no events arrive. */
  get isMoving(): boolean {
    return !this.#pause && this.end >= this.#now;
  }

  get at(): number {
    return this.#pause?.at ?? this.end;
  }

  /** Events that the timeline does not draw, such as a pool's pings, do not push the latest span out of view. */
  get range(): { readonly start: number; readonly length: number } {
    const { hasOpen, lastEnd = Infinity } = this.source.spans;
    const end = Math.min(this.end, hasOpen ? Infinity : lastEnd + this.#length / 30);
    return this.#pause ?? { start: Math.max(0, end - this.#length), length: this.#length };
  }

  advance(now: number): void {
    this.#now = now;
  }

  pause(): Pause {
    const { end, source, range } = this;
    this.#pause ??= {
      recording: new Recording(source.toInspection(end), source.colours),
      end,
      at: end,
      ...range,
      selected: undefined,
    };
    return this.#pause;
  }

  resume(): void {
    this.#pause = undefined;
  }

  seek(time: number, selected?: Span): void {
    const pause = this.pause();
    pause.at = clamp(time, pause.recording.from, pause.end);
    pause.selected = selected;
    if (pause.at < pause.start || pause.at > pause.start + pause.length) this.#scrollTo(pause.at - pause.length / 2);
  }

  /**
   * Selects a span and moves the playhead to `near`. The time is clamped to the period when the span is listed in the
   * tables.
   */
  select(span: Span, near: number): void {
    this.seek(clamp(near, span.seenAt, span.to - 1), span);
  }

  showWarning({ id, time }: WarningRecord): void {
    const spans = this.pause().recording.spans.all;
    const mark = spans.findLast(({ subject }) => subject.group === 'warning' && subject.record.id === id);
    this.seek(mark?.from ?? time, mark);
  }

  /** Moves the playhead in the given direction to the nearest time at which a matching span starts or ends. */
  step(direction: 1 | -1, matches: Filter): void {
    const { recording, at } = this.pause();
    let nearest = direction * Infinity;
    let selected: Span | undefined;
    for (const span of recording.spans.all) {
      for (const time of [span.seenAt, span.to]) {
        const isNearer = (time - at) * direction > 0 && (nearest - time) * direction >= 0;
        if (isNearer && matches(span.subject.record)) [nearest, selected] = [time, span];
      }
    }
    this.seek(nearest, selected);
  }

  /**
   * Zooms the timeline. A factor below 1 zooms in.
   * @param around the time that stays at the same position on screen
   */
  zoom(factor: number, around = this.at): void {
    const { start, length } = this.range;
    const zoomed = clamp(length * factor, lengths.shortest, Math.max(lengths.initial, this.end - this.recording.from));
    if (this.#pause) {
      this.#pause.length = zoomed;
      this.#scrollTo(around - ((around - start) / length) * zoomed);
      this.pan(0);
    } else this.#length = zoomed;
  }

  /** Scrolls the timeline by the given number of nanoseconds. Moves the playhead if necessary to keep it in view. */
  pan(by: number): void {
    const pause = this.pause();
    this.#scrollTo(pause.start + by);
    pause.at = clamp(pause.at, pause.start, pause.start + pause.length);
  }

  /** Shows all retained activity. */
  fit(): void {
    const { end, recording } = this;
    const first = Math.max(recording.from, recording.spans.all[0]?.from ?? 0);
    this.zoom(((end - first) * 1.05) / this.range.length);
    if (this.#pause) this.pan(Infinity);
  }

  #scrollTo(start: number): void {
    const pause = this.pause();
    pause.start = clamp(start, pause.recording.from, pause.end - pause.length);
  }
}
