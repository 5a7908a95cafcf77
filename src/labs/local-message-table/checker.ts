/** Whether each order that was committed has taken a book out of the stock, once, and no other has; and how it came about. */

import { blame, blameCommands, type Explanation } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { type Operation, type Operations, operationsOf } from '../../checkers/core/operations.ts';
import { commandOf } from '../../checkers/core/row-changes.ts';
import type { ExpectationReader } from '../../checkers/messaging/message-effects.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { committedOrders } from '../../workloads/messaging/stock-withdrawals.ts';
import { checkWithdrawals } from '../../workloads/messaging/withdrawal-checker.ts';

/** @param wanted what is to take effect */
export function checkDelivery(
  events: readonly HistoryEvent[],
  wanted: ExpectationReader = committedOrders,
): CheckResult {
  const { result, miscount } = checkWithdrawals(events, wanted);
  if (!miscount) return result;
  const operations = operationsOf(events);
  switch (miscount.kind) {
    case 'never': {
      const sends = sendsOf(operations.values(), miscount.wanted.id);
      const [sent] = sends;
      if (!sent) return { ...result, cause: text('No message about it was ever sent.', '它的消息根本没有发出去。') };
      const at = formatDuration(sent.invoke.time);
      const cause = text(
        `Its message was sent at ${at}, and nothing came of it.`,
        `它的消息在 ${at} 就发出去了，却没有下文。`,
      );
      return { ...result, cause, ...tooSoon(events, operations, sends) };
    }
    case 'unwanted': {
      // The doing of whoever sent the message, and not of whoever believed it.
      const [sent] = sendsOf(operations.values(), miscount.found.id);
      if (!sent) return result;
      const { process, time } = sent.invoke;
      const at = formatDuration(time);
      const cause = text(
        `${process} sent its message at ${at}, before a commit that never came.`,
        `${process} 在 ${at} 就发了消息，订单却没有提交。`,
      );
      return { ...result, cause, ...blameCommands(operations, sent) };
    }
    case 'twice': {
      const times = sendsOf(operations.values(), miscount.first.id).length;
      const cause =
        times > 1
          ? text(
              `Its message was sent ${times === 2 ? 'twice' : `${times} times`}, and the receiver took each one for new.`,
              `它的消息发了${times === 2 ? '两' : ` ${times} `}次，消费方每次都当成新的。`,
            )
          : text(
              'Its message was delivered again, and the receiver took it for a new one.',
              '它的消息又投递了一次，消费方当成了新的。',
            );
      return { ...result, cause };
    }
  }
}

/** The receiver was done with a message before it had done what the message says. */
function tooSoon(
  events: readonly HistoryEvent[],
  operations: Operations,
  sends: readonly Operation[],
): Explanation | undefined {
  const rows = Map.groupBy(
    events.filter((event) => event.type === 'state'),
    ({ key }) => key,
  );
  const acknowledgements = firstAcknowledgements(operations);
  for (const { invoke, completion } of sends) {
    const fields = (invoke.value as readonly unknown[]).map(String);
    const [key, number] = ['key', 'number'].map((name) => fields[fields.indexOf(name) + 1]);
    const noted = rows.get(`inbox/${key},${number}`)?.[0];
    const note = noted && commandOf(operations, noted);
    if (note) {
      const { process, time, op } = note.invoke;
      const at = formatDuration(time);
      const cause = text(
        `${process} marked its message as handled at ${at}, and committed that without the work. When the message came again, it was skipped.`,
        `${process} 在 ${at} 先把消息记成“已处理”并提交了，活还没干；消息再来，就被跳过了。`,
      );
      return { cause, ...blame(operations, op) };
    }
    const acknowledged = acknowledgements.get(String(completion?.value));
    if (!acknowledged) continue;
    const { process, time, op } = acknowledged.invoke;
    const at = formatDuration(time);
    const cause = text(
      `${process} acknowledged its message at ${at}, before it had done the work: then the broker does not deliver it again.`,
      `${process} 在 ${at} 就确认了消息，活却还没干：确认过的消息，broker 不会再投递。`,
    );
    return { cause, ...blame(operations, op) };
  }
  return undefined;
}

/** The first successful XACK of each stream entry, by entry ID. */
function firstAcknowledgements(operations: Operations): ReadonlyMap<unknown, Operation> {
  const first = new Map<unknown, Operation>();
  for (const command of operations.values()) {
    if (command.invoke.operation !== 'redis.xack' || command.completion?.value !== 1) continue;
    for (const id of [command.invoke.value].flat(2)) if (!first.has(id)) first.set(id, command);
  }
  return first;
}

/** The commands that sent a message about an order. */
function sendsOf(operations: Iterable<Operation>, id: string): Operation[] {
  return [...operations].filter(
    ({ invoke }) =>
      invoke.operation === 'redis.xadd' && JSON.stringify(invoke.value).replaceAll('\\', '').includes(`"${id}"`),
  );
}
