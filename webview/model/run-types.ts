/** What a run is made of, as the panel draws it. The model fills these, the timeline reads them. */

import type { FaultKind } from '../../src/protocol/faults.ts';
import type { CommandBoundary, Completion, Fault, SourceLine } from '../../src/protocol/history.ts';

/** What a client did, from its invoke to its completion. All times are ns of the run's clock. */
export interface Operation {
  readonly op: number;
  readonly parent: number | undefined;
  readonly process: string;
  /** 'acquire', 'release', 'work', or a command: 'redis.set'. */
  readonly name: string;
  /** Of a command: the server that it goes to, or the process that is called. */
  readonly service: string | undefined;
  readonly key: string | undefined;
  /** What was handed over with the invoke; a command's arguments. */
  readonly args: unknown;
  readonly line: SourceLine | undefined;
  readonly from: number;
  /** undefined: not completed yet. */
  to: number | undefined;
  outcome: 'pending' | Completion['type'];
  reply: unknown;
  token: string | undefined;
  fence: string | undefined;
  error: string | undefined;
}

/** A lock in a client's hands, as the client sees it. */
export interface Hold {
  readonly process: string;
  readonly key: string | undefined;
  readonly token: string | undefined;
  readonly from: number;
  /** End of its right to the lock: of its lease, or of the session that it went with; undefined: none is known. */
  leaseEnd: number | undefined;
  /** It was the session that ended. */
  sessionEnded: boolean;
  readonly acquire: Operation;
  /** When the client ceased to believe: it began the release, or ended. undefined: it still believes. */
  until: number | undefined;
  release: Operation | undefined;
}

/** A fault, a pause or an outage, from begin to end. */
export interface FaultSpan {
  readonly id: number;
  readonly kind: FaultKind | 'pause';
  readonly target: string;
  readonly by: Fault['by'] | undefined;
  /** Of a stop between two commands: where. */
  readonly at?: CommandBoundary | undefined;
  readonly from: number;
  to: number | undefined;
}

/** A change that a server reported, and the command that made it, where that is known. */
export interface Change {
  readonly time: number;
  readonly service: string;
  readonly key: string;
  /** What the key holds from now on; null: nothing. */
  readonly value: string | null;
  /** What it held before. */
  readonly before: string | null;
  readonly cause: string;
  /** Of a queue: the path of the znode whose end was the change. */
  readonly left: string | undefined;
  by: Operation | undefined;
}

/** A stretch of time in which a key of a server held one value. */
export interface Span {
  readonly value: string;
  owner: string | null;
  readonly from: number;
  to: number | undefined;
  readonly begin: Change;
  end: Change | undefined;
  /** Each time the lease was set: from `from` on it had `left` ns to run. */
  readonly leases: { readonly from: number; readonly left: number }[];
}

export interface ClientLane {
  readonly process: string;
  /** Its place among the clients, which chooses its colour. */
  readonly ordinal: number;
  /** When it was ready, or first heard of. */
  ready: number | undefined;
  exit: { readonly time: number; readonly reason: string | undefined; readonly killed: boolean } | undefined;
  /** When it was killed and started again, and when it was back. */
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
  /** Whether it talks to other servers, over a network that can be cut. */
  readonly grouped: boolean;
  readonly keys: KeyLane[];
  /** Times when it did not serve. */
  readonly down: FaultSpan[];
}
