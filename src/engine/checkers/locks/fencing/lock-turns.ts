/**
 * Defines a "turn": a period in which the servers recorded a client as the lock's owner. The stale-write checker needs
 * no other information about the lock. It therefore supports any lock implementation that has a {@link TurnsOf}
 * function.
 */
import type { HistoryEvent } from '../../../../common/protocol/history.ts';
import { observerLag } from '../../../../common/run-model/operations.ts';
import type { RunModel } from '../../../../common/run-model/run-model.ts';
import { acquisitionsOf } from '../model/server-grants.ts';

/** A period in which a client owned a lock, according to the servers. */
export interface Turn {
  /** The ID of the `acquire` call that obtained the lock. */
  readonly op: number;
  readonly process: string;
  /** The time when the servers granted the lock, in ns since the start of the run. */
  readonly from: number;
  /**
   * The time when ownership ended because the lock was released, expired or was lost. Infinity if ownership never
   * ended.
   */
  readonly to: number;
  /**
   * The time when the observer reported the end of the holder's session. This time is later than `to`, which is
   * adjusted for observer lag.
   */
  readonly told?: number | undefined;
}

/** Returns all ownership periods for the lock `key`, in acquisition order. */
export type TurnsOf = (events: readonly HistoryEvent[], key: string) => readonly Turn[];

/**
 * Returns the ownership periods for a single-server lock. Each period pairs a successful `acquire` call with the grant
 * observed on the server.
 */
export const turnsAtOneServer: TurnsOf = (events, key) => {
  const acquisitions = acquisitionsOf(events, key);
  const claimed = new Set(acquisitions.map(({ grant }) => grant));
  return acquisitions
    .flatMap(({ invoke: { op, process }, grant }) => {
      if (!grant) return [];
      // A holder can renew its lease by writing the key again.
      let last = grant;
      while (!last.state.session && last.replacedBy?.state.owner === process && !claimed.has(last.replacedBy))
        last = last.replacedBy;
      const to = Math.min(last.leaseEnd, last.gone?.at ?? Number.POSITIVE_INFINITY);
      const reportedEnd = last.gone?.cause === 'closeSession' ? last.gone.at : undefined;
      return [{ op, process, from: grant.state.time, to, told: reportedEnd }];
    })
    .sort((a, b) => a.from - b.from);
};

/**
 * Returns the time after which the end of a fault can leave a holder in doubt about its turn. A client times its lease
 * from before its request, so a fault that delayed the request counts although it ended just before the grant.
 */
export function askedAt(run: RunModel, { op, from }: Turn): number {
  return Math.max(from - observerLag, run.operations.get(op)?.from ?? from);
}
