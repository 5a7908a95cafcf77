/** The map of a search: every place between two commands, and what came of each trial there. */
import type { HistoryEvent, Verdict } from '../../protocol/history.ts';
import type { TrialName, TriedPlace } from '../../protocol/places.ts';
import type { SearchResult } from '../../protocol/search.ts';
import { type Place, placesOf } from './place.ts';
import { randomFrom, seedAt, shuffled } from './random.ts';
import { faultOf, type Schedule } from './schedule.ts';
import { isBroken } from './search.ts';
import { type Attempt, attemptsAt, type Trials } from './trial.ts';

interface Run {
  readonly verdict: Verdict;
  readonly events: readonly HistoryEvent[];
}

type Told = TriedPlace['trials'][number];

export class PlaceMap {
  readonly #trials: Trials | undefined;
  #places: readonly Place[] = [];
  #attempts: readonly Attempt[] = [];
  #schedules: readonly Schedule[] = [];
  /** What came of each attempt, by its fault. */
  readonly #ends = new Map<Attempt['fault'], Omit<Told, 'name'>>();

  constructor(trials: Trials | undefined) {
    this.#trials = trials;
  }

  /** Takes note of a run: the first one, which had no fault, shows the places. */
  hear({ faults, order, situation }: Schedule, { verdict, events }: Run): void {
    const [fault, another] = faults;
    if (another || order || situation) return;
    if (fault) this.#ends.set(fault, this.#ends.get(fault) ?? endOf(fault, { verdict, events }));
    else if (this.#trials && this.#places.length === 0) this.#places = placesOf(events, this.#trials.visited);
  }

  /** A schedule for each trial at each place. */
  schedules(seed: number): readonly Schedule[] {
    if (this.#trials) this.#attempts = attemptsAt(this.#places, this.#trials);
    // The same work in all of them, so that they differ by their fault.
    this.#schedules = this.#attempts.map(({ fault }) => ({ seed: seedAt(seed, 0), faults: [fault] }));
    return this.#schedules;
  }

  /** Two trials in one run, each pair once, in an order that follows from the seed; two on the same target would undo each other. */
  *pairs(seed: number): Generator<Schedule, void> {
    const random = randomFrom(seed);
    const faults = this.#attempts.map(({ fault }) => fault);
    const all = faults.flatMap((a, i) => faults.slice(i + 1).flatMap((b) => (a.target === b.target ? [] : [[a, b]])));
    for (const pair of shuffled(random, all)) yield { seed: seedAt(seed, 0), faults: pair };
  }

  /** What was tried at a place, by its number in what is {@link told}. */
  scheduleOf(place: number, trial: TrialName): Schedule | undefined {
    const fault = this.#tried()[place]?.find((attempt) => attempt.trial === trial)?.fault;
    return this.#schedules.find(({ faults }) => faults[0] === fault);
  }

  /** What is told of it; nothing where no place was tried. */
  get told(): Pick<SearchResult, 'places'> {
    const tried = this.#tried();
    if (tried.length === 0) return {};
    const places = tried.map((attempts) => {
      const { process, during, side, command, line } = attempts[0].place;
      const trials = attempts.map(
        ({ trial: name, fault }): Told => ({ name, outcome: 'untried', ...this.#ends.get(fault) }),
      );
      return { process, during, side, command, ...(line ? { line } : {}), trials };
    });
    return { places };
  }

  /** The attempts at each place, in the order of the code. */
  #tried(): readonly (readonly [Attempt, ...Attempt[]])[] {
    const byPlace = Map.groupBy(this.#attempts, ({ place }) => place);
    return this.#places.flatMap((place) => {
      const [first, ...others] = byPlace.get(place) ?? [];
      return first ? [[first, ...others] as const] : [];
    });
  }
}

function endOf({ kind, target }: Attempt['fault'], { verdict, events }: Run): Omit<Told, 'name'> {
  if (isBroken(verdict)) return { outcome: 'broke', sentence: verdict.sentence };
  if (verdict.outcome !== 'holds') return { outcome: 'unknown' };
  const struck = events.some((one) => one.type === 'fault' && one.fault === faultOf(kind) && one.target === target);
  return { outcome: struck ? 'holds' : 'unreached' };
}
