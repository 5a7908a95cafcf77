/** Explains why a payment was charged twice or not at all, based on the evidence in the history. */

import type { Operation, Operations } from '../../checkers/core/operations.ts';
import { operationOf } from '../../checkers/core/row-changes.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { Fault, HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { Charge } from './payment-history.ts';

/** Explains why the instance that made the second charge did not detect the first. */
export function explainDoubleCharge(
  events: readonly HistoryEvent[],
  operations: Operations,
  first: Charge,
  second: Charge,
): Text | undefined {
  const [one, other] = [first, second].map(({ state }) => operationOf(operations, state));
  if (!one || !other) return undefined;
  const [a, b] = [one.invoke.process, other.invoke.process];
  const lost = faultsOf(events, 'restart-empty').find(({ time }) => time > first.made && time < second.made);
  if (lost && hadKey(events, lost)) {
    const at = formatDuration(lost.time);
    return text(
      `Redis lost the key at ${at}, so ${b} had no way to detect the first charge.`,
      `Redis 在 ${at} 丢了 key，${b} 也就无从知道已经扣过款。`,
    );
  }
  const killed = faultsOf(events, 'kill').find(({ target }) => target === a);
  if (killed && one.completion?.type !== 'ok') {
    const at = formatDuration(killed.time);
    return text(
      `${a} was killed at ${at}, after charging but before responding. ${b} handled the retry and did not detect the first charge.`,
      `${a} 在 ${at} 宕机：款已经扣了，还没有返回响应；${b} 接手时，看不出已经扣过款。`,
    );
  }
  if (other.invoke.time < (one.completion?.time ?? Number.POSITIVE_INFINITY)) {
    return text(
      `${a} and ${b} processed the payment concurrently, and neither detected the duplicate.`,
      `${a} 和 ${b} 同时在处理这笔付款，都没有发现请求重复。`,
    );
  }
  if (callOf(operations, one)?.completion?.type !== 'ok') {
    return text(
      `${b} treated the retry as a new payment after the response from ${a} was lost.`,
      `${a} 的响应丢了；重试落到 ${b}，被当成了一笔新的付款。`,
    );
  }
  const at = formatDuration(other.invoke.time);
  return text(
    `${b} received a request at ${at} with a key that had already been processed, but ignored the key.`,
    `${b} 在 ${at} 收到请求，这个 key 早已处理过，它却没有检查。`,
  );
}

/** Identifies the crashed instance that may have left a key claimed forever. */
export function explainAbandonedKey(events: readonly HistoryEvent[]): Text | undefined {
  const [killed] = faultsOf(events, 'kill');
  if (!killed) return undefined;
  const at = formatDuration(killed.time);
  return text(
    `${killed.target} was killed at ${at}, before charging, and no other instance could take over the key that it had claimed.`,
    `${killed.target} 在 ${at} 宕机，还没有扣款；它占住的 key，别人再也接不了手。`,
  );
}

function faultsOf(events: readonly HistoryEvent[], kind: Fault['fault']): Fault[] {
  return events.filter(
    (event): event is Extract<HistoryEvent, { type: 'fault' }> =>
      event.type === 'fault' && event.fault === kind && event.phase === 'begin',
  );
}

/** Returns whether the server had stored any key before the fault. */
function hadKey(events: readonly HistoryEvent[], { target, time }: Fault): boolean {
  return events.some(
    (event) => event.type === 'state' && event.service === target && event.value !== null && event.time < time,
  );
}

/** Returns the call that triggered an operation. */
function callOf(operations: Operations, { invoke }: Operation): Operation | undefined {
  return invoke.parent === undefined ? undefined : operations.get(invoke.parent);
}
