/** Tracks which interleavings a search has run and which remain. */
import type { HistoryEvent, Verdict } from '../../common/protocol/history.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';
import type { Schedule } from './fault-schedule.ts';
import { allInterleavings, type Interleaving, isCovered, lateSwitches, type Race } from './interleavings.ts';
import { stepsOf } from './run-interleaving.ts';

export class InterleavingCoverage {
  readonly #race: Race;
  readonly #all: number;
  readonly #left: Set<Interleaving>;
  readonly #tried = new Set<Interleaving>();

  constructor(race: Race) {
    this.#race = race;
    this.#left = new Set(allInterleavings(race));
    this.#all = this.#left.size;
  }

  /** Lazily yields a schedule for each interleaving, skipping those that an earlier run has already covered. */
  *schedules(seed: number): Generator<Schedule, void> {
    for (const order of lateSwitches(this.#race)) yield { seed, faults: [], order };
    for (const order of this.#left) yield { seed, faults: [], order };
  }

  record({ order }: Schedule, { verdict, events }: { verdict: Verdict; events: readonly HistoryEvent[] }): void {
    if (!order || verdict.outcome === 'aborted' || verdict.outcome === 'unknown') return;
    if (order.length > 2 * this.#race.commands) return;
    this.#tried.add(order);
    this.#left.delete(order);
    const steps = stepsOf(events, this.#race);
    // A contender that sent nothing in this order might still send commands in another.
    if (new Set(steps.map(({ contender }) => contender)).size < 2) return;
    for (const other of this.#left) if (isCovered(other, steps)) this.#left.delete(other);
  }

  get result(): Pick<SearchResult, 'orders'> {
    return {
      orders: { commands: this.#race.commands, all: this.#all, played: this.#tried.size, untried: this.#left.size },
    };
  }
}
