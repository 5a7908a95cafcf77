/**
 * Defines a "turn": a period in which the servers recorded a client as the lock's owner. The stale-write checker needs
 * no other information about the lock. It therefore supports any lock implementation that has a {@link TurnsOf}
 * function.
 */
import type { HistoryEvent } from '../../../protocol/history.ts';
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
export const turnsAtOneServer: TurnsOf = (events, key) =>
  acquisitionsOf(events, key)
    .flatMap(({ invoke: { op, process }, grant }) => {
      if (!grant) return [];
      const to = Math.min(grant.leaseEnd, grant.gone?.at ?? Number.POSITIVE_INFINITY);
      const told = grant.gone?.cause === 'closeSession' ? grant.gone.at : undefined;
      return [{ op, process, from: grant.state.time, to, told }];
    })
    .sort((a, b) => a.from - b.from);
