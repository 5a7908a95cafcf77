/**
 * What a lab declares for the fault search: its model, its inputs, and how to perform operations. The engine decides
 * which requests are sent, when they are repeated and which faults occur.
 */

import type { Text } from '../../../common/text/text.ts';
import type { Contract } from '../../checkers/core/contract.ts';
import type { Model } from '../../checkers/core/model/model.ts';
import type { Operation, Stage } from '../../stage/stage.ts';
import type { PlannedFault } from '../fault-schedule.ts';
import type { Random } from '../random.ts';
import type { ProcessTracker } from './process-tracker.ts';
import type { ScriptStep } from './script.ts';
import type { Situation } from './situations.ts';

/** `Modeled` is a request as the model reads it from a history. */
export interface Workload<Request = unknown, State = unknown, Modeled = unknown> {
  /** Judges every run, and supplies the state from which inputs are generated. */
  readonly model?: Model<State, Modeled>;
  /** The situations that a complete search must reach, by ID. They require a model. */
  readonly situations?: Readonly<Record<string, Situation<State, Modeled>>>;
  /** Input generators by name. A healthy system must serve every request that `ordinary` generates. */
  readonly inputs: { readonly ordinary: Input<Request, State> } & Inputs<Request, State>;
  /** Inputs that are too slow to repeat, or unfair under faults. Each runs once, alone, and in scripts that name it. */
  readonly separateInputs?: Inputs<Request, State>;
  /** Inputs that are sent only where a situation names them, because they use up or change what others rely on. */
  readonly boundaryInputs?: Inputs<Request, State>;
  /** The script into which faults are injected. Default: one request of each input, in sequence. */
  readonly steps?: readonly ScriptStep[];
  /** Processes whose `run` operation is started before the first request, and again whenever it fails. */
  readonly background?: readonly string[];
  /** Whether a client may send the same request again. */
  readonly repeatable?: boolean;
  /** For each process, the operations whose recorded calls may be delivered again. */
  readonly redelivered?: Readonly<Record<string, readonly string[]>>;
  /** The longest delay that the code must tolerate, in milliseconds. All time skips in a run share this allowance. */
  readonly horizon: number;
  /** The maximum number of requests in a generated script. Default: 120. */
  readonly capacity?: number;
  /** How long a recovery pass may go without a new command before it counts as blocked, in milliseconds. */
  readonly recoveryTimeout?: number;
  /** Whether work may finish in the background or after a long backoff. If so, time is skipped when work stalls. */
  readonly eventual?: boolean;
  readonly contract: Contract;
  /** Called once per run, before the first request. */
  start(context: RunContext): Driver<Request> | Promise<Driver<Request>>;
}

export type Inputs<Request, State> = Readonly<Record<string, Input<Request, State>>>;

export interface Input<Request, State = unknown> {
  /** A noun phrase, such as 'an order that the customer cannot afford'. */
  readonly description: Text;
  /** Whether the request refers to an earlier one, in which case no generated script begins with it. */
  readonly dependent?: boolean;
  /**
   * @param n The request's number in the run, starting at 1.
   * @param earlier The requests generated so far.
   * @param state Returns the model's state after the responses so far. Its argument selects a subject by ID.
   */
  generate(n: number, earlier: readonly Request[], state: (subject?: string) => State): Request;
}

export interface RunContext {
  readonly stage: Stage;
  readonly tracker: ProcessTracker;
  /** Generates the same values each time a given schedule runs. */
  readonly random: Random;
  readonly faults: readonly PlannedFault[];
}

/** Work in progress. The engine tolerates an operation that fails or throws, because faults make that normal. */
export type Work = Operation | Promise<unknown>;

/** Performs a lab's operations in one run. Calls can overlap, and can occur while a fault is active. */
export interface Driver<Request> {
  send(request: Request): Work;
  /** Replaces `send` after healing, if `send` could route a request around the process that had the fault. */
  probe?(request: Request): Work;
  /** Performs one pass of the system's periodic recovery, which must be safe at any time. */
  recover?(): Work;
  /** Delivers the messages that a broker has carried once more. */
  redeliver?(): Work;
  /**
   * Finishes outstanding work so that the history can be checked. It is called when no fault is active, and again if a
   * fault interrupts it.
   * @param sent All requests so far.
   */
  settle?(sent: readonly Request[]): Promise<unknown>;
}

/** The horizon for late requests, duplicates and recovery that the exercises state. */
export const twelveHours = 12 * 3_600_000;
