/** Finds the command that took a lock's key away from its holder, and says how it came to do so. */

import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame, type Explanation } from '../../core/blame.ts';
import type { Interval } from '../../core/fault-intervals.ts';
import { commandName } from '../../core/message-formatting.ts';
import {
  childrenOf,
  keyOf,
  latestEffect,
  type Operation,
  type Operations,
  operationsNamed,
  parentOf,
  statesOf,
  wasFrozen,
  wasRefused,
} from '../../core/operations.ts';
import type { Hold } from '../model/hold-intervals.ts';

/** The only operation that can have removed `key` within the window; undefined when there is none, or more than one. */
export function findRemoval(operations: Operations, key: string, window: Interval): Operation | undefined {
  const possible: Operation[] = [];
  for (const operation of operations.values()) {
    if (operation.invoke.time > window.to || latestEffect(operation) < window.from) continue;
    if (removes(operations, operation, key)) possible.push(operation);
  }
  return possible.length === 1 ? possible[0] : undefined;
}

/** Whether an operation can have removed the key: DEL and its like, a script that is part of a release, a release without commands. */
function removes(operations: Operations, operation: Operation, key: string): boolean {
  const { invoke } = operation;
  if (keyOf(operations, operation) !== key || wasRefused(operation)) return false;
  if (/\.(del|delete|unlink|getdel|delex)$/.test(invoke.operation)) return true;
  if (/\.(eval|evalsha|fcall)$/.test(invoke.operation))
    return parentOf(operations, operation)?.invoke.operation === 'release';
  return invoke.operation === 'release' && childrenOf(operations, invoke.op).length === 0;
}

/**
 * Says that `removal` took the victim's lock, and what its process itself had of the lock by then.
 * @param window when it did
 */
export function explainRemoval(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  removal: Operation,
  loser: Hold,
  window: Interval,
): Explanation {
  const { process, operation, op, time } = removal.invoke;
  const command = commandName(operation);
  const whose = process === loser.process ? text('its own', '自己') : text(`${loser.process}'s`, ` ${loser.process} `);
  const at = formatDuration(time);
  const why = explainRight(events, operations, key, removal, window);
  return {
    cause: text(
      `${process}'s ${command} at ${at} removed ${whose.en} lock${why.en}.`,
      `${process} 在 ${at} 执行的 ${command} 删掉了${whose['zh-cn']}的锁${why['zh-cn']}。`,
    ),
    ...blame(operations, op),
  };
}

/** What the remover had of the lock when it sent the removal; empty where the history does not tell. */
function explainRight(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
  removal: Operation,
  window: Interval,
): { en: string; 'zh-cn': string } {
  const { process, time } = removal.invoke;
  const nothing = text('', '');
  const last = operationsNamed(operations, 'acquire', key).findLast(
    ({ invoke }) => invoke.process === process && invoke.index < removal.invoke.index,
  );
  if (last === undefined || last.completion?.type === 'fail') {
    return text(`: ${process} itself had not got the lock`, `：${process} 自己根本没有拿到锁`);
  }
  if (last.completion?.type !== 'ok') return nothing;
  const ranOut = leaseEnd(events, key, last);
  if (ranOut === undefined) return nothing;
  const frozen = wasFrozen(events, process, ranOut)
    ? text(`, while ${process} was frozen`, `（当时 ${process} 卡住了）`)
    : nothing;
  if (ranOut <= time) {
    const before = formatDuration(time - ranOut);
    return text(
      `: ${process}'s own lease had run out ${before} before${frozen.en}`,
      `：${process} 自己的租约早在 ${before} 前就到期了${frozen['zh-cn']}`,
    );
  }
  if (ranOut > window.from) return nothing;
  return text(
    `: it was so long on its way that ${process}'s own lease had run out`,
    `：它在路上耽搁太久，到达时 ${process} 自己的租约已经到期`,
  );
}

/** When a won lease ended (ns): as its client counted it, else when the server is first heard to have dropped it. */
function leaseEnd(events: readonly HistoryEvent[], key: string, won: Operation): number | undefined {
  const lease = won.completion?.lease;
  if (lease !== undefined) return lease.from + lease.length;
  let owner: string | null = null;
  for (const state of statesOf(events, key)) {
    const since = state.time >= won.invoke.time;
    if (since && state.cause === 'expired' && owner === won.invoke.process) return state.time;
    owner = state.owner;
  }
  return undefined;
}
