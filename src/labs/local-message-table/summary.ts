/** Summarizes runs with a poison message or a message that the broker lost, and leaves other runs to the shared rules. */

import type { ComparedValue } from '../../common/protocol/run-summary.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { Evidence, Explanation, Summarizer } from '../../course/summarize-run.ts';
import { redisBroker } from '../../course/workloads/messaging/redis-broker.ts';
import { explainMissing } from '../../course/workloads/messaging/summaries/failures.ts';
import {
  consumer,
  type OrderTrace,
  producer,
  type TracedRun,
  traceOrders,
} from '../../course/workloads/messaging/summaries/order-traces.ts';
import { summarizeOrders } from '../../course/workloads/messaging/summaries/summarize-orders.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { compared, none } from '../../course/workloads/summaries/compared-values.ts';
import { orderName } from '../../course/workloads/summaries/customer-orders.ts';
import { type Loss, lossIn } from './data-loss-checker.ts';
import { parked } from './harness.ts';

const [deducted, waiting, deadLettered] = [
  text('stock deducted', '已扣库存'),
  text('waiting', '等待中'),
  text('dead-lettered', '已转入死信'),
];

export const summarize: Summarizer = (checked) => {
  const run = traceOrders(checked);
  const { name, outcome } = run.verdict;
  const loss = lossIn(run.model);
  const lost = run.orders.find(({ id }) => id === loss?.id);
  if (loss && lost && (outcome === 'holds' || (lost.withdrawals.length === 0 && name === 'missing-effect')))
    return summarizeLoss(run, lost, loss);
  const unprocessed = run.orders.filter(({ row, withdrawals }) => row && withdrawals.length === 0);
  const poison = unprocessed.find((order) => rejectionsOf(order).length > 0);
  if (name?.startsWith('poison-') || (outcome === 'holds' && unprocessed.length > 0))
    return poison && summarizePoison(run, poison);
  // A poison message is not expected to deduct stock.
  if (name === 'missing-effect' && poison && run.verdict.ids?.includes(poison.id))
    return { ...explainMissing(run, poison, redisBroker.id), values: [deadLetterRow(poison, false)] };
  return summarizeOrders(run, redisBroker.id);
};

function summarizeLoss(run: TracedRun, order: OrderTrace, { restart, resent, waited }: Loss): Explanation {
  const { id, row, outbox, sends, withdrawals } = order;
  const { en, 'zh-cn': zh } = orderName(order);
  const values = [compared(text(`Deductions for ${id}`, `${id} 扣库存次数`), 0, withdrawals.length, 1)];
  const evidence = [row, sends[0], restart, resent, withdrawals[0]];
  const lost = text(
    'The broker accepted the message, then restarted without its data.',
    'broker 接收了消息，随后重启，数据全部丢失。',
  );
  if (withdrawals.length > 0) {
    const consequence = text(`Stock was deducted exactly once for ${en}.`, `${zh} 恰好扣了一次库存。`);
    const reset = run.model
      .statesOf(outbox?.key ?? '')
      .findLast((state) => state.cause === 'update' && rowOf<{ sent_at: unknown }>('outbox', state)?.sent_at === null);
    const again = reset
      ? text(
          `${producer} still had the outbox row, and marked it as unsent, so the relay sent it again.`,
          `${producer} 还保留着消息表里的记录，把它改回了未发送，relay 于是重发了消息。`,
        )
      : resent && text('The message was sent again.', '消息随后被重发了。');
    const decisive = (reset && run.model.writeOf(reset)) ?? resent;
    return { consequence, reason: [lost, again], decisive, evidence, values };
  }
  const consequence = text(
    `${en} was placed, but its stock was still not deducted ${waited} after the broker restarted.`,
    `${zh} 下单成功，但 broker 重启 ${waited} 后，库存仍然没扣。`,
  );
  if (resent) return { ...explainMissing(run, order, redisBroker.id), consequence, values };
  const unsent = outbox
    ? text(
        'The outbox row was already marked as sent, so the relay did not send it again.',
        '消息表里的记录已经标记为已发送，所以 relay 没有重发。',
      )
    : text('The message was not stored with the order, and was not sent again.', '消息没有随订单保存，也没有重发。');
  const label = text(`${id} message again`, `重发 ${id} 的消息`);
  const missing = [{ from: sends[0]?.process ?? 'relay', to: redisBroker.id, label, after: restart.index }];
  return { consequence, reason: [lost, unsent], decisive: restart, evidence, missing, values };
}

/** Returns the attempts that failed because the order's item is not in the inventory. */
function rejectionsOf({ statements }: OrderTrace): Evidence[] {
  return statements.filter(({ error }) => error?.includes('withdrawal_item_fkey')).map(({ completion }) => completion);
}

function summarizePoison({ events, orders, verdict }: TracedRun, poison: OrderTrace): Explanation | undefined {
  const rejections = rejectionsOf(poison);
  const deadLetter = lastStates(events).find((state) => parked(state)?.id === poison.id);
  const later = orders.filter(({ row }) => row && poison.row && row.index > poison.row.index);
  const { same = [], others = [] } = Object.fromEntries(
    Map.groupBy(later, ({ customer }) => (customer === poison.customer ? 'same' : 'others')),
  );
  const overtaking = same.find(({ withdrawals }) => withdrawals.length > 0);
  const blocked = others.find(({ withdrawals }) => withdrawals.length === 0);
  const [behind, other] = [overtaking ?? same[0], blocked ?? others[0]];
  const values = [
    deadLetterRow(poison, deadLetter !== undefined),
    progressOf(behind, waiting),
    progressOf(other, deducted),
  ];
  const { en, 'zh-cn': zh } = orderName(poison);
  const failed = text(
    `${en} is for an unknown item (\`${poison.item}\`), so its message failed ${formatTimes(rejections.length)}.`,
    `${zh} 买的商品（\`${poison.item}\`）不存在，消息失败了 ${rejections.length} 次。`,
  );
  const evidence = [poison.deliveries[0], rejections[0], deadLetter, other?.withdrawals[0] ?? other?.sends[0]];

  if (verdict.name === 'poison-blocks-others' && blocked && !deadLetter) {
    const name = orderName(blocked);
    const consequence = text(
      `${name.en} is stuck behind a message that can never succeed.`,
      `${name['zh-cn']} 被一条永远处理不了的消息堵住了。`,
    );
    const reaction = text(
      `${consumer} never moved this poison message to a dead-letter table, so it blocks other customers' messages.`,
      `${consumer} 没有把这条毒消息转入死信，其他顾客的消息也被堵在后面。`,
    );
    return { consequence, reason: [failed, reaction], decisive: rejections.at(-1), evidence, values };
  }
  if (verdict.name === 'poison-overtaken' && overtaking) {
    const name = orderName(overtaking);
    const consequence = text(
      `${name.en} was processed ahead of the earlier ${poison.id}.`,
      `${name['zh-cn']} 抢在更早的 ${poison.id} 之前生效了。`,
    );
    const reaction = text(
      `${consumer} moved on to ${overtaking.id}, although one customer's messages must be processed in order.`,
      `${consumer} 接着处理了 ${overtaking.id}，可同一位顾客的消息必须按顺序处理。`,
    );
    return { consequence, reason: [failed, reaction], decisive: overtaking.withdrawals[0], evidence, values };
  }
  if (verdict.name === 'poison-dropped') return { reason: failed, decisive: rejections.at(-1), evidence, values };
  if (verdict.outcome !== 'holds' || values.some((value) => value?.wrong)) return undefined;
  const held = behind
    ? text(
        `, and held back ${behind.id} to keep that customer's messages in sequence`,
        `，并让这位顾客后续的 ${behind.id} 等待，以保证顺序`,
      )
    : text('', '');
  const consequence = text(
    `${en} was set aside without blocking other customers.`,
    `${zh} 被转入死信，没有堵住其他顾客。`,
  );
  const reaction = text(
    `${consumer} moved this poison message to a dead-letter table${held.en}.`,
    `${consumer} 把这条毒消息转入了死信${held['zh-cn']}。`,
  );
  return { consequence, reason: [failed, reaction], decisive: deadLetter, evidence, values };
}

function deadLetterRow(poison: OrderTrace, isParked: boolean): ComparedValue {
  return compared(
    orderName(poison),
    none,
    isParked ? deadLettered : text('not dead-lettered', '未转入死信'),
    deadLettered,
  );
}

function progressOf(order: OrderTrace | undefined, expected: Text): ComparedValue | undefined {
  return order && compared(orderName(order), none, order.withdrawals.length > 0 ? deducted : waiting, expected);
}
