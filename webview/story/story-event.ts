/**
 * Defines the events that can appear in a run's list of steps. Each event has participants, a description and a weight.
 */
import type { SourceLine } from '../../src/common/protocol/history.ts';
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
  /** For an acquisition, the previous holder's `release` call, and a description to use if that call has no step. */
  readonly handoff?: { readonly op: number; readonly describe: (t: StoryStrings) => string } | undefined;

  readonly describe: (t: StoryStrings) => string;
}

export interface StoryStep {
  /** When the step happened, in nanoseconds. */
  readonly time: number;
  /** The playhead time at which the step is shown, in nanoseconds. */
  readonly seen: number;
  /** Whether the verdict blames this step. */
  readonly isCause: boolean;
  readonly line: SourceLine | undefined;
  /** The source line of the step's last command, if known. */
  readonly did: SourceLine | undefined;
  /** The processes and servers involved. */
  readonly who: readonly string[];
  /** The ID of the related order or request, or '' if there is none. */
  readonly about: string;
  readonly describe: (t: StoryStrings) => string;
}

/** Importance levels for candidate steps. */
export const weights = { guilty: 10, proof: 9, fault: 8, follows: 7, next: 6, helps: 4, fills: 2 } as const;

/** Returns the commands and calls that an operation issued directly. */
export function issuedBy(model: RunModel, op: number): Operation[] {
  return [...model.operations.values()].filter(({ parent }) => parent === op);
}

/** Follows an operation's parents up to the top-level operation that the scene invoked. */
export function rootOf(model: RunModel, operation: Operation): Operation {
  let root = operation;
  for (let next: Operation | undefined = root; next; next = model.operations.get(next.parent ?? -1)) root = next;
  return root;
}
