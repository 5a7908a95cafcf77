/**
 * Defines a "turn": a period in which the servers recorded a client as the lock's owner. The stale-write checker needs
 * no other information about the lock. It therefore supports any lock implementation that has a {@link TurnsOf}
 * function.
 */
import type { HistoryEvent } from '../../../protocol/history.ts';
import { acquisitionsOf } from '../model/server-grants.ts';

/** A period in which a client owned a lock, according to the servers. */
export interface Turn {
  /** The acquire that started the turn. */
  readonly op: number;
  readonly process: string;
  /** When the servers granted the lock, in ns since the start of the run. */
  readonly from: number;
  /** When the lock was released, expired or was lost on the servers. Infinity if the turn never ended. */
  readonly to: number;
  /**
   * The time at which the observer reported that the holder's session had ended. `to` is set to an earlier time to
   * allow for observer lag.
   */
  readonly told?: number | undefined;
}

/** Returns all turns for the lock `key`, in the order that the servers granted them. */
export type TurnsOf = (events: readonly HistoryEvent[], key: string) => readonly Turn[];

/** Returns the turns for a single-server lock by matching the server's grants to acquires that reported success. */
export const turnsAtOneServer: TurnsOf = (events, key) =>
  acquisitionsOf(events, key)
    .flatMap(({ invoke: { op, process }, grant }) => {
      if (!grant) return [];
      const to = Math.min(grant.leaseEnd, grant.gone?.at ?? Number.POSITIVE_INFINITY);
      const told = grant.gone?.cause === 'closeSession' ? grant.gone.at : undefined;
      return [{ op, process, from: grant.state.time, to, told }];
    })
    .sort((a, b) => a.from - b.from);
