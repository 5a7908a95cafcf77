/**
 * Defines the events that can appear in a run's list of steps. Each event has participants, a description and a weight.
 */
import type { SourceLine } from '../../src/common/protocol/history.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import type { Text } from '../../src/common/text/text.ts';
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
  readonly handoff?: { readonly op: number; readonly label: Text } | undefined;
  /**
   * A single clause of under 110 characters that names a process or server. Never use an operation name as a verb,
   * because the code under test can choose any name.
   */
  readonly label: Text;
}

export interface StoryStep extends Pick<StoryEvent, 'time' | 'who'> {
  /** The playhead time at which the step is shown, in nanoseconds. */
  readonly seen: number;
  /** Whether the verdict blames this step. */
  readonly isCause: boolean;
  readonly line: SourceLine | undefined;
  /** The source line of the step's last command, if known. */
  readonly did: SourceLine | undefined;
  /** The ID of the related order or request, or '' if there is none. */
  readonly about: string;
  readonly describe: (t: StoryStrings) => string;
}

/** Importance levels for candidate steps. */
export const weights = { cause: 10, proof: 9, fault: 8, effect: 7, context: 6, filler: 2 } as const;

/** Describes an operation. By default, the step is placed at the operation's end. */
export function callStep(call: RunOperation, weight: number, label: Text, time = call.to ?? call.from): StoryEvent {
  return { time, weight, who: [call.process], ops: [call.op], label };
}
