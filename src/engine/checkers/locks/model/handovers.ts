/** Determines which waiters each lock release woke and how many requests the handover took. */

import type { HistoryEvent, Invoke } from '../../../../common/protocol/history.ts';
import { IntervalIndex, indexByTime } from '../../../../common/run-model/interval-index.ts';
import { endOf, setsWatch } from '../../../../common/run-model/operations.ts';
import { runModelOf } from '../../../../common/run-model/run-model.ts';
import { indexOperations } from '../../../../common/run-model/run-queries.ts';

/**
 * A waiter that was woken when the lock was released. `op` identifies the waiter's `acquire` call. `request` identifies
 * the command that set the watch or retried the acquisition.
 */
export interface Woken {
  readonly process: string;
  readonly op: number;
  readonly request: number;
}

/** The period from one release to the next. Times are in ns since the start of the run. */
export interface Handover {
  readonly release: Invoke;
  /** Number of clients waiting when the release began. */
  readonly waiters: number;
  /** Waiters that received a watch notification, or that had no watch and polled. */
  readonly woken: readonly Woken[];
  /** The next `acquire` call that obtained the lock, if any. */
  readonly next: { readonly op: number; readonly process: string } | undefined;
  /** The time when the next client acquired the lock. Defaults to the end of the period if no client acquired it. */
  readonly until: number;
  /** Total number of requests sent by the `release` call and by the waiters that woke up. */
  readonly requests: number;
}

/** Returns the handovers of `key` that had at least one waiter, in order. */
export function handoversOf(events: readonly HistoryEvent[], key: string): Handover[] {
  const run = runModelOf(events);
  // Ignore unsuccessful `release` calls, because they do not wake any waiters. Any request that a waiter sends at that
  // time has another cause.
  const releases = run.named('release', key).filter(({ outcome }) => outcome === 'ok' || outcome === 'pending');
  const commands = [...run.operations.values()].filter(({ parent }) => parent !== undefined);
  const notifications = events.filter((event) => event.type === 'watch');
  const watching = new Set(commands.filter(setsWatch).map(({ parent }) => parent));
  const waits = indexOperations(run.named('acquire', key));
  const commandsByTime = new IntervalIndex(commands, ({ from }) => from);
  const notificationsOf = indexByTime(notifications, ({ parent }) => parent);
  return releases.flatMap(({ invoke: release }, i) => {
    const from = release.time;
    const to = releases[i + 1]?.from ?? run.end;
    const waiting = waits.filter({ from, to: from }, (acquire) => acquire.from < from && endOf(acquire) > from);
    if (waiting.length === 0) return [];
    const sent = commandsByTime.filter({ from, to }, ({ from }) => from < to);
    const woken = waiting.flatMap(({ invoke: { process, op } }): Woken[] => {
      const notification = notificationsOf(op).find({ from, to }, ({ time }) => time < to);
      const asked = watching.has(op) ? undefined : sent.find(({ parent }) => parent === op)?.op;
      const request = notification?.setBy ?? asked;
      return request === undefined ? [] : [{ process, op, request }];
    });
    const ops = new Set([release.op, ...woken.map(({ op }) => op)]);
    const won = waiting.filter((acquire) => acquire.completion?.type === 'ok' && endOf(acquire) <= to);
    const [next] = won.sort((a, b) => endOf(a) - endOf(b));
    return {
      release,
      waiters: waiting.length,
      woken,
      next: next && { op: next.op, process: next.process },
      until: next ? endOf(next) : to,
      requests: sent.filter(({ parent }) => ops.has(parent ?? -1)).length,
    };
  });
}
