import { isPreparation } from '../../../protocol/command-classification.ts';
import { formatDuration } from '../../../protocol/duration.ts';
import type { HistoryEvent, Invoke } from '../../../protocol/history.ts';
import { text } from '../../../protocol/text.ts';
import { blame } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed } from '../../core/check-result.ts';
import { IntervalIndex } from '../../core/interval-index.ts';
import {
  type Completed,
  childrenOf,
  type Operations,
  operationsNamed,
  operationsOf,
  successfulAcquires,
} from '../../core/operations.ts';
import { queueNodesByOwner } from '../model/znode-queue.ts';

/**
 * Whether `key` was got in the order in which it was asked for. One has asked before another only if a server had answered
 * one, or said that its node stood in the queue, before the other began: of two that ask at once either may be first. 'unknown' when nobody waited behind another.
 */
export function checkFifoOrder(events: readonly HistoryEvent[], key: string): CheckResult {
  const operations = operationsOf(events);
  const asked = operationsNamed(operations, 'acquire', key).filter(({ invoke }) => invoke.parent === undefined);
  const nodesOf = queueNodesByOwner(events, key);
  /** When it was certain that an acquire had reached the server, ns. */
  const arrived = ({ op, process, time }: Invoke): number =>
    childrenOf(operations, op)
      .flatMap(({ invoke, completion }) =>
        completion?.type === 'ok' && !isPreparation(invoke.operation) ? completion.time : [],
      )
      .reduce((a, b) => Math.min(a, b), nodesOf(process).find({ from: time })?.from ?? Number.POSITIVE_INFINITY);
  const won = successfulAcquires(operations, key).filter(({ invoke }) => invoke.parent === undefined);
  const invoked = new IntervalIndex(won, ({ invoke }) => invoke.time);
  // With start and end swapped, a query finds the acquires that lie entirely within its bounds.
  const contained = new IntervalIndex(
    won,
    ({ completion }) => completion.time,
    ({ invoke }) => invoke.time,
  );
  let waited = false;
  for (const { invoke: waiter, completion } of asked) {
    // Whoever died or gave up lets the others by.
    if (completion && completion.type !== 'ok') continue;
    const wait = { from: arrived(waiter), to: completion?.time ?? Number.POSITIVE_INFINITY };
    const late = contained.find(wait, (other) => other.completion.time < wait.to);
    if (late) return overtaking(operations, key, waiter, late);
    waited ||= invoked.find(wait, ({ invoke }) => invoke.time < wait.to) !== undefined;
  }
  if (!waited) {
    const nobody = text(`Nobody waited for ${key} behind another.`, `没有人排在别人后面等过 ${key}。`);
    return inconclusive('nobody-queued', nobody);
  }
  const order = won.map(({ invoke }) => invoke.process);
  const sentence = text(
    `First come, first served: ${order.join(', ')} got ${key} in the order in which they had asked.`,
    `先来先得：${order.join('、')} 按排队的先后顺序拿到了 ${key}。`,
  );
  return passed('first-come-first-served', sentence);
}

function overtaking(operations: Operations, key: string, waiter: Invoke, late: Completed): CheckResult {
  const earlier = formatDuration(late.invoke.time - waiter.time);
  const { process, op } = late.invoke;
  return {
    outcome: 'violated',
    name: 'overtaken',
    sentence: text(
      `${process} got ${key} before ${waiter.process}, who had asked ${earlier} earlier and was still waiting.`,
      `${process} 抢在 ${waiter.process} 前面拿到了 ${key}，而 ${waiter.process} 早来了 ${earlier}，还在等。`,
    ),
    operations: [waiter.op, op],
    ...blame(operations, op),
    interval: { from: late.invoke.time, to: late.completion.time },
  };
}
