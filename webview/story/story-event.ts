/**
 * Defines the events that can appear in a run's list of steps. Each event has participants, a description and a weight.
 */
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';
import type { StoryStrings } from '../strings/strings.ts';

export interface StoryEvent {
  /** When the event happened, in nanoseconds. */
  readonly time: number;
  /**
   * The event's position on the timeline, in nanoseconds. The position is later than `time` if the server reported the
   * event after a delay. Defaults to `time`.
   */
  readonly seen?: number;
  /** The event's importance. Events with higher weights are selected first. */
  readonly weight: number;
  /** The processes and servers involved. */
  readonly who: readonly string[];
  /** IDs of the operations that this event describes. There are several IDs if similar operations were merged. */
  readonly ops?: readonly number[];
  /** Whether the event only marks an operation's start. An event that describes the result takes priority. */
  readonly isBeginning?: boolean;
  /** For a fault, its kind and targets. */
  readonly fault?: string;
  /** The ID of the related order or request. */
  readonly about?: string;
  readonly describe: (t: StoryStrings) => string;
}

/** Importance levels for candidate steps. */
export const weights = { guilty: 10, proof: 9, fault: 8, follows: 7, next: 6, helps: 4, fills: 2 } as const;

/** Returns the commands and calls that an operation issued directly. */
export function issuedBy(model: RunModel, op: number): Operation[] {
  return [...model.operations.values()].filter(({ parent }) => parent === op);
}

/** Returns the order or request ID from the arguments of an operation or its nearest ancestor that has one. */
export function requestIdOf(model: RunModel, operation: Operation): string {
  for (let next: Operation | undefined = operation; next; next = model.operations.get(next.parent ?? -1)) {
    const about = ['order', 'id', 'transaction', 'branch', 'key']
      .map((name) => fieldOf(next?.args, name))
      .find(Boolean);
    if (about !== undefined) return about;
  }
  return '';
}

/** Returns a string or numeric field of a request, response or row, or '' if there is no such field. */
export function fieldOf(value: unknown, name: string): string {
  const fields = typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {};
  const field = fields[name];
  return typeof field === 'string' || typeof field === 'number' ? String(field) : '';
}

/** Follows an operation's parents up to the top-level operation that the scene invoked. */
export function rootOf(model: RunModel, operation: Operation): Operation {
  let root = operation;
  for (let next: Operation | undefined = root; next; next = model.operations.get(next.parent ?? -1)) root = next;
  return root;
}
