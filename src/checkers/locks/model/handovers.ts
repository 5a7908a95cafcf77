/** What each release of a lock set in motion: who was woken by it, and what that cost. */

import type { HistoryEvent, Invoke } from '../../../protocol/history.ts';
import { IntervalIndex, indexByTime } from '../../core/interval-index.ts';
import { type Operation, operationsOf } from '../../core/operations.ts';

/** A waiter that a release woke: its acquire, and the command by which it came to that: that set the watch, or asked anew. */
export interface Woken {
  readonly process: string;
  readonly op: number;
  readonly request: number;
}

/** From a release to the next one. Times are ns of the run. */
export interface Handover {
  readonly release: Invoke;
  /** How many were waiting when it began. */
  readonly waiters: number;
  /** Waiters that a watch has told of something, and those that have set none and asked by themselves. */
  readonly woken: readonly Woken[];
  /** The acquire that got the lock; undefined: nobody's did. */
  readonly next: { readonly op: number; readonly process: string } | undefined;
  /** When the next had it, or else when this ended. */
  readonly until: number;
  /** Requests of the release and of those whom it woke. */
  readonly requests: number;
}

/** The handovers of `key` with somebody waiting, in order. */
export function handoversOf(events: readonly HistoryEvent[], key: string): Handover[] {
  const operations = operationsOf(events);
  const end = events.at(-1)?.time ?? 0;
  const asked = [...operations.values()].filter(({ invoke }) => invoke.parent === undefined && invoke.key === key);
  const acquires = asked.filter(({ invoke }) => invoke.operation === 'acquire');
  // One that came to nothing has set nothing in motion: whoever asks then asks for a reason of its own.
  const releases = asked.filter(
    ({ invoke, completion }) => invoke.operation === 'release' && (completion?.type ?? 'ok') === 'ok',
  );
  const commands = [...operations.values()].filter(({ invoke }) => invoke.parent !== undefined);
  const notices = events.filter((event) => event.type === 'watch');
  const watching = new Set(commands.filter(setsWatch).map(({ invoke }) => invoke.parent));
  const invokedAt = ({ invoke }: Operation): number => invoke.time;
  const waits = new IntervalIndex(acquires, invokedAt, endOf);
  const commandsByTime = new IntervalIndex(commands, invokedAt);
  const noticesOf = indexByTime(notices, ({ parent }) => parent);
  return releases.flatMap(({ invoke: release }, i) => {
    const from = release.time;
    const to = releases[i + 1]?.invoke.time ?? end;
    const waiting = waits.filter({ from, to: from }, (acquire) => acquire.invoke.time < from && endOf(acquire) > from);
    if (waiting.length === 0) return [];
    const sent = commandsByTime.filter({ from, to }, ({ invoke }) => invoke.time < to);
    const woken = waiting.flatMap(({ invoke: { process, op } }): Woken[] => {
      const told = noticesOf(op).find({ from, to }, ({ time }) => time < to);
      const asked = watching.has(op) ? undefined : sent.find(({ invoke }) => invoke.parent === op)?.invoke.op;
      const request = told?.setBy ?? asked;
      return request === undefined ? [] : [{ process, op, request }];
    });
    const ops = new Set([release.op, ...woken.map(({ op }) => op)]);
    const won = waiting.filter((acquire) => acquire.completion?.type === 'ok' && endOf(acquire) <= to);
    const [next] = won.sort((a, b) => endOf(a) - endOf(b));
    return {
      release,
      waiters: waiting.length,
      woken,
      next: next && { op: next.invoke.op, process: next.invoke.process },
      until: next ? endOf(next) : to,
      requests: sent.filter(({ invoke }) => ops.has(invoke.parent ?? -1)).length,
    };
  });
}

/** Commands of ZooKeeper have the word in the place of a watch. */
function setsWatch({ invoke }: Operation): boolean {
  return Array.isArray(invoke.value) && invoke.value.includes('watch');
}

function endOf({ completion }: Operation): number {
  return completion?.time ?? Number.POSITIVE_INFINITY;
}
