/** Triggers: the events of a run that begin or end a fault. */
import type { ServerState, Unrecorded } from '../../protocol/history.ts';
import type { InjectionPoint } from './injection-points.ts';

/** A condition such as "A's acquire succeeds for the 2nd time". */
export interface Trigger {
  /**
   * - start: before the run's first operation.
   * - begins, succeeds: an operation of the process. other-succeeds: an operation of any other process.
   * - sends: the process sends a command.
   * - crash-point: the process waits between two commands until the fault is injected. Cannot end a fault.
   * - granted, lost: the server reports that the process owns a key, or no longer does. Needs a known owner.
   */
  readonly when: 'start' | 'begins' | 'succeeds' | 'other-succeeds' | 'sends' | 'crash-point' | 'granted' | 'lost';
  readonly process: string;
  /** For 'begins', 'succeeds' and 'other-succeeds'. */
  readonly operation?: string;
  /** For 'crash-point'. Default: any boundary between commands. */
  readonly at?: InjectionPoint;
  /** The occurrence number, starting at 1. Counted from the start of the run or, for an end trigger, of the fault. */
  readonly nth: number;
}

/** The last reported owner of each key, indexed by {@link serverKey}. */
export type KeyOwners = ReadonlyMap<string, string | null>;

/**
 * Returns a predicate that must be called with every event in arrival order. It is true only for the event that fires
 * the trigger.
 * @param owners The key owners before the first event.
 */
export function watchFor(trigger: Trigger, owners: KeyOwners = new Map()): (event: Unrecorded) => boolean {
  const known = new Map(owners);
  let times = 0;
  return (event) => {
    const before = event.type === 'state' ? (known.get(serverKey(event)) ?? null) : null;
    if (event.type === 'state') known.set(serverKey(event), event.owner);
    if (!happens(trigger, event, before)) return false;
    times += 1;
    return times === trigger.nth;
  };
}

/** Returns an identifier for a key on a specific server. */
export function serverKey({ service, key }: Pick<ServerState, 'service' | 'key'>): string {
  return `${service} ${key}`;
}

function happens({ when, process, operation }: Trigger, event: Unrecorded, before: string | null): boolean {
  switch (when) {
    case 'start':
    case 'crash-point':
      // No history event fires these triggers.
      return false;
    case 'begins':
      return isTopLevel(event) && event.type === 'invoke' && event.process === process && event.operation === operation;
    case 'succeeds':
      return isTopLevel(event) && event.type === 'ok' && event.process === process && event.operation === operation;
    case 'sends':
      return event.type === 'invoke' && event.service !== undefined && event.process === process;
    case 'granted':
      return event.type === 'state' && event.owner === process && before !== process;
    case 'lost':
      return event.type === 'state' && event.owner !== process && before === process;
    case 'other-succeeds':
      return isTopLevel(event) && event.type === 'ok' && event.process !== process && event.operation === operation;
  }
}

/** Returns whether the event belongs to an operation invoked by the scene, as opposed to a command. */
function isTopLevel(event: Unrecorded): event is Extract<Unrecorded, { type: 'invoke' | 'ok' | 'fail' | 'info' }> {
  return 'op' in event && event.parent === undefined;
}
