/** Describes what put an order at risk. Passing and failing runs share these sentences. */

import { writtenAt } from '../../../../common/run-model/row-changes.ts';
import { formatTimes } from '../../../../common/text/formatting.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import { type Claim, claim, type Evidence } from '../../../summarize-run.ts';
import { faultClause, faultOn, faultSentence } from './faults.ts';
import { consumer, isBeforeCommit, type OrderTrace, producer, type TracedRun } from './order-traces.ts';
import { type Decision, foundNoRow } from './status-checks.ts';

/** Describes the fault that hit the producer, if any. */
export function interruption(order: OrderTrace): Claim | undefined {
  const { fault, row, commit } = order;
  if (fault && isBeforeCommit(order, fault))
    return faultSentence(fault, text('before committing the order', '订单提交之前'));
  return faultSentence(fault, row && commit && text('after committing the order', '订单提交之后'));
}

/** Describes the rollback of a half message whose order committed. */
export function wrongRollback(order: OrderTrace, { check }: Decision): Text {
  if (!check) return text(`${producer} rolled back the half message.`, `${producer} 回滚了半消息。`);
  const how = foundNoRow(check)
    ? text('found no row and ', '没查到记录，就')
    : check.statements.some(({ completion }) => completion?.type !== 'ok')
      ? text('hit a database error and ', '遇到数据库错误，就')
      : text('', '');
  const [en, zh] = [`status check ${how.en}rolled back the half message`, `回查${how['zh-cn']}回滚了半消息`];
  return isBeforeCommit(order, check.event)
    ? text(`Before the order committed, a ${en}.`, `订单还没提交，${zh}。`)
    : text(`A ${en}, although the order had committed.`, `订单已经提交，${zh}。`);
}

/** Explains why the consumer got another copy of a message that took effect. Returns undefined if it got none. */
export function duplicateOf({ model }: TracedRun, order: OrderTrace): Claim | undefined {
  const { sends, decisions, deliveries, withdrawals, acknowledgment } = order;
  const [[applied], again] = [withdrawals, deliveries.at(-1)];
  if (!applied || !again || deliveries.length < 2) return undefined;
  const because = (en: string, zh: string, ...cited: Evidence[]): Claim =>
    claim(text(en, zh), ...cited, applied, again);
  const [first, second] = sends.flatMap(({ invoke, completion }) => (completion?.type === 'ok' ? invoke : []));
  if (first && second) {
    const fault = faultOn(model.faults, first.process, first.time, second.time);
    if (first.process !== 'relay' || fault?.fault !== 'kill')
      return because(`${second.process} sent the message again.`, `${second.process} 重复发送了消息。`, first, second);
    const en = 'The relay crashed before marking the outbox row as sent, so it sent the message again.';
    return because(en, 'relay 还没把消息标记为已发送就崩溃了，重启后又发了一次。', first, fault, second);
  }
  const commits = decisions.filter(({ commits, event }) => commits && event.operation === 'rocketmq.commit');
  const [asked, own] = [commits.find(({ check }) => check), commits.find(({ check }) => !check)];
  if (asked && own) {
    const en = `A status check and the delayed request both committed the half message, so RocketMQ delivered it ${formatTimes(deliveries.length)}.`;
    const zh = `回查和被延迟的下单请求都提交了半消息，RocketMQ 因此投递了 ${deliveries.length} 次。`;
    return because(en, zh, order.fault, asked.event, own.event);
  }
  if (commits.length > 1) {
    const en = `RocketMQ delivered the message ${formatTimes(deliveries.length)}, once for each commit.`;
    return because(en, `每个 commit 都会投递一次，RocketMQ 投递了 ${deliveries.length} 次。`, commits[1]?.event);
  }
  if (again.time < writtenAt(applied)) return undefined;
  const fault = faultOn(model.faults, consumer, writtenAt(applied), again.time);
  if (!fault || (acknowledgment && acknowledgment.time < again.time))
    return because('The message was delivered again.', '消息被重复投递了。', deliveries[0]);
  const clause = faultClause(fault);
  return because(
    `${clause.en} after deducting stock but before acknowledging the message, so it received the message again.`,
    `扣完库存、还没确认消息时，${clause['zh-cn']}，于是又收到了这条消息。`,
    fault,
  );
}
