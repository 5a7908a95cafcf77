/** Types for the data that the run model provides to the timeline. */

import type { FaultInterval, RunOperation } from '../../src/common/run-model/model-types.ts';
import type { LaneChange } from './lane-change.ts';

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
  readonly acquire: RunOperation;
  /**
   * The time when the client called `release` or exited. Undefined while the client still believes that it holds the
   * lock.
   */
  until: number | undefined;
  release: RunOperation | undefined;
}

/** The interval of a fault, or of a pause that was not injected. */
export interface FaultSpan extends Omit<FaultInterval, 'kind' | 'by' | 'id' | 'begin' | 'end'> {
  readonly kind: FaultInterval['kind'] | 'pause';
  readonly by?: FaultInterval['by'];
}

/** An interval during which a server's key had one value. */
export interface Span {
  readonly value: string;
  owner: string | null;
  from: number;
  to: number | undefined;
  readonly begin: LaneChange;
  end: LaneChange | undefined;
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
  readonly acquires: RunOperation[];
  readonly holds: Hold[];
  readonly works: RunOperation[];
  readonly releases: RunOperation[];
  readonly commands: RunOperation[];
  readonly frozen: FaultSpan[];
  readonly links: FaultInterval[];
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
  readonly down: FaultInterval[];
}
