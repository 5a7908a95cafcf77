/** Defines triggers, which start or end a fault when a matching event occurs. */
import type { ServerState, Unrecorded } from '../../common/protocol/history.ts';
import type { InjectionPoint } from './injection-points.ts';

/** A condition such as "A's acquire succeeds for the 2nd time". */
export interface Trigger {
  /**
   * The event that fires the trigger:
   * - start: The run is about to invoke its first operation.
   * - begins: The process begins an operation.
   * - succeeds: The process completes an operation successfully.
   * - other-succeeds: Any other process completes an operation successfully.
   * - sends: The process sends a command.
   * - crash-point: The process reaches a crash point and waits for the fault. This trigger cannot end a fault.
   * - granted: The server reports that the process owns a key.
   * - lost: The server reports that the process no longer owns a key.
   *
   * The 'granted' and 'lost' triggers work only if the key's owner can be identified.
   */
  readonly when: 'start' | 'begins' | 'succeeds' | 'other-succeeds' | 'sends' | 'crash-point' | 'granted' | 'lost';
  readonly process: string;
  /** The operation to match for a 'begins', 'succeeds' or 'other-succeeds' trigger. */
  readonly operation?: string;
  /** The injection point for a 'crash-point' trigger. By default, any boundary between commands matches. */
  readonly at?: InjectionPoint;
  /**
   * The occurrence that fires the trigger, starting at 1. Counting normally begins when the run starts. For a trigger
   * that ends a fault, counting begins when the fault is injected.
   */
  readonly nth: number;
}

/** The last reported owner of each key, indexed by {@link serverKey}. */
export type KeyOwners = ReadonlyMap<string, string | null>;

/**
 * Returns a predicate that is true only for the event that fires the trigger. The predicate is stateful, so call it
 * with every event in arrival order.
 * @param owners The initial owner of each key.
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
      // These triggers are handled by the fault injector and never match a history event.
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
