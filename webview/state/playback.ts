/** Where the playhead is: at the live edge while a run is under way; afterwards where a person puts it, or moving as time does. */
import type { HistoryEvent } from '../../src/protocol/history.ts';
import type { RunModel } from '../model/run-model.ts';
import { lastIndex } from '../model/sorted-lists.ts';

export const speeds = [1, 0.5, 0.25, 0.1] as const;
export type Speed = (typeof speeds)[number];

const time = (event: HistoryEvent): number => event.time;

export class Playback {
  /** undefined: at the end of what there is. */
  #at: number | undefined;
  playing = false;
  speed: Speed = 1;

  /** Back to the end: a new run, or another snapshot of it. */
  follow(): void {
    this.#at = undefined;
    this.playing = false;
  }

  /** The moment looked at, ns, when the picture reaches to `end`. */
  at(end: number): number {
    return Math.min(this.#at ?? end, end);
  }

  seek(at: number): void {
    this.playing = false;
    this.#at = Math.max(0, at);
  }

  /** Plays on, or from the beginning when it is at the end. */
  toggle(end: number): void {
    this.playing = !this.playing;
    if (this.playing && this.at(end) >= end) this.#at = 0;
  }

  nextSpeed(): void {
    this.speed = speeds[(speeds.indexOf(this.speed) + 1) % speeds.length] ?? 1;
  }

  /** `elapsed` ns of real time went by. */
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

/** Whether a step stops at an event: all but log lines, looks without a change, and attempts that came to nothing. */
export function isStep(model: RunModel, event: HistoryEvent): boolean {
  if (event.type === 'log' || event.type === 'verdict') return false;
  if (event.type === 'state') return event.cause !== 'seen';
  if (event.type !== 'invoke' && event.type !== 'ok') return true;
  const operation = model.operations.get(event.op);
  if (!operation || operation.parent === undefined) return true;
  return !(operation.outcome === 'ok' && operation.reply === null);
}

/** Whether an event changes who holds what or what is broken: where a far step stops. */
export function isMajorEvent(model: RunModel, event: HistoryEvent): boolean {
  if (event.type === 'fault') return true;
  if (event.type === 'life') return event.phase === 'exit';
  if (event.type === 'state') return isStep(model, event);
  return (
    (event.type === 'ok' && event.operation === 'acquire') || (event.type === 'invoke' && event.operation === 'release')
  );
}

/** Time of the next event at which to stop, ns; the run's edge when there is none. */
export function stepFrom(model: RunModel, at: number, direction: -1 | 1, far: boolean): number {
  const stops = far ? isMajorEvent : isStep;
  const here = lastIndex(model.events, at, time);
  for (let i = direction > 0 ? here + 1 : here; i >= 0 && i < model.events.length; i += direction) {
    const event = model.events[i] as HistoryEvent;
    if (event.time !== at && stops(model, event)) return event.time;
  }
  return direction > 0 ? model.end : 0;
}

/** The event that the read-out shows at `at`: the last one that a step would stop at. */
export function eventAt(model: RunModel, at: number): HistoryEvent | undefined {
  for (let i = lastIndex(model.events, at, time); i >= 0; i--) {
    const event = model.events[i] as HistoryEvent;
    if (isStep(model, event)) return event;
  }
  return undefined;
}
