/** Explains why stock was deducted the wrong number of times for an order, or why its half message is unresolved. */

import { fieldOf } from '../../../../common/run-model/json-rows.ts';
import type { Operation, RunOperation } from '../../../../common/run-model/model-types.ts';
import { succeeded } from '../../../../common/run-model/operations.ts';
import { lastStates, writtenAt } from '../../../../common/run-model/row-changes.ts';
import { sqlOf } from '../../../../common/run-model/sql-commands.ts';
import { counted, text } from '../../../../common/text/text.ts';
import { pendingIn } from '../../../../engine/checkers/transactions/unfinished-work.ts';
import { recordWithWrites } from '../../../../engine/diagnosis/operation-reactions.ts';
import type { Explanation } from '../../../summarize-run.ts';
import { rowOf } from '../../services/table-rows.ts';
import { earlyAcknowledgment, inboxCollision, inboxFlaw } from './consumer-flaws.ts';
import { faultOn, faultSentence } from './faults.ts';
import { consumer, isBeforeCommit, type OrderTrace, producer, type TracedRun } from './order-traces.ts';
import type { Decision } from './status-checks.ts';
import { foundNoRow } from './status-checks.ts';
import { duplicateOf, interruption, wrongRollback } from './triggers.ts';

export function explainDuplicate(run: TracedRun, order: OrderTrace): Explanation {
  const [first, second] = order.withdrawals;
  if (!first || !second) return { decisive: first };
  const fault = faultOn(run.model.faults, consumer, writtenAt(first), writtenAt(second));
  const restart = fault?.fault === 'kill' ? fault : undefined;
  const who = restart ? text(`the restarted ${consumer}`, `重启后的 ${consumer}`) : text(consumer, consumer);
  const flaw = inboxFlaw(run, order);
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
  }[flaw ?? 'other'];
  return {
    reason: [duplicateOf(run, order), reaction],
    advice: flaw && recordWithWrites,
    decisive: second,
    evidence: [first, restart],
  };
}

/** Returns the command that sent a decision or, if it answers a call, the last command that the answer rests on. */
function culpritOf({ model }: TracedRun, event: Decision['event'] | undefined): Operation | undefined {
  const command = model.operationOf(event);
  const [handler] = event?.type === 'invoke' ? [] : model.childrenOf(command);
  return handler ? (model.childrenOf(handler).at(-1) ?? handler) : command;
}

export function explainUnwanted(run: TracedRun, order: OrderTrace): Explanation {
  const decision = order.decisions.find(({ commits }) => commits);
  const release = decision?.event ?? order.sends[0]?.invoke;
  const events = {
    decisive: order.withdrawals[0],
    evidence: [release, order.fault, order.deliveries[0]],
    culprit: culpritOf(run, release),
  };
  if (decision?.check) {
    const answer = text(
      'A status check still reported the transaction as committed, so the broker delivered the half message.',
      '回查却报告事务已提交，broker 于是投递了半消息。',
    );
    return { ...events, reason: [interruption(order), answer] };
  }
  if (!release) return events;
  if (release.process !== producer || !isBeforeCommit(order, release)) {
    const { process } = release;
    const sent = text(
      `${process} sent the message although the order had not committed.`,
      `订单没有提交，${process} 却发出了消息。`,
    );
    return { ...events, reason: [interruption(order), sent] };
  }
  const early = text(
    `The message was already ${decision ? 'released' : 'sent'}, and the database rollback could not take it back, so ${consumer} processed it.`,
    `消息已经提前发出，数据库回滚收不回它，${consumer} 照常扣了库存。`,
  );
  return { ...events, reason: [interruption(order), early] };
}

/** @param broker the process or server that the producer sends messages to */
export function explainMissing(run: TracedRun, order: OrderTrace, broker: string): Explanation {
  const { row, fault, outbox, sends, prepares, decisions, deliveries } = order;
  const unprocessed = explainPending(run, order) ?? (deliveries.length > 0 && explainUnprocessed(run, order));
  if (unprocessed) return unprocessed;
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
    const advice = text(
      'A missing row may belong to a transaction that is still running. Before rolling back, insert a record that keeps that transaction from committing.',
      '查不到记录，也可能是事务还在执行。回滚之前，请先插入一条记录，让那个事务无法再提交。',
    );
    const isGuess = rollback.check && foundNoRow(rollback.check) && isBeforeCommit(order, rollback.check.event);
    return {
      reason: [...reason, lost],
      advice: isGuess ? advice : undefined,
      culprit: culpritOf(run, rollback.event),
      decisive: rollback.event,
      evidence,
    };
  }
  if (!row || outbox || sends.length + prepares.length > 0) {
    const result = [...sends, ...prepares].some(succeeded)
      ? text('The message was sent, but never delivered.', '消息发出去了，却一直没有投递。')
      : text('No message was ever sent for this order.', '这笔订单的消息根本没有发出去。');
    return { reason: [interruption(order), result], decisive: row, evidence: [fault, sends[0]] };
  }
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

/** Finds a consumer that keeps reading new messages while the order's message is pending in its group. */
function explainPending({ model, events }: TracedRun, { row, sends }: OrderTrace): Explanation | undefined {
  const pending = new Set<unknown>(lastStates(events).flatMap(({ value }) => pendingIn(value ?? '')));
  const last = model.commands.findLast(({ process }) => process === consumer);
  const send = sends.find(({ reply }) => pending.has(reply));
  const readsNew = ({ name, args }: RunOperation): boolean => name === 'redis.xreadgroup' && String(args).endsWith('>');
  if (!send || !last || !readsNew(last)) return undefined;
  const culprit = model.commands.findLast((one) => readsNew(one) && one.outcome === 'info') ?? last;
  const reason = text(
    `The message is still pending in the consumer group, but ${consumer} is reading only new messages (\`>\`).`,
    `消息还留在消费者组的待确认列表里，${consumer} 却只读新消息（\`>\`）。`,
  );
  const advice = text(
    'Reading with `>` never returns an entry that was already delivered. After every restart and every error, read all pending entries again with ID `0`, or claim them.',
    '用 `>` 读不到已经投递过的消息。每次重启或出错之后，都要用 ID `0` 重新读取或认领所有待确认的消息。',
  );
  return { reason, advice, culprit, decisive: culprit, evidence: [row, send] };
}

function explainUnprocessed(run: TracedRun, order: OrderTrace): Explanation {
  const { model } = run;
  const { row, outbox, deliveries, statements, acknowledgment } = order;
  const evidence = [row, deliveries[0]];
  const message = outbox && rowOf<{ key: string; number: number }>('outbox', outbox);
  const mark = run.inbox.find(({ key }) => key === `inbox/${message ? `${message.key},${message.number}` : order.id}`);
  const again = mark && deliveries.find(({ time }) => time > writtenAt(mark));
  if (mark && again) {
    const between = faultOn(model.faults, consumer, writtenAt(mark), again.time);
    const cause = text(
      'The inbox row had committed without the deduction, so the redelivered message was skipped as a duplicate.',
      '防重记录已经单独提交，库存却还没扣；重新投递的消息被当成重复消息跳过了。',
    );
    const culprit = model.writeOf(mark);
    return { reason: [faultSentence(between), cause], culprit, decisive: mark, evidence: [row, again] };
  }
  const collision = inboxCollision(run, order);
  if (collision) {
    const { other, insert } = collision;
    const reason = text(
      `The message has the same inbox key as the message for ${other.id}, so ${consumer} skipped it as a duplicate.`,
      `这条消息的防重键和 ${other.id} 的消息相同，${consumer} 把它当成重复消息跳过了。`,
    );
    const advice = text(
      'Record each message under a key that no other message has.',
      '请用其他消息不会重复的键来记录每条消息。',
    );
    return {
      reason,
      advice,
      culprit: insert,
      decisive: insert,
      evidence: [...evidence, other.withdrawals[0], acknowledgment],
    };
  }
  const fault = faultSentence(faultOn(model.faults, consumer, deliveries[0]?.time));
  if (!acknowledgment) {
    const cause = text('The message was delivered, but never took effect.', '消息已经投递，却始终没有生效。');
    return { reason: [fault, cause], decisive: deliveries.at(-1), evidence: [row, statements[0]] };
  }
  const cause = text(
    'The message was acknowledged although no deduction had committed, so the broker never redelivered it.',
    '扣库存还没提交，消息就已经确认了，broker 不会再投递。',
  );
  const advice = text(
    'Acknowledge a message only after its transaction has committed.',
    '请等事务提交之后再确认消息。',
  );
  const culprit = model.operationOf(acknowledgment);
  return {
    reason: [fault, cause],
    advice: earlyAcknowledgment(order) && advice,
    culprit,
    decisive: acknowledgment,
    evidence,
  };
}

export function explainUnresolved(_run: TracedRun, order: OrderTrace): Explanation {
  const { checks, givenUp, unresolved, prepares, decisions, fault, row } = order;
  const events = { decisive: givenUp ?? unresolved, evidence: [prepares[0], row, fault, checks[0]?.event] };
  if (decisions.length > 0) return events;
  const count = counted(checks.length, 'status check');
  const neverQueried = checks.every((one) => !one.statements[0] && fieldOf(one.command.reply, 'state') === 'unknown');
  const cause = !checks.some(({ command }) => succeeded(command))
    ? text('The producer never responded to a status check.', '生产者一直没有响应回查。')
    : neverQueried
      ? text(
          `${count} got the answer \`unknown\`, because the producer never looked up the outcome in its database.`,
          `生产者没有到数据库里查事务结果，${checks.length} 次回查都返回 \`unknown\`。`,
        )
      : text(
          `${count} produced neither a commit nor a rollback.`,
          `${checks.length} 次回查都没有给出提交或回滚的结论。`,
        );
  const result = text(
    'The broker gave up and left the half message undelivered.',
    'broker 放弃了回查，半消息一直悬着。',
  );
  const culprit = checks.at(-1)?.statements.findLast((one) => !sqlOf(one)?.step) ?? prepares[0];
  return { ...events, reason: [interruption(order), cause, givenUp && result], culprit };
}
