/** Explains why stock was deducted the wrong number of times for an order, or why its half message is unresolved. */

import { fieldOf } from '../../../../common/run-model/json-rows.ts';
import { writtenAt } from '../../../../common/run-model/row-changes.ts';
import { counted, text } from '../../../../common/text/text.ts';
import { checkerCause, type Explanation } from '../../../summarize-run.ts';
import { rowOf } from '../../services/table-rows.ts';
import { earlyAcknowledgment, inboxFlaw } from './consumer-flaws.ts';
import { faultOn, faultSentence } from './faults.ts';
import { consumer, isBeforeCommit, type OrderTrace, producer, type TracedRun } from './order-traces.ts';
import { duplicateOf, interruption, wrongRollback } from './triggers.ts';

export function explainDuplicate(run: TracedRun, order: OrderTrace): Explanation {
  const [first, second] = order.withdrawals;
  const duplicate = duplicateOf(run, order);
  if (!duplicate || !first || !second) return { reason: checkerCause(run), decisive: second, evidence: [first] };
  const fault = faultOn(run.model.faults, consumer, writtenAt(first), writtenAt(second));
  const restart = fault?.fault === 'kill' ? fault : undefined;
  const who = restart ? text(`the restarted ${consumer}`, `重启后的 ${consumer}`) : text(consumer, consumer);
  const reaction = {
    absent: text(
      `With no stored record of processed messages (an inbox), ${who.en} deducted stock again.`,
      `处理过的消息没有记入数据库（防重表），${who['zh-cn']} 又扣了一次库存。`,
    ),
    separate: text(
      `The inbox row was not part of the deduction's transaction, so ${who.en} deducted stock again.`,
      `防重记录和扣库存不在同一个事务里，${who['zh-cn']} 又扣了一次库存。`,
    ),
    other: text(`${consumer} treated the duplicate as a new message.`, `${consumer} 把重复消息当成了新消息。`),
  }[inboxFlaw(run, order) ?? 'other'];
  return { reason: [duplicate, reaction], decisive: second, evidence: [restart] };
}

export function explainUnwanted(run: TracedRun, order: OrderTrace): Explanation {
  const decision = order.decisions.find(({ commits }) => commits);
  const release = decision?.event ?? order.sends[0]?.invoke;
  const events = { decisive: order.withdrawals[0], evidence: [release, order.fault, order.deliveries[0]] };
  if (decision?.check) {
    const answer = text(
      'A status check still reported the transaction as committed, so the broker delivered the half message.',
      '回查却报告事务已提交，broker 于是投递了半消息。',
    );
    return { ...events, reason: [interruption(order), answer] };
  }
  if (release?.process !== producer || !isBeforeCommit(order, release)) return { ...events, reason: checkerCause(run) };
  const early = text(
    `The message was already ${decision ? 'released' : 'sent'}, and the database rollback could not take it back, so ${consumer} processed it.`,
    `消息已经提前发出，数据库回滚收不回它，${consumer} 照常扣了库存。`,
  );
  return { ...events, reason: [interruption(order), early] };
}

/** @param broker the process or server that the producer sends messages to */
export function explainMissing(run: TracedRun, order: OrderTrace, broker: string): Explanation {
  const { row, fault, outbox, sends, prepares, decisions, deliveries } = order;
  if (deliveries.length > 0) return explainUnprocessed(run, order);
  if (order.unresolved) return explainUnresolved(run, order);
  const rollback = decisions.find(({ commits }) => !commits);
  if (rollback) {
    const late = decisions.find(({ commits, event }) => commits && event.time > rollback.event.time);
    const outage = fault && !['stop', 'freeze'].includes(fault.fault) ? fault : undefined;
    const reason =
      outage && outage.time < rollback.event.time
        ? [interruption(order), wrongRollback(order, rollback)]
        : [wrongRollback(order, rollback), outage && interruption(order)];
    const lost = text('The discarded message was never delivered.', '被丢弃的消息再也没有投递。');
    const evidence = [prepares[0], rollback.check?.event, fault, row, late?.event];
    return { reason: [...reason, lost], decisive: rollback.event, evidence };
  }
  if (!row || outbox || sends.length + prepares.length > 0)
    return { reason: [interruption(order), checkerCause(run)], decisive: row, evidence: [fault, sends[0]] };
  const unsent = text(
    'The message was not sent yet, and it was not stored with the order, so nothing could send it later.',
    '消息还没发出，也没有随订单一起保存，之后就无从补发。',
  );
  const last = fault && !isBeforeCommit(order, fault) ? fault : row;
  return {
    reason: [interruption(order), unsent],
    decisive: last,
    evidence: [row, fault],
    missing: [
      { from: producer, to: broker, label: text(`${order.id} message`, `${order.id} 的消息`), after: last.index },
    ],
  };
}

function explainUnprocessed(run: TracedRun, order: OrderTrace): Explanation {
  const { row, outbox, deliveries, statements } = order;
  const fault = faultOn(run.model.faults, consumer, deliveries[0]?.time);
  const acknowledgment = earlyAcknowledgment(order);
  if (acknowledgment) {
    const cause = text(
      'The message was acknowledged before the deduction committed, so the broker never redelivered it.',
      '扣库存还没提交，消息就已经确认了，broker 不会再投递。',
    );
    return { reason: [faultSentence(fault), cause], decisive: acknowledgment, evidence: [row, deliveries[0]] };
  }
  const message = outbox && rowOf<{ key: string; number: number }>('outbox', outbox);
  const mark = run.inbox.find(({ key }) => key === `inbox/${message ? `${message.key},${message.number}` : order.id}`);
  const again = mark && deliveries.find(({ time }) => time > writtenAt(mark));
  if (!mark || !again)
    return { reason: checkerCause(run), decisive: deliveries.at(-1), evidence: [row, fault, statements[0]] };
  const between = faultOn(run.model.faults, consumer, writtenAt(mark), again.time);
  const cause = text(
    'The inbox row had committed without the deduction, so the redelivered message was skipped as a duplicate.',
    '防重记录已经单独提交，库存却还没扣；重新投递的消息被当成重复消息跳过了。',
  );
  return { reason: [faultSentence(between), cause], decisive: mark, evidence: [row, again] };
}

export function explainUnresolved(run: TracedRun, order: OrderTrace): Explanation {
  const { checks, givenUp, unresolved, prepares, decisions, fault, row } = order;
  const events = { decisive: givenUp ?? unresolved, evidence: [prepares[0], row, fault, checks[0]?.event] };
  if (!givenUp || checks.length === 0 || decisions.length > 0) return { ...events, reason: checkerCause(run) };
  const count = counted(checks.length, 'status check');
  const neverQueried = checks.every((one) => !one.statements[0] && fieldOf(one.command.reply, 'state') === 'unknown');
  const cause = neverQueried
    ? text(
        `${count} got the answer \`unknown\`, because the producer never looked up the outcome in its database.`,
        `生产者没有到数据库里查事务结果，${checks.length} 次回查都返回 \`unknown\`。`,
      )
    : text(`${count} produced neither a commit nor a rollback.`, `${checks.length} 次回查都没有给出提交或回滚的结论。`);
  const result = text(
    'The broker gave up and left the half message undelivered.',
    'broker 放弃了回查，半消息一直悬着。',
  );
  return { ...events, reason: [interruption(order), cause, result] };
}
