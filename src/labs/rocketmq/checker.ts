/** Checks that stock was deducted exactly once for each committed order, and describes how messages were delivered. */

import type { HistoryEvent, Invoke } from '../../common/protocol/history.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { committedOrders } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { checkWithdrawals } from '../../course/workloads/messaging/withdrawal-checker.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blame, type Explanation } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, passed } from '../../engine/checkers/core/check-result.ts';
import { formatTimes } from '../../engine/checkers/core/message-formatting.ts';
import type { Miscount } from '../../engine/checkers/messaging/exactly-once.ts';
import { checkUnfinished } from '../../engine/checkers/transactions/unfinished-work.ts';
import type { HalfMessage } from './harness.ts';

export function checkDelivery(events: readonly HistoryEvent[]): CheckResult {
  const { result, miscount } = checkWithdrawals(events);
  const run = runModelOf(events);
  if (miscount) return { ...result, ...explain(run, miscount) };
  const left = checkUnfinished(events, (state) => {
    const half = rowOf<HalfMessage>('half', state);
    return half && { id: half.key, what: text('a half message', '半消息') };
  });
  if (left.outcome === 'violated') return left;
  // A status check may roll back a slow order, even if it is the only one.
  const isRolledBack = run.named('rocketmq.rollback').length > 0;
  if (result.name === 'nothing-due' && isRolledBack && run.faults.length > 0) {
    const sentence = text('The order and its half message were both rolled back.', '订单和它的半消息都已回滚。');
    return passed('rolled-back-together', sentence);
  }
  const byOrder = Map.groupBy(events, messageKeyOf);
  const [delivery] = committedOrders(events).flatMap(
    ({ id }) => describeDelivery(runModelOf(byOrder.get(id) ?? []), id) ?? [],
  );
  if (!delivery || result.outcome !== 'holds') return result;
  return { ...result, name: delivery.name, sentence: joinSentences([delivery.words, result.sentence]) };
}

/** Extracts the message key from a command or a broker state event. The message key is the order ID. */
function messageKeyOf(event: HistoryEvent): string | undefined {
  if (event.type === 'state') return (rowOf<HalfMessage>('half', event) ?? rowOf<HalfMessage>('messages', event))?.key;
  return event.type === 'invoke' ? (event.value as HalfMessage | undefined)?.key : undefined;
}

/** Returns every recorded state of an order's messages in a topic. */
function messagesOf(run: RunModel, topic: 'half' | 'messages', id: string): HalfMessage[] {
  return run.states.flatMap((state) => rowOf<HalfMessage>(topic, state) ?? []).filter(({ key }) => key === id);
}

function sentOf(run: RunModel, command: 'commit' | 'rollback' | 'ack', id: string): Invoke | undefined {
  return run.named(`rocketmq.${command}`).find(({ args }) => (args as HalfMessage).key === id)?.invoke;
}

/** Describes anything unusual about how a message was delivered. */
function describeDelivery(run: RunModel, id: string): { name: string; words: Text } | undefined {
  const givenUp = messagesOf(run, 'half', id).find(({ state }) => state === 'given up');
  const times = messagesOf(run, 'messages', id).length;
  if (givenUp) {
    const how = (sentOf(run, 'commit', id)?.value as HalfMessage | undefined)?.checks
      ? text('an operator resumed the checks', '靠人工让它重新回查')
      : text("the producer's own commit arrived", '等生产者自己的 commit 到达后');
    const words = text(
      `RocketMQ gave up on ${id} after ${givenUp.checks} status checks, and delivered it only after ${how.en}.`,
      `RocketMQ 回查 ${givenUp.checks} 次后放弃了 ${id}，${how['zh-cn']}才投递。`,
    );
    return { name: 'parked-until-answered', words };
  }
  if (sentOf(run, 'rollback', id)) {
    const words = text(
      `The half message for ${id} was rolled back, and was delivered only by luck, because a commit arrived later.`,
      `${id} 的半消息已经回滚，只因后来又到了一个 commit，才侥幸得以投递。`,
    );
    return { name: 'delivered-after-rollback', words };
  }
  if (times > 1) {
    const words = text(
      `RocketMQ delivered ${id}'s message ${formatTimes(times)}, but the consumer processed it only once.`,
      `RocketMQ 把 ${id} 投递了 ${times} 次，库存只处理了一次。`,
    );
    return { name: 'duplicate-ignored', words };
  }
  if (!(sentOf(run, 'commit', id)?.value as HalfMessage | undefined)?.checks) return undefined;
  const words = text(
    `RocketMQ received no commit for ${id}, checked the transaction's status with the producer, and delivered the message.`,
    `RocketMQ 没等到 ${id} 的结果，回查之后投递了。`,
  );
  return { name: 'delivered-by-check', words };
}

function explain(run: RunModel, miscount: Miscount): Partial<Explanation> {
  const { id } =
    miscount.kind === 'twice' ? miscount.first : miscount.kind === 'never' ? miscount.wanted : miscount.found;
  const because = (command: Invoke | undefined, words: (at: Text) => Text): Partial<Explanation> | undefined =>
    command && { cause: words(formatInstant(command.time)), ...blame(run.operations, command.op) };
  if (miscount.kind === 'twice') {
    const times = messagesOf(run, 'messages', id).length;
    const how =
      times > 1
        ? text(
            `RocketMQ delivered the message ${formatTimes(times)}, once for each commit`,
            `每个 commit 都会投递一次，RocketMQ 投递了 ${times} 次`,
          )
        : text('The unacknowledged message was redelivered', '消息没有确认，于是又来了一次');
    return {
      cause: text(
        `${how.en}, and the consumer did not recognize the duplicate.`,
        `${how['zh-cn']}；库存没认出是同一条。`,
      ),
    };
  }
  if (miscount.kind === 'unwanted') {
    return (
      because(sentOf(run, 'commit', id), (at) =>
        text(`The order's half message was committed at ${at.en}.`, `它的半消息却在${at['zh-cn']}被 commit 了。`),
      ) ?? {}
    );
  }
  return (
    because(sentOf(run, 'ack', id), (at) =>
      text(
        `The order's message was acknowledged at ${at.en}, although stock had not been deducted.`,
        `消息在${at['zh-cn']}就确认了，却还没有出库。`,
      ),
    ) ??
    because(sentOf(run, 'rollback', id), (at) =>
      text(
        `The order's half message was rolled back at ${at.en}, so RocketMQ stopped checking its status.`,
        `它的半消息在${at['zh-cn']}被回滚，RocketMQ 从此不再回查。`,
      ),
    ) ?? {
      cause:
        messagesOf(run, 'half', id).length > 0
          ? text(
              'The producer never responded to a status check, so RocketMQ gave up.',
              '回查一直没有得到响应，RocketMQ 放弃了。',
            )
          : text('No message was ever sent for this order.', '它的消息根本没有发出去。'),
    }
  );
}
