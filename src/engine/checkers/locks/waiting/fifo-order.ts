import type { HistoryEvent, Invoke } from '../../../../common/protocol/history.ts';
import { isPreparation } from '../../../../common/run-model/command-classification.ts';
import { IntervalIndex } from '../../../../common/run-model/interval-index.ts';
import { type Completed, successfulAcquires } from '../../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../../common/run-model/run-model.ts';
import { formatList } from '../../../../common/text/formatting.ts';
import { formatElapsed } from '../../../../common/text/run-times.ts';
import { text } from '../../../../common/text/text.ts';
import { blame, intervalOf } from '../../core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../core/check-result.ts';
import { queueNodesByOwner } from '../model/znode-queue.ts';

/**
 * Checks that clients acquired `key` in request order. One `acquire` call precedes another only if the first call
 * reached the server before the second call began. A call is known to have reached the server once it receives a
 * response or its node appears in the queue. Concurrent calls may succeed in either order. The result is inconclusive
 * if no client queued behind another waiter.
 */
export function checkFifoOrder(events: readonly HistoryEvent[], key: string): CheckResult {
  const run = runModelOf(events);
  const acquires = run.named('acquire', key).filter(({ parent }) => parent === undefined);
  const nodesOf = queueNodesByOwner(events, key);
  /** Returns an upper bound on the time when an `acquire` call reached the server, in ns. */
  const arrived = ({ op, process, time }: Invoke): number =>
    run
      .childrenOf(op)
      .flatMap(({ invoke, completion }) =>
        completion?.type === 'ok' && !isPreparation(invoke.operation) ? completion.time : [],
      )
      .reduce((a, b) => Math.min(a, b), nodesOf(process).find({ from: time })?.from ?? Number.POSITIVE_INFINITY);
  const successful = successfulAcquires(run.operations, key).filter(({ parent }) => parent === undefined);
  const invoked = new IntervalIndex(successful, ({ from }) => from);
  // Swap the start and end times, so that a query matches only calls that lie entirely within the queried range.
  const contained = new IntervalIndex(
    successful,
    ({ completion }) => completion.time,
    ({ from }) => from,
  );
  let waited = false;
  for (const { invoke: waiter, completion } of acquires) {
    // Other clients are allowed to overtake a waiter that crashed or gave up.
    if (completion && completion.type !== 'ok') continue;
    const wait = { from: arrived(waiter), to: completion?.time ?? Number.POSITIVE_INFINITY };
    const late = contained.find(wait, (other) => other.completion.time < wait.to);
    if (late) return overtaking(run, key, waiter, late);
    waited ||= invoked.find(wait, ({ from }) => from < wait.to) !== undefined;
  }
  if (!waited) {
    const nobody = text(`No client queued behind another waiter for ${key}.`, `没有人排在别人后面等过 ${key}。`);
    return inconclusive('nobody-queued', nobody);
  }
  const order = successful.map(({ process }) => process);
  const sentence = text(
    `First come, first served: ${formatList(order).en} acquired ${key} in the order they requested it.`,
    `先来先得：${order.join('、')} 按排队的先后顺序拿到了 ${key}。`,
  );
  return passed('first-come-first-served', sentence);
}

function overtaking(run: RunModel, key: string, waiter: Invoke, late: Completed): CheckResult {
  const earlier = formatElapsed('… earlier', waiter.time, late.invoke.time);
  const { process, op } = late.invoke;
  const sentence = text(
    `${process} acquired ${key} ahead of ${waiter.process}, which had requested it ${earlier.en} and was still waiting.`,
    `${process} 抢在 ${waiter.process} 前面拿到了 ${key}，而 ${waiter.process} 早${earlier['zh-cn']}就来了，还在等。`,
  );
  const cause = text(
    `The lock is not fair: it was not reserved for the longest waiter, so ${process}'s later request succeeded before ${waiter.process}'s. A FIFO queue of waiters prevents this.`,
    `这把锁不公平：它没有留给等得最久的客户端，所以后来的 ${process} 抢在了 ${waiter.process} 前面。让等待者按先后排队可以避免。`,
  );
  const proof = { cause, operations: [waiter.op, op], ...blame(run.operations, op), interval: intervalOf(late) };
  return violated('overtaken', sentence, proof);
}
