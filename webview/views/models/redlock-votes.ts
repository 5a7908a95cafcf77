/** Redlock state at a given time: each master's vote, the client with a majority, and how long that majority lasts. */
import type { FaultKind } from '../../../src/common/faults/faults.ts';
import type { RunModel } from '../../model/run-model.ts';
import type { FaultSpan, ServiceLane } from '../../model/run-types.ts';
import { type Belief, clientAt, covers, type KeyState, keyAt } from '../../model/state-at-time.ts';

/** Minimum number of masters needed to tolerate one failure. */
const fewest = 3;

export interface Master {
  readonly service: string;
  /** This master's vote. */
  readonly ballot: KeyState | undefined;
  /** The fault that makes this master unavailable. */
  readonly down: FaultSpan | undefined;
  /** Whether the master restarted without its data and has not voted since. */
  readonly forgot: boolean;
  /** Active faults on the clients' links to this master. */
  readonly unreachable: readonly { readonly process: string; readonly kind: FaultKind }[];
}

export interface Candidate {
  readonly process: string;
  readonly votes: number;
  readonly belief: Belief;
  /**
   * How long the client's votes form a majority on the masters, in nanoseconds. `left` is the remaining time, and
   * `length` is the total. Undefined unless the client has a majority of the votes.
   */
  readonly validity: { readonly left: number; readonly length: number } | undefined;
}

export interface VoteState {
  readonly key: string;
  readonly masters: readonly Master[];
  readonly candidates: readonly Candidate[];
  /** Number of votes needed for a majority. */
  readonly quorum: number;
}

/** Returns the votes at `t` nanoseconds, or undefined if the run has too few Redis servers. */
export function mastersAt(model: RunModel, t: number): VoteState | undefined {
  const lanes = model.services.filter(({ kind }) => kind === 'redis');
  if (lanes.length < fewest) return undefined;
  const key = lanes.flatMap(({ keys }) => keys.map((lane) => lane.key))[0] ?? '';
  const masters = lanes.map((lane) => masterAt(model, lane, key, t));
  const quorum = Math.floor(masters.length / 2) + 1;
  const candidates = model.clients.map((lane): Candidate => {
    const { process, belief } = clientAt(model, lane, t);
    const own = masters.flatMap(({ ballot }) => (ballot?.owner === process ? [ballot] : []));
    const deciding = own.toSorted((a, b) => leftOf(b) - leftOf(a))[quorum - 1];
    return { process, belief, votes: own.length, validity: deciding && (deciding.lease ?? endless) };
  });
  return { key, masters, candidates, quorum };
}

const endless = { left: Number.POSITIVE_INFINITY, length: Number.POSITIVE_INFINITY };

function leftOf({ lease }: KeyState): number {
  return lease?.left ?? Number.POSITIVE_INFINITY;
}

function masterAt(model: RunModel, lane: ServiceLane, key: string, t: number): Master {
  const row = lane.keys.find((one) => one.key === key);
  const now = row && keyAt(row, t);
  // A master that is down cannot report that a lease has expired.
  const ballot = now && (now.lease === undefined || now.lease.left > 0) ? now : undefined;
  const emptied = lane.down.findLast(({ kind, to }) => kind === 'restart-empty' && to <= t);
  const voted = row?.spans.findLast(({ from }) => from <= t);
  return {
    service: lane.service,
    ballot,
    down: lane.down.findLast((stretch) => covers(stretch, t)),
    forgot: emptied !== undefined && (voted === undefined || voted.from < emptied.to),
    unreachable: model.clients.flatMap(({ process, links }) =>
      links.flatMap(({ kind, target, ...stretch }) =>
        target === `${process}>${lane.service}` && covers(stretch, t) ? [{ process, kind }] : [],
      ),
    ),
  };
}
