/** Checks that stock was deducted exactly once for each committed order, and never for an uncommitted order. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import type { Operation } from '../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { mentionsId } from '../../common/run-model/run-queries.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { text } from '../../common/text/text.ts';
import { committedOrders } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import { blame, blameCommands, type Explanation } from '../../engine/checkers/core/blame.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { formatTimes } from '../../engine/checkers/core/message-formatting.ts';
import type { ExpectationReader } from '../../engine/checkers/messaging/message-effects.ts';
import { pendingIn } from '../../engine/checkers/transactions/unfinished-work.ts';
import { stream } from './tables.ts';

/**
 * Checks that stock was deducted correctly, and explains the cause of any violation.
 * @param wanted returns the orders that require a stock deduction
 */
export function checkDelivery(
  events: readonly HistoryEvent[],
  wanted: ExpectationReader = committedOrders,
): CheckResult {
  const { result, miscount } = checkWithdrawals(events, wanted);
  if (!miscount) return result;
  const run = runModelOf(events);
  switch (miscount.kind) {
    case 'never': {
      const sends = sendsOf(run, miscount.wanted.id);
      const [sent] = sends;
      if (!sent)
        return { ...result, cause: text('No message was ever sent for this order.', '它的消息根本没有发出去。') };
      const at = formatInstant(sent.invoke.time);
      const cause = text(
        `The order's message was sent at ${at.en} but never took effect.`,
        `它的消息在${at['zh-cn']}就发出去了，却始终没有生效。`,
      );
      return { ...result, cause, ...(tooSoon(run, sends) ?? leftPending(run, sends)) };
    }
    case 'unwanted': {
      // Blame the producer that sent the message, not the consumer that acted on it.
      const [sent] = sendsOf(run, miscount.found.id);
      if (!sent) return result;
      const { process, time } = sent.invoke;
      const at = formatInstant(time);
      const cause = text(
        `${process} sent the message at ${at.en}, before committing the order, and the commit never happened.`,
        `${process} 在${at['zh-cn']}就发了消息，订单却没有提交。`,
      );
      return { ...result, cause, ...blameCommands(run, sent) };
    }
    case 'twice': {
      const times = sendsOf(run, miscount.first.id).length;
      const cause =
        times > 1
          ? text(
              `The order's message was sent ${formatTimes(times)}, and the consumer treated each copy as a new message.`,
              `它的消息发了${times === 2 ? '两' : ` ${times} `}次，消费方每次都当成新的。`,
            )
          : text(
              "The order's message was redelivered, and the consumer did not recognize it as a duplicate.",
              '它的消息又投递了一次，消费方当成了新的。',
            );
      return { ...result, cause };
    }
  }
}

/** Detects a consumer that marked a message as processed, or acknowledged it, before applying its effect. */
function tooSoon(run: RunModel, sends: readonly Operation[]): Explanation | undefined {
  const acknowledgements = firstAcknowledgements(run);
  for (const { invoke, completion } of sends) {
    const fields = (invoke.value as readonly unknown[]).map(String);
    const [key, number] = ['key', 'number'].map((name) => fields[fields.indexOf(name) + 1]);
    const noted = run.statesOf(`inbox/${key},${number}`)[0];
    const note = noted && run.writeOf(noted);
    if (note) {
      const { process, time, op } = note.invoke;
      const at = formatInstant(time);
      const cause = text(
        `${process} marked the message as processed at ${at.en} and committed without deducting stock, so the redelivered message was skipped.`,
        `${process} 在${at['zh-cn']}先把消息记成“已处理”并提交了，却还没有出库；消息重新投递时就被跳过了。`,
      );
      return { cause, ...blame(run.operations, op) };
    }
    const acknowledged = acknowledgements.get(String(completion?.value));
    if (!acknowledged) continue;
    const { process, time, op } = acknowledged.invoke;
    const at = formatInstant(time);
    const cause = text(
      `${process} acknowledged the message at ${at.en}, before deducting stock, so the broker never redelivered it.`,
      `${process} 在${at['zh-cn']}就确认了消息，却还没有出库：确认过的消息，broker 不会再投递。`,
    );
    return { cause, ...blame(run.operations, op) };
  }
  return undefined;
}

/** Detects a consumer that keeps reading new messages while the order's message is pending in its group. */
function leftPending(run: RunModel, sends: readonly Operation[]): Explanation | undefined {
  const pending = new Set<unknown>(pendingIn(run.statesOf(stream).at(-1)?.value ?? ''));
  const last = [...run.operations.values()].findLast(({ process }) => process === 'stock-service')?.invoke;
  const readsNew = last?.operation === 'redis.xreadgroup' && String(last.value).endsWith('>');
  if (!readsNew || !sends.some(({ completion }) => pending.has(completion?.value))) return undefined;
  const cause = text(
    `The message is still pending in the consumer group, but ${last.process} is reading only new messages ('>'). Reread or claim all pending messages after every restart and every error.`,
    `消息还留在消费者组的待确认列表里，${last.process} 却只读新消息（'>'）。每次重启或出错之后，都要重新读取或认领所有待确认的消息。`,
  );
  return { cause, ...blame(run.operations, last.op) };
}

/** Returns the first successful XACK of each stream entry, by entry ID. */
function firstAcknowledgements(run: RunModel): ReadonlyMap<unknown, Operation> {
  const first = new Map<unknown, Operation>();
  for (const command of run.named('redis.xack')) {
    if (command.completion?.value !== 1) continue;
    for (const id of [command.args].flat(2)) if (!first.has(id)) first.set(id, command);
  }
  return first;
}

/** Returns the commands that sent a message for an order. */
export function sendsOf(run: RunModel, id: string): Operation[] {
  return run.named('redis.xadd').filter((one) => mentionsId(one, id));
}
