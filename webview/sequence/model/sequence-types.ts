/** The data that a sequence diagram shows. It does not depend on the DOM or on the display language. */
import type { SourceLine } from '../../../src/common/protocol/history.ts';
import type { Text } from '../../../src/common/text/text.ts';

/** A column of the diagram. */
export interface Participant {
  /** The name of a process or server. If the run compares several clusters, each cluster has one column. */
  readonly id: string;
  readonly isServer: boolean;
  /** Servers that share this process's column, because they are its private storage. */
  readonly stores: readonly string[];
  /** The heading of the column that this process shares with its peers if the diagram is too narrow, such as 'client-*'. */
  readonly peerGroup?: string | undefined;
}

/** A committed change, such as 'ann: balance 100.00 → 75.00'. */
export interface StateChange {
  /** The ID of the participant whose state changed. */
  readonly at: string;
  readonly text: Text;
}

export interface SequenceRow {
  /** An ID that does not change while the run grows. */
  readonly id: string;
  /**
   * - message: a call or command, drawn as an arrow
   * - response: a response that did not directly follow its request, drawn as a dashed arrow
   * - note: an event within one participant, such as a received request, a commit, a timeout or a lock wait
   * - fault, recovery: the start or end of an injected fault. `to` is set for a fault on a link
   * - missing: a call that was never made
   */
  readonly kind: 'message' | 'response' | 'note' | 'fault' | 'recovery' | 'missing';
  /** The playhead time that selects this row, in nanoseconds. It increases strictly from row to row. */
  readonly time: number;
  /** When the servers had reported the row's effect on a lock, which can be after `time`. */
  readonly seen?: number | undefined;
  readonly from: string;
  /** The receivers. There are several if the same command went to each of them, and none for a note. */
  readonly to: readonly string[];
  /** A short, complete label without the participants' names, such as 'charge 25.00'. It is never truncated. */
  readonly label: Text;
  /** The response, if it is informative and has no row of its own, such as 'refused: sold out'. */
  readonly reply?: Text | undefined;
  /**
   * 'undelivered' means that the request never arrived. 'unanswered' means that its sender received no response. A
   * request stays 'pending' if a later row shows its refusal or error. A 'delayed' request is held in the network,
   * and a 'late' one arrives from there.
   */
  readonly status: 'ok' | 'pending' | 'refused' | 'failed' | 'undelivered' | 'unanswered' | 'delayed' | 'late';
  /** Whether the row is part of an HTTP call between the user's services. */
  readonly isHttp?: boolean | undefined;
  readonly changes: readonly StateChange[];
  /** In step mode, the number of the move that this row shows. */
  readonly move?: number | undefined;
  /** The number of identical repetitions that this row represents. */
  readonly count: number;
  /** The `index` of each history event that this row represents. */
  readonly events: readonly number[];
  readonly line: SourceLine | undefined;
  /** The ID of the related order or request, or '' if there is none. */
  readonly requestId: string;
  /** The processes and servers involved, including those that have no column of their own. */
  readonly involved: readonly string[];
  /** The servers that consider themselves the leader of their cluster, as of this row. */
  readonly leaders: readonly string[];
  /** 'cause' marks the blamed command. 'damage' and 'protection' mark the run's decisive event. */
  readonly role?: 'cause' | 'damage' | 'protection' | undefined;
  /**
   * The row's importance, from 0 to {@link essential}. If a finished run does not fit in the window, the least important
   * rows are collapsed first. Rows with priority 0 are always collapsed.
   */
  readonly priority: number;
}

/** The priority of rows that are never collapsed. */
export const essential = 100;

export interface Sequence {
  readonly participants: readonly Participant[];
  readonly rows: readonly SequenceRow[];
  /** The number of rows that precede `rows`. Only a live diagram omits rows. */
  readonly omitted: number;
}
