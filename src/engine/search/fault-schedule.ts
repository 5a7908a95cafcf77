/** Fault schedules: which fault is injected into which target, and when. Generated from a seed. */

import type { FaultKind } from '../../protocol/faults.ts';
import type { Interleaving } from './interleavings.ts';
import { pick, type Random, randomFrom } from './random.ts';
import type { Scenario } from './scenario.ts';
import type { Trigger } from './triggers.ts';

/** A fault that is injected when its trigger fires. Search results publish its field names, including nested ones. */
export interface PlannedFault {
  readonly kind: FaultKind;
  /** A process ('A'), a service ('redis') or a link ('A>redis'). */
  readonly target: string;
  readonly from: Trigger;
  /** Absent of what is over at once or for good: kill, sever, restart, promote, a wrong clock. A kill that has one is of a process that is started again then. */
  readonly until?: FaultEnd;
}

export interface FaultEnd {
  readonly moment?: Trigger;
  /** Of replies that are held: it ends as soon as there have been so many. */
  readonly replies?: number;
  /** Of requests that are dropped: each fails at once. It ends after so many, or when the operation that it struck gives up. */
  readonly tries?: number;
  /** Ends it at the latest so long after its beginning, ms: what else ends it may never come. */
  readonly most: number;
  /** Severs the connection before healing, so the traffic that a hold or cut has blocked is lost. */
  readonly sever?: true;
}

export interface Schedule {
  /** What it was made from; what else is random in a run follows from it too. */
  readonly seed: number;
  readonly faults: readonly PlannedFault[];
  /** The workload's race is played in this order, in the place of its usual work. */
  readonly order?: Interleaving;
  /** Or this is. */
  readonly scenario?: Scenario;
}

/** A moment without its process and its number. */
export interface TriggerRange extends Pick<Trigger, 'when' | 'operation'> {
  /** The n-th of 1 to this. */
  readonly upTo: number;
}

/** Faults of one kind that a search may place. */
export interface FaultRange {
  readonly kind: FaultKind;
  /** Each with the processes whose moments it may wait for. */
  readonly targets: readonly { readonly target: string; readonly processes: readonly string[] }[];
  readonly from: readonly TriggerRange[];
  readonly until?: Pick<FaultEnd, 'most' | 'sever'> & { readonly moments?: readonly TriggerRange[] };
  /** How often it is chosen, compared with others. */
  readonly weight: number;
}

/** No schedule has more faults. */
export const maxFaults = 4;
/** How many in a hundred have one fault, two, three: most bugs need one or two, and few faults are told apart more easily. */
const sizes = [45, 75, 92] as const;

/**
 * The schedule of a seed. Each of its faults has another target: two on one would undo each other.
 * @param ranges what may be placed; without any the schedule is empty
 * @param faultCount how many faults it has, where there are targets for them; otherwise from 1 to {@link maxFaults}
 */
export function randomSchedule(seed: number, ranges: readonly FaultRange[], faultCount?: number): Schedule {
  const random = randomFrom(seed);
  const share = random() * 100;
  const size = faultCount ?? sizes.filter((limit) => share >= limit).length + 1;
  const faults: PlannedFault[] = [];
  while (faults.length < size) {
    const taken = new Set(faults.map(({ target }) => target));
    const free = ranges
      .map((range) => ({ ...range, targets: range.targets.filter(({ target }) => !taken.has(target)) }))
      .filter(({ targets }) => targets.length > 0);
    if (free.length === 0) break;
    faults.push(plan(random, weighted(random, free)));
  }
  return { seed, faults };
}

/** The same faults have the same name, whatever seed they come from. */
export function scheduleKey({ faults }: Pick<Schedule, 'faults'>): string {
  return JSON.stringify(faults.map((fault) => JSON.stringify(fault)).sort());
}

function plan(random: Random, { kind, targets, from, until }: FaultRange): PlannedFault {
  const { target, processes } = pick(random, targets);
  const process = pick(random, processes);
  const begin = randomTrigger(random, pick(random, from), process);
  if (!until) return { kind, target, from: begin };
  const { moments, ...limits } = until;
  const end = moments ? { moment: randomTrigger(random, pick(random, moments), process), ...limits } : limits;
  return { kind, target, from: begin, until: end };
}

function randomTrigger(random: Random, { when, operation, upTo }: TriggerRange, process: string): Trigger {
  const nth = 1 + Math.floor(random() * upTo);
  return { when, process, ...(operation === undefined ? {} : { operation }), nth };
}

function weighted(random: Random, ranges: readonly FaultRange[]): FaultRange {
  let at = random() * ranges.reduce((sum, { weight }) => sum + weight, 0);
  const found = ranges.find(({ weight }) => {
    at -= weight;
    return at < 0;
  });
  return found ?? pick(random, ranges);
}
