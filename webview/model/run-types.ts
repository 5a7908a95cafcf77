/** Types for the data that the run model provides to the timeline. */

import type { FaultKind } from '../../src/common/protocol/faults.ts';
import type { CommandBoundary, Completion, Fault, SourceLine } from '../../src/common/protocol/history.ts';

/** A client operation, from invocation to completion. All times are nanoseconds on the run's clock. */
export interface Operation {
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
  /** Completion time, or undefined while the operation is pending. */
  to: number | undefined;
  outcome: 'pending' | Completion['type'];
  reply: unknown;
  token: string | undefined;
  fence: string | undefined;
  error: string | undefined;
}

/** A period during which a client believes that it holds a lock. */
export interface Hold {
  readonly process: string;
  readonly key: string | undefined;
  readonly token: string | undefined;
  readonly from: number;
  /** When the lock's lease or session expires, if known. */
  leaseEnd: number | undefined;
  /** When the client expects its lease to expire. It applies if the servers report no lease. */
  expectedEnd: number | undefined;
  /** The lease and its renewals, as reported by a server. */
  leases: readonly Lease[];
  /** Whether the lock was lost because the session ended. */
  sessionEnded: boolean;
  readonly acquire: Operation;
  /**
   * The time when the client called `release` or exited. Undefined while the client still believes that it holds the
   * lock.
   */
  until: number | undefined;
  release: Operation | undefined;
}

/** The interval of a fault, pause or outage. */
export interface FaultSpan {
  readonly id: number;
  readonly kind: FaultKind | 'pause';
  readonly target: string;
  readonly by: Fault['by'] | undefined;
  /** The crash point, if the client was stopped between two commands. */
  readonly at?: CommandBoundary | undefined;
  readonly error?: Fault['error'];
  /** The time skipped, in nanoseconds. */
  length?: number;
  readonly from: number;
  to: number | undefined;
}

/** A change that a server reported, and the command that caused it, if known. */
export interface Change {
  /** When the change took effect. Except for locks, this is the time of the command that caused it, if known. */
  time: number;
  /** When the observer reported the change. */
  readonly observed: number;
  readonly service: string;
  readonly key: string;
  /** The new value, or null if the key was removed. */
  readonly value: string | null;
  /** The previous value. */
  readonly before: string | null;
  readonly cause: string;
  /** For a queue, the path of the znode whose deletion caused the change. */
  readonly left: string | undefined;
  by: Operation | undefined;
}

/** An interval during which a server's key had one value. */
export interface Span {
  readonly value: string;
  owner: string | null;
  from: number;
  to: number | undefined;
  readonly begin: Change;
  end: Change | undefined;
  /** The initial lease and every later change to it. */
  readonly leases: Lease[];
}

export interface Lease {
  readonly from: number;
  /** The time remaining at `from`, in nanoseconds. */
  readonly left: number;
  /** The lease's full duration. */
  readonly length: number;
  readonly isRenewal: boolean;
}

export interface ClientLane {
  readonly process: string;
  /** The client's index, which determines its color. */
  readonly ordinal: number;
  /** When the client became ready or invoked its first operation. */
  ready: number | undefined;
  exit: { readonly time: number; readonly reason: string | undefined; readonly killed: boolean } | undefined;
  /**
   * Crashes that were followed by a restart. `time` is when the client was killed, and `back` is when it became ready
   * again.
   */
  readonly deaths: { readonly time: number; readonly back: number }[];
  readonly acquires: Operation[];
  readonly holds: Hold[];
  readonly works: Operation[];
  readonly releases: Operation[];
  readonly commands: Operation[];
  readonly frozen: FaultSpan[];
  readonly links: FaultSpan[];
}

export interface KeyLane {
  readonly service: string;
  readonly key: string;
  readonly spans: Span[];
}

export interface ServiceLane {
  readonly service: string;
  readonly kind: string;
  /** Whether the server belongs to a cluster whose network can be partitioned. */
  readonly grouped: boolean;
  readonly keys: KeyLane[];
  /** Intervals during which the server was unavailable. */
  readonly down: FaultSpan[];
}
