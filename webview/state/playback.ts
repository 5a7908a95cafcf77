/** The playhead. It follows the end of a live run. After the run, the user can move it or replay the run. */
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { lastIndex } from '../../src/common/run-model/sorted-lists.ts';
import type { RunModel } from '../model/run-model.ts';

export const speeds = [1, 0.5, 0.25, 0.1] as const;
export type Speed = (typeof speeds)[number];

const time = (event: HistoryEvent): number => event.time;

export class Playback {
  /** The playhead time, or undefined to follow the end of the run. */
  #at: number | undefined;
  playing = false;
  speed: Speed = 1;

  /** Makes the playhead follow the end of the run again. This method is called for each new run or snapshot. */
  follow(): void {
    this.#at = undefined;
    this.playing = false;
  }

  /** Returns the playhead time in nanoseconds, capped at `end`. */
  at(end: number): number {
    return Math.min(this.#at ?? end, end);
  }

  seek(at: number): void {
    this.playing = false;
    this.#at = Math.max(0, at);
  }

  /** Starts or pauses playback. At the end of the run, playback starts from the beginning. */
  toggle(end: number): void {
    this.playing = !this.playing;
    if (this.playing && this.at(end) >= end) this.#at = 0;
  }

  nextSpeed(): void {
    this.speed = speeds[(speeds.indexOf(this.speed) + 1) % speeds.length] ?? 1;
  }

  /** Advances playback by `elapsed` nanoseconds of real time. */
  advance(elapsed: number, end: number): void {
    if (!this.playing) return;
    const at = this.at(end) + elapsed * this.speed;
    this.#at = at;
    if (at >= end) {
      this.#at = end;
      this.playing = false;
    }
  }
}

/**
 * Returns whether the playhead stops at an event when the user steps through a run. The playhead skips logs, the
 * verdict, sampled state and unsuccessful attempts.
 */
export function isStep(model: RunModel, event: HistoryEvent): boolean {
  if (event.type === 'log' || event.type === 'verdict') return false;
  if (event.type === 'state') return event.cause !== 'seen';
  if (event.type !== 'invoke' && event.type !== 'ok') return true;
  const operation = model.operations.get(event.op);
  if (!operation || operation.parent === undefined) return true;
  return !(operation.outcome === 'ok' && operation.reply === null);
}

/**
 * Returns whether an event is a fault, an exit, or a change in lock ownership or server state. When `far` is set,
 * {@link stepFrom} stops only at these events.
 */
export function isMajorEvent(model: RunModel, event: HistoryEvent): boolean {
  if (event.type === 'fault') return true;
  if (event.type === 'life') return event.phase === 'exit';
  if (event.type === 'state') return isStep(model, event);
  return (
    (event.type === 'ok' && event.operation === 'acquire') || (event.type === 'invoke' && event.operation === 'release')
  );
}

/**
 * Returns the playhead time after one step, in nanoseconds. If no event remains in that direction, returns the run's
 * start or end time.
 */
export function stepFrom(model: RunModel, at: number, direction: -1 | 1, far: boolean): number {
  const stops = far ? isMajorEvent : isStep;
  const here = lastIndex(model.events, at, time);
  for (let i = direction > 0 ? here + 1 : here; i >= 0 && i < model.events.length; i += direction) {
    const event = model.events[i] as HistoryEvent;
    if (event.time !== at && stops(model, event)) return event.time;
  }
  return direction > 0 ? model.end : 0;
}

/**
 * Returns the most recent event at time `at`, for display below the timeline. Only events that satisfy {@link isStep}
 * are considered.
 */
export function eventAt(model: RunModel, at: number): HistoryEvent | undefined {
  for (let i = lastIndex(model.events, at, time); i >= 0; i--) {
    const event = model.events[i] as HistoryEvent;
    if (isStep(model, event)) return event;
  }
  return undefined;
}
