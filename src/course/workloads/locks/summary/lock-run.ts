/** Derives a lock's holders and takeovers for the summary rules. */

import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { operationsByProcess } from '../../../../common/run-model/history-indexes.ts';
import type { Operation } from '../../../../common/run-model/operations.ts';
import { byLeader } from '../../../../engine/checkers/core/leader-view.ts';
import { analyzeBelievedHolds } from '../../../../engine/checkers/locks/model/hold-intervals.ts';
import { withInferredOwners } from '../../../../engine/checkers/locks/model/infer-owners.ts';
import { type Acquisition, acquisitionsOf } from '../../../../engine/checkers/locks/model/server-grants.ts';
import { asOneServer } from '../../../../engine/checkers/locks/quorum/majority-view.ts';
import type { CheckedRun } from '../../../summarize-run.ts';

/** The servers that store the lock, if there are several. */
export interface LockServers {
  /** Independent servers, of which a majority must grant the lock. */
  readonly masters?: readonly string[];
  /** A primary, followed by its replicas. */
  readonly replicated?: readonly string[];
}

/** A successful `acquire` call. */
export interface Holder extends Acquisition {
  readonly name: string;
  /** When the client called `release` or exited, in ns. Its bar on the timeline ends here. */
  readonly until: number;
  readonly release: Operation | undefined;
}

/** `next` acquired the lock while `previous` still believed that it held the lock. */
export interface Takeover {
  readonly previous: Holder;
  readonly next: Holder;
}

export interface LockRun extends CheckedRun {
  readonly key: string;
  readonly masters: readonly string[];
  /** The history as if one server stored the lock. */
  readonly unified: readonly HistoryEvent[];
  /** In order of acquisition. */
  readonly holders: readonly Holder[];
  readonly takeovers: readonly Takeover[];
}

/** Returns undefined if no client requested a lock. */
export function withHolders(run: CheckedRun, { masters = [], replicated = [] }: LockServers): LockRun | undefined {
  const { events, model } = run;
  const key = model.named('acquire')[0]?.key;
  if (key === undefined) return undefined;
  const merged = masters.length > 0 ? asOneServer(events, key, masters) : byLeader(events, replicated);
  const unified = withInferredOwners(merged, key);
  const ends = new Map(analyzeBelievedHolds(events, key).holds.map(({ op, to }) => [op, to]));
  const releasesOf = operationsByProcess(model.operations, 'release', key);
  const holders = acquisitionsOf(unified, key).map((acquisition): Holder => {
    const { process, op, time } = acquisition.completion;
    return {
      ...acquisition,
      name: process,
      until: ends.get(op) ?? time,
      release: releasesOf(process).find({ from: time }),
    };
  });
  const takeovers = holders.flatMap((previous, i) => {
    const next = holders[i + 1];
    return next && next.name !== previous.name && next.completion.time < previous.until ? { previous, next } : [];
  });
  return { ...run, key, masters, unified, holders, takeovers };
}

/**
 * Returns the first event at which both the client and the servers show an acquisition. The observer can report the
 * grant after `acquire` returns.
 */
export function acquiredEvent({ completion, grant, until }: Holder, before = until): HistoryEvent {
  return grant && grant.state.time > completion.time && grant.state.time < before ? grant.state : completion;
}

export const holderOf = ({ holders }: LockRun, op: number | undefined): Holder | undefined =>
  holders.find(({ invoke }) => invoke.op === op);
