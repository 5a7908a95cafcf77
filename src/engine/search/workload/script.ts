/** A script is a workload in the form of data, so that it can be generated, described and replayed. */
import type { Text } from '../../../common/text/text.ts';

/**
 * - A list of input names sends one request for each, concurrently. The name `same` repeats the latest request.
 * - 'settle' finishes outstanding work and checks the history.
 * - 'idle' settles, then lets time pass.
 * - 'redeliver' delivers the recorded requests and messages again.
 * - 'inject' activates the faults at injection points. Without this step, they are active from the start.
 */
export type ScriptStep = readonly string[] | 'settle' | 'idle' | 'redeliver' | 'inject';

export const same = 'same';
/** The ID of a script that consists of some of the workload's own steps. */
export const baseScriptId = 'base';

export interface Script {
  /** Identifies the script within a search. */
  readonly id: string;
  readonly description: Text;
  readonly steps: readonly ScriptStep[];
  /** The inputs that the 'others' activity sends, in order. Default: all, as the workload declares them. */
  readonly others?: readonly string[];
  /** The ID of the situation whose injection points the script finds. */
  readonly situation?: string;
  /** Whether concurrent requests advance one command at a time, so that all of them read before any of them writes. */
  readonly lockstep?: boolean;
  /** Set if no faults may be injected into the script. */
  readonly faultFree?: boolean;
  /** Whether background processes start only after the requests were sent, and therefore find a backlog. */
  readonly backlog?: boolean;
}

/**
 * What the rest of the system does while a process is paused or down:
 * - 'others': new requests. See {@link Script.others}.
 * - 'another': one new ordinary request.
 * - 'duplicates': the requests and calls so far are delivered again.
 * - 'recovery': a recovery pass.
 * - 'time': a time skip.
 */
export type Activity = 'others' | 'another' | 'duplicates' | 'recovery' | 'time';

/** Starts work in a run. Each promise resolves when the work has ended in any way. */
export interface Requests {
  /** Sends a new request of the named input. */
  send(input: string): Promise<unknown>;
  recover(): Promise<unknown>;
}
