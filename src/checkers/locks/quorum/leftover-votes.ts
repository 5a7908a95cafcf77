/** Whether a client that has no lock, or has given it back, left a vote behind on some server. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import type { CheckResult } from '../../core/check-result.ts';
import type { Interval } from '../../core/fault-intervals.ts';
import { activeFaults, operationsByProcess, statesByService } from '../../core/history-indexes.ts';
import type { IntervalIndex } from '../../core/interval-index.ts';
import { formatList } from '../../core/message-formatting.ts';
import {
  type Completed,
  childrenOf,
  lastCommandOf,
  type Operation,
  type Operations,
  operationsOf,
} from '../../core/operations.ts';

/** So long after its end what an operation has undone may still be told of, ns. */
const slack = 250e6;

/** A stretch in which a server kept the key for a client that had nothing to do with it any more. */
interface Leftover {
  readonly server: string;
  readonly until: number;
}

/**
 * Judges what is left on `servers` after each acquire of `key` that was refused and each release: nothing that any of them
 * keeps for that client. A server that was struck by a fault by then, itself or on the client's link, need not have heard,
 * nor one to which a command was sent that was not answered.
 * undefined: nothing was left behind.
 */
export function checkLeftoverVotes(
  events: readonly HistoryEvent[],
  key: string,
  servers: readonly string[],
): CheckResult | undefined {
  const operations = operationsOf(events);
  const dead = new Set(events.flatMap((event) => (event.type === 'life' && event.phase === 'exit' ? [event.of] : [])));
  const ended = [...operations.values()].filter(
    (operation): operation is Completed =>
      operation.invoke.key === key && isGivenUp(operation) && !dead.has(operation.invoke.process),
  );
  const acquiresOf = operationsByProcess(operations, 'acquire');
  const statesAt = statesByService(events, key);
  const faultAt = activeFaults(events);
  for (const { invoke, completion } of ended) {
    const { process, op } = invoke;
    const next = acquiresOf(process).find({ from: completion.time });
    const span = { from: completion.time, to: next?.invoke.time ?? Number.POSITIVE_INFINITY };
    const left = servers.flatMap((server): Leftover[] => {
      const until = keptUntil(statesAt(server), process, span);
      const kept = until !== undefined && until - span.from > slack;
      const fault = faultAt(server, span.from) ?? faultAt(`${process}>${server}`, span.from);
      const excused = fault !== undefined || isUnheard(operations, op, server);
      return kept && !excused ? [{ server, until }] : [];
    });
    if (left.length === 0) continue;
    const until = Math.max(...left.map((leftover) => leftover.until));
    const where = formatList(left.map(({ server }) => server));
    const length = formatDuration(until - span.from);
    const released = invoke.operation === 'release';
    return {
      outcome: 'violated',
      name: released ? 'votes-left-by-release' : 'votes-left-by-refusal',
      sentence: released
        ? text(
            `${process} gave ${key} back, but its votes stayed on ${where.en} for ${length} more.`,
            `${process} 已经释放 ${key}，但它的票在 ${where['zh-cn']} 上又留了 ${length}。`,
          )
        : text(
            `${process} did not get ${key}, but its votes stayed on ${where.en} for ${length}, in everybody's way.`,
            `${process} 没有拿到 ${key}，它的票却在 ${where['zh-cn']} 上留了 ${length}，挡住了所有人。`,
          ),
      cause: released
        ? text(
            'A master that did not answer may have voted all the same: the release has to go to it, too.',
            '没有应答的节点也可能投了票：释放时同样要通知它。',
          )
        : text('Whoever gives up has to take back the votes that it got.', '没抢到锁，也要把拿到的票撤回来。'),
      operations: [op],
      ...blame(operations, lastCommandOf(operations, op)),
      interval: { from: span.from, to: until },
    };
  }
  return undefined;
}

/** A release, whether or not it was still held; an acquire that did not come to a lock. */
function isGivenUp({ invoke, completion }: Operation): boolean {
  if (invoke.operation === 'release') return completion?.type === 'ok';
  return invoke.operation === 'acquire' && (completion?.type === 'fail' || completion?.type === 'info');
}

/** Until when a server kept the key for the process from a moment on, as far as it said so; undefined: it did not. */
function keptUntil(states: IntervalIndex<ServerState>, process: string, { from, to }: Interval): number | undefined {
  let mine = states.findLast({ to: from }, ({ time }) => time < from)?.owner === process;
  let until: number | undefined;
  for (const { owner, time } of states.filter({ from, to }, ({ time }) => time < to)) {
    if (mine) until = time;
    // What came late was asked for before.
    mine = owner === process && (mine || time < from + slack);
  }
  return until;
}

/** Whether the last that a server was sent in an operation was not answered. */
function isUnheard(operations: Operations, op: number, server: string): boolean {
  const last = childrenOf(operations, op).findLast(({ invoke }) => invoke.service === server);
  return last !== undefined && last.completion?.type !== 'ok';
}
