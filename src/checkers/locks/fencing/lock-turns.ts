/**
 * Whose turn it was at a lock, by the servers' word. What is written under a lock is held against these turns and nothing
 * else, so that it is judged alike whatever the lock is made of: a kind of lock only has to say how its turns are read.
 */
import type { HistoryEvent } from '../../../protocol/history.ts';
import { acquisitionsOf } from '../model/server-grants.ts';

export interface Turn {
  /** The acquire that won it. */
  readonly op: number;
  readonly process: string;
  /** When the servers gave it, ns of the run. */
  readonly from: number;
  /** When it was over by the servers' word: given back, run out or lost; Infinity: it never was. */
  readonly to: number;
  /** When the server told of the end of its session, which `to` puts earlier to be fair. */
  readonly told?: number | undefined;
}

/** All turns at the lock `key`, in the order in which the servers gave them. */
export type TurnsOf = (events: readonly HistoryEvent[], key: string) => readonly Turn[];

/** The turns at a lock that one server keeps under `key`: what it granted to acquires that their clients call won. */
export const turnsAtOneServer: TurnsOf = (events, key) =>
  acquisitionsOf(events, key)
    .flatMap(({ invoke: { op, process }, grant }) => {
      if (!grant) return [];
      const to = Math.min(grant.leaseEnd, grant.gone?.at ?? Number.POSITIVE_INFINITY);
      const told = grant.gone?.cause === 'closeSession' ? grant.gone.at : undefined;
      return [{ op, process, from: grant.state.time, to, told }];
    })
    .sort((a, b) => a.from - b.from);
