/** Generates fault schedules from a seed. A schedule specifies each fault's kind, target and timing. */

import type { FaultKind } from '../../common/faults/faults.ts';
import type { ServerErrorCode } from '../../common/servers/server-errors.ts';
import type { Interleaving } from './interleavings.ts';
import { pick, type Random, randomFrom } from './random.ts';
import type { Scenario } from './scenario.ts';
import type { Trigger } from './triggers.ts';
import type { Activity, Script } from './workload/script.ts';

/**
 * A fault that is injected when its trigger fires. All field names, including nested ones, are part of the public
 * search result format.
 */
export interface PlannedFault {
  readonly kind: FaultKind;
  /** A process ('A'), a service ('redis') or a link ('A>redis'). */
  readonly target: string;
  readonly from: Trigger;
  /**
   * The condition that ends the fault. This field is normally omitted for instantaneous or permanent faults (kill,
   * sever, restart, promote and clock skew). For a 'kill' fault, it can specify when to restart the process.
   */
  readonly until?: FaultEnd;
  /** Further targets that get the same fault at the same time. */
  readonly also?: readonly string[];
  /** A replica that receives no writes during the run, and is promoted when the fault begins. */
  readonly failover?: string;
  /** The error that a 'reject' fault injects. */
  readonly error?: ServerErrorCode;
  /** What the rest of the system does during the fault. The fault ends when these activities are done or blocked. */
  readonly meanwhile?: readonly Activity[];
  /** The number of further requests that advance to the same injection point before the fault begins. */
  readonly crowd?: number;
  /** The number of later visits to the injection point at which the fault recurs. */
  readonly repeats?: number;
  /** Set if the fault waits until the operation has done all that it can without the command at the injection point. */
  readonly unsent?: true;
  /** Set if the trigger becomes active only after the previous fault in the schedule has been injected. */
  readonly follows?: true;
}

export interface FaultEnd {
  readonly moment?: Trigger;
  /** The fault ends after this many responses have been held back. */
  readonly replies?: number;
  /**
   * The fault ends after this many requests have failed, or sooner if the affected operation stops retrying.
   */
  readonly tries?: number;
  /** The fault ends when no request has arrived, and none has been sent over its link, for this many milliseconds. */
  readonly idle?: number;
  /**
   * Whether the activities during the fault are awaited even if they are blocked. `most` then limits the fault together
   * with its repeats.
   */
  readonly patient?: true;
  /** Whether the code's timers fire early during the fault, so that its retries run out quickly. */
  readonly fastForward?: true | undefined;
  /** Whether time is skipped between the end of the fault and the next recovery. */
  readonly lateRecovery?: true;
  /** The time between the healing of one target and the next, in milliseconds. By default, all heal together. */
  readonly stagger?: number;
  /** Maximum duration in milliseconds, in case no other end condition is met. */
  readonly most: number;
  /**
   * Whether to sever the connection before healing the fault. Severing discards any traffic that a 'hold' or 'cut'
   * fault has blocked.
   */
  readonly sever?: true;
}

export interface Schedule {
  /** The seed that generated the schedule. It also determines the workload's random choices. */
  readonly seed: number;
  readonly faults: readonly PlannedFault[];
  /** A generated script to run instead of the workload's base script. */
  readonly script?: Script;
  /** An interleaving of the workload's race, to run instead of the normal workload. */
  readonly order?: Interleaving;
  /** A scripted scenario to run instead of the normal workload. */
  readonly scenario?: Scenario;
}

/** A template for random triggers. The `process` and `nth` fields are chosen when a schedule is generated. */
export interface TriggerRange extends Pick<Trigger, 'when' | 'operation'> {
  /** The maximum value of `nth`. */
  readonly upTo: number;
}

/** The possible targets and triggers for one kind of fault. */
export interface FaultRange {
  readonly kind: FaultKind;
  /** The possible targets. For each target, `processes` lists the processes whose events may trigger the fault. */
  readonly targets: readonly { readonly target: string; readonly processes: readonly string[] }[];
  readonly from: readonly TriggerRange[];
  readonly until?: Pick<FaultEnd, 'most' | 'sever'> & { readonly moments?: readonly TriggerRange[] };
  /** The relative probability that a random schedule uses this entry. */
  readonly weight: number;
}

/** The maximum number of faults in a schedule. */
export const maxFaults = 4;
/**
 * Cumulative percentages of schedules with one, two and three faults. Most bugs need only one or two faults, and short
 * schedules are easier to diagnose.
 */
const sizes = [45, 75, 92] as const;

/**
 * Generates a schedule from a seed. Each fault has a different target, because two faults on the same target would
 * cancel each other out.
 * @param ranges The faults to choose from. An empty list produces an empty schedule.
 * @param faultCount The number of faults to generate, limited by the number of available targets. The default is a
 * random number from 1 to {@link maxFaults}.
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

/** Returns a key for detecting duplicate schedules. The key depends on the faults but not on the seed. */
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
