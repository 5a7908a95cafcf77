/**
 * Fault search code shared by the labs that run services. This module defines the faults to inject between a process's
 * commands. It also provides helpers that keep a workload running despite those faults.
 */
import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { FaultCase, FaultCasePlan } from '../../engine/search/fault-case-plan.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { InjectionPoint } from '../../engine/search/injection-points.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { isStatement } from '../../protocol/command-classification.ts';
import type { ServerState } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';

/** Duration of a crash or freeze in milliseconds. */
const down = 400;

/**
 * Duration of a long fault in milliseconds. A long fault outlasts the response timeouts and leases that clients are
 * expected to use.
 */
const long = 2500;

/** An outage that is long enough to exhaust any reasonable retry limit. */
export const outage = { tries: 20, most: long } as const;

/**
 * The maximum number of attempts per workload operation. This limit is higher than the number of faults in any
 * schedule.
 */
export const maxAttempts = 6;

interface Exposure {
  /** Number of command boundaries that the process passes in a run without faults. */
  readonly boundaries: number;
  /** The servers and services that the process may be disconnected from. */
  readonly links: readonly string[];
}

/** Returns faults that kill and restart the process, freeze it, or sever one of its links between two commands. */
export function processFaults(process: string, { boundaries, links }: Exposure): FaultRange[] {
  const from = [{ when: 'crash-point', upTo: boundaries }] as const;
  const onProcess = { targets: selfTargets([process]), from, until: { most: down } };
  return [
    { kind: 'kill', ...onProcess, weight: 4 },
    { kind: 'freeze', ...onProcess, weight: 1 },
    ...(links.length > 0 ? [{ kind: 'sever', targets: linkTargets([process], links), from, weight: 2 } as const] : []),
  ];
}

/**
 * Returns faults that block a link's requests or responses for `most` milliseconds. `most` should be longer than the
 * call timeout.
 */
export function linkFaults(process: string, { boundaries, links, most }: Exposure & { most: number }): FaultRange[] {
  const from = [{ when: 'crash-point', upTo: boundaries }] as const;
  const targets = linkTargets([process], links);
  return (['cut', 'hold'] as const).map((kind) => ({ kind, targets, from, until: { most }, weight: 1 }));
}

interface FaultCaseOptions {
  /** Additional cases, tested before the default ones. */
  readonly first?: readonly FaultCase[];
  /** Processes that run the learner's code. The search injects faults at every injection point in these processes. */
  readonly processes: readonly string[];
  /** Processes that call the learner's code. Faults are injected into the calls, but not into the calling processes. */
  readonly callers?: readonly string[];
  /** Links that may lose a response. If a link leads to a database, that database may also become unavailable. */
  readonly answers: readonly string[];
  /** Settings for repeated response loss. Each of the `links` may drop `replies` consecutive responses. */
  readonly again?: { readonly links: readonly string[]; readonly replies: number };
  /**
   * Links that may stop delivering traffic for `most` milliseconds. `most` should be longer than the caller's timeout.
   */
  readonly silent?: readonly string[];
  readonly most?: number;
  /** Freeze duration in milliseconds, for labs in which a shorter freeze than the default is enough. */
  readonly still?: number;
}

/** Returns the fault cases to test at each of a service's injection points. Killed processes restart after a delay. */
export function faultCasesFor({
  first = [],
  processes,
  callers = [],
  answers,
  again = { links: [], replies: 0 },
  silent = [],
  most = 0,
  still = long,
}: FaultCaseOptions): FaultCasePlan {
  // A failed statement rolls back the whole transaction, so one fault per transaction is enough. Inject that fault at
  // COMMIT, after the transaction has done all of its work.
  const takesEffect = ({ process, operation, uncommitted }: InjectionPoint): boolean =>
    processes.includes(process) && isStatement(operation) && !uncommitted;
  // A search may end before it has tested every fault case, so the cases that find the most bugs come first.
  const each: FaultCase[] = [
    { id: 'hold:discard-once', targets: answers, until: { replies: 1, most: 2 * down } },
    { id: 'kill', targets: processes, until: { most: down } },
    { id: 'cut:refuse', targets: answers, until: outage, appliesAt: takesEffect },
    { id: 'hold:discard-repeatedly', targets: again.links, until: { replies: again.replies, most: 2 * long } },
    { id: 'cut:discard', targets: silent, until: { most }, appliesAt: ({ uncommitted }) => !uncommitted },
    { id: 'freeze:long', targets: processes, until: { most: still } },
    { id: 'clock-ahead', targets: processes },
    { id: 'clock-behind', targets: processes },
    { id: 'cut:short', targets: silent, until: { most } },
  ];
  return { visited: [...processes, ...callers].map((process) => ({ process })), each: [...first, ...each] };
}

export function selfTargets(processes: readonly string[]): FaultRange['targets'] {
  return processes.map((target) => ({ target, processes: [target] }));
}

export function linkTargets(processes: readonly string[], destinations: readonly string[]): FaultRange['targets'] {
  return processes.flatMap((from) => destinations.map((to) => ({ target: `${from}>${to}`, processes: [from] })));
}

/**
 * Starts tracking the keys whose latest state satisfies `isOpen`. The returned set is initially empty and is updated as
 * servers report their state.
 */
export function openKeys(stage: Stage, isOpen: (state: ServerState) => boolean): ReadonlySet<string> {
  const keys = new Set<string>();
  stage.listen((event) => {
    if (event.type !== 'state') return;
    const name = `${event.service} ${event.key}`;
    if (event.value !== null && isOpen(event as ServerState)) keys.add(name);
    else keys.delete(name);
  });
  return keys;
}

/** Repeats `recover` until no key is open. A delayed command can open a key after the first pass. */
export async function recoverUntilClosed(
  stage: Stage,
  open: ReadonlySet<string>,
  recover: () => Promise<unknown>,
): Promise<void> {
  for (let i = 0; i < maxAttempts && (i === 0 || open.size > 0); i++) {
    await recover();
    await stage.refreshState();
  }
}

/**
 * Returns an inconclusive result for an unfinished order. The result is not a failure, because the order may simply
 * have needed more time on a busy machine.
 */
export function stillInProgress(id: string): CheckResult {
  return {
    outcome: 'unknown',
    name: 'still-under-way',
    sentence: text(
      `${id} was still in progress when the run ended, so its outcome is unknown.`,
      `运行结束时 ${id} 还在进行中，结果未知。`,
    ),
    operations: [],
  };
}

export { ProcessTracker, succeeds } from '../../engine/workload/process-tracker.ts';
