/** Explains why a payment was charged twice or not at all, based on the evidence in the history. */

import type { Fault, HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { endOf, type Operation, type Operations, succeeded } from '../../common/run-model/operations.ts';
import { operationOf, writtenAt } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Charge } from './payment-history.ts';

/** Explains why the instance that made the second charge did not detect the first. */
export function explainDoubleCharge(run: RunModel, first: Charge, second: Charge): Text | undefined {
  const [one, other] = [first, second].map(({ state }) => operationOf(run.operations, state));
  if (!one || !other) return undefined;
  const [a, b] = [one.invoke.process, other.invoke.process];
  if (one === other)
    return text(
      `${a} committed both charges while handling a single request.`,
      `${a} 在处理同一个请求时提交了两次扣款。`,
    );
  const lost = faultsOf(run.received, 'restart-empty').find(({ time }) => time > first.made && time < second.made);
  if (lost && hadKey(run, lost)) {
    const at = formatInstant(lost.time);
    return text(
      `Redis lost the key at ${at.en}, so ${b} had no way to detect the first charge.`,
      `Redis 在${at['zh-cn']}丢了 key，${b} 也就无从知道已经扣过款。`,
    );
  }
  const killed = faultsOf(run.received, 'kill').find((kill) => wasInterrupted(one, kill));
  if (killed && one.completion?.type !== 'ok') {
    const at = formatInstant(killed.time);
    return text(
      `${a} was killed at ${at.en}, after charging but before responding. ${b} handled the retry and did not detect the first charge.`,
      `${a} 在${at['zh-cn']}宕机：款已经扣了，还没有返回响应；${b} 接手时，看不出已经扣过款。`,
    );
  }
  if (other.invoke.time < endOf(one)) {
    const both = a === b ? text(`Two requests on ${a}`, `${a} 上的两个请求`) : text(`${a} and ${b}`, `${a} 和 ${b} `);
    return text(
      `${both.en} processed the payment concurrently, and neither detected the duplicate.`,
      `${both['zh-cn']}同时在处理这笔付款，都没有发现请求重复。`,
    );
  }
  const call = run.parentOf(one);
  if (succeeded(one) && call && call.completion?.type !== 'ok') {
    return text(
      `${b} treated the retry as a new payment after the response from ${a} was lost.`,
      `${a} 的响应丢了；重试落到 ${b}，被当成了一笔新的付款。`,
    );
  }
  const at = formatInstant(other.invoke.time);
  const key = paymentKeyOf(other);
  if (key === undefined) return undefined;
  // The second request may store the key itself, so only removals count once it has started.
  const record = recordsOf(run.received, key).findLast(
    (state) => writtenAt(state) < (state.value === null ? second.made : other.invoke.time),
  );
  if (!record) {
    return text(
      `${a} had charged the payment, but the history shows no record of ${key} when ${b} received that key at ${at.en}.`,
      `${a} 已经扣过款，但从历史记录看，${b} 在${at['zh-cn']}收到请求时，存储中并没有 ${key}。`,
    );
  }
  if (record.value === null) {
    const removed = formatInstant(writtenAt(record));
    return text(
      `The record of ${key} was removed at ${removed.en}, before ${b} charged the payment again.`,
      `${key} 的记录在${removed['zh-cn']}被清除，随后 ${b} 又扣了一次款。`,
    );
  }
  return text(
    `${b} received a request at ${at.en} and charged it, although ${key} was already stored.`,
    `${b} 在${at['zh-cn']}收到请求时，${key} 已有记录，它却仍然扣了款。`,
  );
}

/** Finds the crash of the instance that claimed `key`. Returns undefined unless the claim outlasted the run. */
export function findAbandonedKey(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
): { readonly claim: ServerState; readonly killed: Fault } | undefined {
  const records = recordsOf(events, key);
  const claim = records[records.findLastIndex(({ value }) => value === null) + 1];
  if (!claim) return undefined;
  const claimants = [...operations.values()].filter(
    (one) =>
      paymentKeyOf(one) === key && one.invoke.time <= claim.time && (!claim.by || claim.by === one.invoke.process),
  );
  const killed = faultsOf(events, 'kill').find((kill) => claimants.some((one) => wasInterrupted(one, kill)));
  return killed && { claim, killed };
}

export function explainAbandonedKey(
  events: readonly HistoryEvent[],
  operations: Operations,
  key: string,
): Text | undefined {
  const killed = findAbandonedKey(events, operations, key)?.killed;
  if (!killed) return undefined;
  const at = formatInstant(killed.time);
  return text(
    `${killed.target} was killed at ${at.en}, before charging, and no other instance could take over the key that it had claimed.`,
    `${killed.target} 在${at['zh-cn']}宕机，还没有扣款；其他实例无法接管它占用的 key。`,
  );
}

export function faultsOf(events: readonly HistoryEvent[], kind: Fault['fault']): Fault[] {
  return runModelOf(events)
    .faultsOf(kind)
    .map(({ begin }) => begin);
}

/** Returns whether the server had stored any key before the fault. */
function hadKey(run: RunModel, { target, time }: Fault): boolean {
  return run.states.some((state) => state.service === target && state.value !== null && state.time < time);
}

export function wasInterrupted({ invoke, completion }: Operation, { target, time }: Fault): boolean {
  return target === invoke.process && invoke.time <= time && time <= (completion?.time ?? time);
}

export function paymentKeyOf({ invoke }: Operation): string | undefined {
  return (invoke.value as { readonly key?: string } | undefined)?.key;
}

/** Returns the changes to the rows and Redis keys that are named after an idempotency key. */
export function recordsOf(events: readonly HistoryEvent[], key: string): ServerState[] {
  return runModelOf(events).states.filter((one) => one.cause !== 'seen' && one.key.split(/[^\w-]/).includes(key));
}
