/** How it came about that a payment was charged twice, or never, as far as the history proves it. */

import type { Operation, Operations } from '../../checkers/core/operations.ts';
import { operationOf } from '../../checkers/core/row-changes.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { Fault, HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { Charge } from './payment-history.ts';

/** Why whoever charged second did not know of the first. */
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
      `Redis lost the key at ${at}, and with it all that could have told ${b} of the first charge.`,
      `Redis 在 ${at} 丢了 key，${b} 也就无从知道已经扣过款。`,
    );
  }
  const killed = faultsOf(events, 'kill').find(({ target }) => target === a);
  if (killed && one.completion?.type !== 'ok') {
    const at = formatDuration(killed.time);
    return text(
      `${a} was killed at ${at}, after it had charged and before it answered. Nothing that it left behind told ${b} so.`,
      `${a} 在 ${at} 宕机：款已经扣了，还没有回答；${b} 接手时，看不出已经扣过款。`,
    );
  }
  if (other.invoke.time < (one.completion?.time ?? Number.POSITIVE_INFINITY)) {
    return text(
      `${a} and ${b} were at work on it at the same time, and neither knew of the other.`,
      `${a} 和 ${b} 同时在处理它，谁也不知道对方。`,
    );
  }
  if (callOf(operations, one)?.completion?.type !== 'ok') {
    return text(
      `${a} had answered, but the answer got lost; then ${b} was asked, and took it for a new payment.`,
      `${a} 回答了，可是回答丢了；重试落到 ${b}，它当成了一笔新的付款。`,
    );
  }
  const at = formatDuration(other.invoke.time);
  return text(
    `${b} was asked at ${at}, with a key that had been answered already, and paid no attention to it.`,
    `${b} 在 ${at} 收到请求，这个 key 早就有了回答，它却没有看。`,
  );
}

/** Whose death may have left a claim that nobody takes over. */
export function explainAbandonedKey(events: readonly HistoryEvent[]): Text | undefined {
  const [killed] = faultsOf(events, 'kill');
  if (!killed) return undefined;
  const at = formatDuration(killed.time);
  return text(
    `${killed.target} was killed at ${at}, before it had charged, and nobody else could take over the key that it had claimed.`,
    `${killed.target} 在 ${at} 宕机，还没有扣款；它占住的 key，别人再也接不了手。`,
  );
}

function faultsOf(events: readonly HistoryEvent[], kind: Fault['fault']): Fault[] {
  return events.filter(
    (event): event is Extract<HistoryEvent, { type: 'fault' }> =>
      event.type === 'fault' && event.fault === kind && event.phase === 'begin',
  );
}

/** Whether the server held anything before it was struck. */
function hadKey(events: readonly HistoryEvent[], { target, time }: Fault): boolean {
  return events.some(
    (event) => event.type === 'state' && event.service === target && event.value !== null && event.time < time,
  );
}

/** The call by which an operation was asked for. */
function callOf(operations: Operations, { invoke }: Operation): Operation | undefined {
  return invoke.parent === undefined ? undefined : operations.get(invoke.parent);
}
