/** Names the mechanism that protected an order. Each rule returns undefined if its mechanism did not act. */

import { inSameTransaction, writtenAt } from '../../../../common/run-model/row-changes.ts';
import { sqlOf } from '../../../../common/run-model/sql-commands.ts';
import { type Text, text } from '../../../../common/text/text.ts';
import type { Evidence, Explanation } from '../../../summarize-run.ts';
import { rowOf } from '../../services/table-rows.ts';
import { firstSkippedWrite, firstWriteTo } from '../../summaries/guarding-writes.ts';
import { inboxRowOf } from './consumer-flaws.ts';
import { faultClause, faultOn, faultSentence } from './faults.ts';
import { fragileConsumer } from './lucky-passes.ts';
import { consumer, isBeforeCommit, type OrderTrace, producer, type TracedRun } from './order-traces.ts';
import type { Decision } from './status-checks.ts';
import { duplicateOf, interruption } from './triggers.ts';

/** Returns the statement with which a status check read the outcome, or else the decision itself. */
const lookupOf = ({ check, event }: Decision): Evidence =>
  check?.statements.findLast((statement) => sqlOf(statement)?.reads.length) ?? event;

export function resumedChecks(run: TracedRun, order: OrderTrace): Explanation | undefined {
  const { givenUp, decisions, checks, row, withdrawals } = order;
  const [decision] = decisions;
  if (!givenUp || !decision?.check) return undefined;
  const resume = [...run.model.operations.values()].findLast(
    ({ name, from }) => name.endsWith('resume') && from > givenUp.time && from < decision.event.time,
  );
  if (!resume) return undefined;
  const fault = faultOn(run.model.faults, producer, givenUp.time, givenUp.time);
  const clause = fault && faultClause(fault);
  const parked = text(
    `${clause ? `${clause.en}, so status` : 'Status'} checks got no result. The broker parked the half message instead of guessing.`,
    `${clause ? `${clause['zh-cn']}，` : ''}回查一直没有结果。broker 没有猜测，而是挂起了半消息。`,
  );
  const who = resume.process === producer ? text(producer, `${producer} `) : text('an operator', '运维人员');
  const resumed = text(
    `It was ${decision.commits ? 'delivered' : 'discarded'} only after ${who.en} resumed the checks.`,
    `直到${who['zh-cn']}恢复回查，消息才被${decision.commits ? '投递' : '丢弃'}。`,
  );
  const evidence = [row, fault, checks[0]?.event, givenUp, resume, decision.event, withdrawals[0]];
  return { reason: [parked, resumed], decisive: lookupOf(decision), evidence };
}

export function undecidedCheck(run: TracedRun, order: OrderTrace): Explanation | undefined {
  const { checks, decisions, row, fault, withdrawals } = order;
  const [[check], [decision]] = [checks, decisions];
  if (!row || !check || !decision?.commits || !isBeforeCommit(order, check.event)) return undefined;
  const waited = text(
    `A status check arrived before the order committed, and ${producer} left the half message undecided instead of rolling it back.`,
    `订单还没提交，回查就到了；${producer} 没有回滚半消息，而是暂不下结论。`,
  );
  const result =
    decision.check && fault?.fault === 'kill' && fault.time < decision.check.event.time
      ? text(
          'After a crash, a later check found the committed order and released the message.',
          '崩溃之后，下一次回查确认订单已提交，消息得以投递。',
        )
      : text('The message was delivered after the commit.', '订单提交之后，消息才投递。');
  return {
    reason: [waited, result, skippedCopy(run, order)],
    decisive: check.statements.find(({ outcome }) => outcome === 'fail') ?? check.event,
    evidence: [check.event, fault, row, decision.check?.event, decision.event, withdrawals[0]],
  };
}

export function deliveredByCheck(run: TracedRun, order: OrderTrace): Explanation | undefined {
  const { decisions, prepares, row, withdrawals } = order;
  const [decision] = decisions;
  if (!decision?.check || !decision.commits) return undefined;
  if (decisions.some(({ check }) => !check) && duplicateOf(run, order)) return undefined;
  const checked = text(
    "The broker still held the half message, so it checked the transaction's status, learned that it had committed, and delivered the message.",
    'broker 还保存着半消息，于是发起回查，得知事务已提交后投递了消息。',
  );
  return {
    reason: [interruption(order), checked, skippedCopy(run, order)],
    decisive: lookupOf(decision),
    evidence: [prepares[0], row, decision.check.event, decision.event, withdrawals[0]],
  };
}

export function discardedByCheck(_: TracedRun, order: OrderTrace): Explanation | undefined {
  const { decisions, prepares, fault, row, record } = order;
  const [decision] = decisions;
  if (row || !decision?.check || decision.commits) return undefined;
  const isRecorded = record && rowOf<{ state: string }>('message_transaction', record)?.state === 'rolled-back';
  const checked = isRecorded
    ? text(
        'When the broker checked the status, the producer recorded a rollback in its transaction table, and the half message was discarded.',
        'broker 回查时，生产者在事务表里记下了已回滚，半消息没有投递就被丢弃了。',
      )
    : text(
        "The broker's status check reported a rollback, so the half message was discarded undelivered.",
        '回查报告事务已回滚，半消息没有投递就被丢弃了。',
      );
  const wasRunning = isRecorded && fault?.fault === 'stop' && (order.request.completion?.time ?? 0) > writtenAt(record);
  const blocked = text('That record stopped the order from committing late.', '这条记录挡住了迟到的订单提交。');
  return {
    reason: [interruption(order), checked, wasRunning ? blocked : undefined],
    decisive: firstWriteTo('message_transaction', decision.check.statements) ?? lookupOf(decision),
    evidence: [prepares[0], fault, decision.check.event, decision.event, record],
  };
}

function skippedCopy(run: TracedRun, order: OrderTrace): Text | undefined {
  const isSkipped = duplicateOf(run, order) && inboxRowOf(run, order);
  return isSkipped && text('The inbox filtered out duplicates.', '重复消息被防重表过滤掉了。');
}

export function deduplicated(run: TracedRun, order: OrderTrace): Explanation | undefined {
  const duplicate = duplicateOf(run, order);
  if (!duplicate) return undefined;
  const skipped = inboxRowOf(run, order)
    ? text(
        `${consumer} skipped the duplicate, because it had recorded the message in its inbox table in the same transaction as the deduction.`,
        `${consumer} 扣库存时已在同一个事务里把消息记入防重表，所以跳过了重复消息。`,
      )
    : text(`${consumer} skipped the duplicate.`, `${consumer} 跳过了重复消息。`);
  const delivery = order.deliveries.at(-1);
  const later = run.model.commands.filter(({ process, from }) => process === consumer && from > (delivery?.time ?? 0));
  // An inbox write need not name its order, so it is ambiguous if another order was also redelivered.
  const isAmbiguous = run.orders.some((other) => other !== order && other.deliveries.length > 1);
  const guard = isAmbiguous
    ? undefined
    : firstSkippedWrite(later.filter((command) => sqlOf(command)?.table === 'inbox'));
  return (
    fragileConsumer(run, order) ?? { reason: [duplicate, skipped], decisive: guard ?? delivery, evidence: [delivery] }
  );
}

export function redelivered(run: TracedRun, order: OrderTrace): Explanation | undefined {
  const [[first, again], [applied]] = [order.deliveries, order.withdrawals];
  const fault = first && again && faultOn(run.model.faults, consumer, first.time, again.time);
  if (!fault || !applied || writtenAt(applied) < again.time) return undefined;
  const retried = text(
    'The message was still unacknowledged, so it was redelivered and processed.',
    '消息还没有确认，所以被重新投递并处理了。',
  );
  const reason = [faultSentence(fault, text('before the deduction committed', '扣库存提交之前')), retried];
  return fragileConsumer(run, order) ?? { reason, decisive: again, evidence: [first, fault, applied] };
}

export function relayed({ model }: TracedRun, order: OrderTrace): Explanation | undefined {
  const { row, outbox, sends, withdrawals } = order;
  const send = sends.find(({ process, outcome }) => process === 'relay' && outcome === 'ok');
  if (!row || !outbox || !send || !withdrawals[0] || !inSameTransaction(row, outbox)) return undefined;
  const stored = text(
    'The message was saved in the outbox table in the same transaction as the order, and the relay sent it from there.',
    '消息和订单在同一个事务里写入了本地消息表，随后由 relay 发出。',
  );
  const decisive = firstWriteTo('outbox', model.childrenOf(order.request)) ?? send;
  return { reason: [interruption(order), stored], decisive, evidence: [row, outbox, send, withdrawals[0]] };
}

export function rolledBack({ orders }: TracedRun, order: OrderTrace): Explanation | undefined {
  const { row, fault, sends, prepares, request } = order;
  if (row || !fault || sends.length + prepares.length > 0) return undefined;
  const nothing =
    !order.outbox && orders.some((one) => one.row && one.outbox && inSameTransaction(one.row, one.outbox))
      ? text(
          'An order and its outbox message share one transaction, so neither was saved, and the relay had nothing to send.',
          '订单和消息表记录同属一个事务，两者都没有保存，relay 也就无消息可发。',
        )
      : text('No message had been sent, so there was nothing to undo.', '消息还没有发出，没有什么需要撤销。');
  return { reason: [interruption(order), nothing], decisive: fault, evidence: [request] };
}

export function committedInOrder(_: TracedRun, order: OrderTrace): Explanation | undefined {
  const { row, prepares, decisions, withdrawals } = order;
  const [decision] = decisions;
  if (!row || !decision?.commits) return undefined;
  const sequence = text(
    `The broker held the half message until the order had committed, and delivered it when ${producer} confirmed it.`,
    `broker 先保存半消息，等订单提交、${producer} 确认之后才投递。`,
  );
  const evidence = [prepares[0], row, withdrawals[0]];
  return { reason: [interruption(order), sequence], decisive: decision.event, evidence };
}
