/** An observation that outlives its connection: a server that steps down, or loses sight of the others, hangs up on everybody. */
import { setTimeout as delay } from 'node:timers/promises';
import { NoAnswer, within } from './limit.ts';
import type { Observation, Seen } from './service.ts';

/** Begins an observation and, if it was begun, calls `onBroken` once when its connection breaks, also by its being closed. */
export type Begin = (saw: (seen: Seen) => void, onBroken: () => void) => Promise<Observation>;

/** Between two tries to begin again, ms. */
const pause = 50;
/** A look does not wait for longer until it is begun again, ms. */
const patience = 4000;

class LastingObservation implements Observation {
  readonly #beginOnce: Begin;
  readonly #saw: (seen: Seen) => void;
  /** What is there, as it was told last. */
  #known: ReadonlyMap<string, Seen> = new Map();
  #current: Promise<Observation>;
  #closed = false;

  constructor(begin: Begin, saw: (seen: Seen) => void) {
    this.#beginOnce = begin;
    this.#saw = saw;
    this.#current = this.#begin();
  }

  async begun(): Promise<this> {
    await this.#current;
    return this;
  }

  async look(): Promise<void> {
    await (await within(patience, this.#current, () => new NoAnswer())).look();
  }

  async close(): Promise<void> {
    this.#closed = true;
    await (await this.#current.catch(() => undefined))?.close();
  }

  /** Begins, and tells what has gone since the last time; what is there is told by the observation itself. */
  async #begin(): Promise<Observation> {
    const before = this.#known;
    const now = new Map<string, Seen>();
    const observation = await this.#beginOnce(
      (seen) => {
        if (seen.value === null) now.delete(seen.key);
        else now.set(seen.key, seen);
        this.#saw(seen);
      },
      () => this.#broken(),
    );
    this.#known = now;
    for (const [key, seen] of before)
      if (!now.has(key)) this.#saw({ ...seen, value: null, left: null, cause: 'delete' });
    return observation;
  }

  #broken(): void {
    if (this.#closed) return;
    const ended = this.#current;
    this.#current = this.#beginAgain(ended);
    this.#current.catch(() => {});
  }

  async #beginAgain(ended: Promise<Observation>): Promise<Observation> {
    await (await ended.catch(() => undefined))?.close();
    for (;;) {
      if (this.#closed) throw new Error('the observation is closed');
      try {
        const observation = await this.#begin();
        if (this.#closed) await observation.close();
        return observation;
      } catch {
        await delay(pause);
      }
    }
  }
}

/**
 * Begins an observation, and begins it again whenever its connection breaks, until it is closed. What has changed meanwhile
 * is told as it is found then: with the cause 'seen', or 'delete' for what is gone.
 * @throws what `begin` throws the first time
 */
export function observeLastingly(begin: Begin, saw: (seen: Seen) => void): Promise<Observation> {
  return new LastingObservation(begin, saw).begun();
}
