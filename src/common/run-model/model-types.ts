/** The records of the run model. All times are in nanoseconds since the start of the run. */
import type { Completion, Fault, Invoke, ServerState, SourceLine } from '../protocol/history.ts';

/** A client operation, which consists of an invocation event and its completion event. */
export interface Operation {
  readonly invoke: Invoke;
  /** Undefined if the operation never completed. */
  readonly completion: Completion | undefined;
}

/** A history's operations, keyed by `op`, in order of invocation. */
export type Operations = ReadonlyMap<number, Operation>;

/** An operation with the fields of both its events. In a live run, the model updates it when it completes. */
export interface RunOperation extends Operation {
  readonly op: number;
  readonly parent: number | undefined;
  readonly process: string;
  /** 'acquire', 'release', 'work', or a command such as 'redis.set'. */
  readonly name: string;
  /** The server or process that receives the command or call. */
  readonly service: string | undefined;
  readonly key: string | undefined;
  /** The invocation's value, such as a command's arguments. */
  readonly args: unknown;
  readonly line: SourceLine | undefined;
  readonly from: number;
  completion: Completion | undefined;
  /** Completion time, or undefined while the operation is pending. */
  to: number | undefined;
  outcome: 'pending' | Completion['type'];
  reply: unknown;
  token: string | undefined;
  fence: string | undefined;
  error: string | undefined;
}

/** The period during which a fault was active. */
export interface FaultInterval extends Pick<Fault, 'id' | 'target' | 'by' | 'at' | 'command' | 'error' | 'length'> {
  readonly kind: Fault['fault'];
  readonly begin: Fault;
  end: Fault | undefined;
  readonly from: number;
  /** Infinity if the fault has not ended. */
  to: number;
}

/** A row or key that was inserted, updated or deleted. */
export interface Change {
  readonly state: ServerState;
  /** The previous value, or null if there was none. */
  readonly before: string | null;
}
