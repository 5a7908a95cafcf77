/** Recognizes passing runs that the same code would have failed with different timing. */

import { inSameTransaction } from '../../../../common/run-model/row-changes.ts';
import { text } from '../../../../common/text/text.ts';
import { type Claim, claim, type Explanation } from '../../../summarize-run.ts';
import { earlyAcknowledgment, inboxFlaw } from './consumer-flaws.ts';
import { consumer, isBeforeCommit, type OrderTrace, producer, type TracedRun } from './order-traces.ts';
import { foundNoRow } from './status-checks.ts';
import { duplicateOf, interruption, wrongRollback } from './triggers.ts';

/** RocketMQ delivers a half message on any commit, even after a rollback. */
export function deliveredAfterRollback(_: TracedRun, order: OrderTrace): Explanation | undefined {
  const { row, decisions, prepares, withdrawals, fault } = order;
  const [rollback, commit] = [decisions[0], decisions.find(({ commits }) => commits)];
  if (!row || !rollback || rollback.commits || commit?.event.operation !== 'rocketmq.commit' || prepares.length > 1)
    return undefined;
  const luck = text(
    `RocketMQ delivered it only because ${producer}'s late commit still arrived. A crash before that commit would have lost the message.`,
    `只因 ${producer} 迟到的 commit 还是送到了，RocketMQ 才投递了它。如果在这次 commit 之前崩溃，消息就丢了。`,
  );
  return {
    lucky: true,
    reason: [wrongRollback(order, rollback), luck],
    decisive: commit.event,
    evidence: [prepares[0], fault, rollback.check?.event, rollback.event, row, withdrawals[0]],
  };
}

/** The order and its message were separate writes, and no crash fell between them. */
export function separateWrites({ orders }: TracedRun, order: OrderTrace): Explanation | undefined {
  const gap = gapIn(order);
  if (!gap) return undefined;
  const crashed = [order, ...orders].find(({ fault }) => fault?.fault === 'kill');
  const luck = crashed
    ? text(
        `The crash during ${crashed.id} happened to miss that gap.`,
        `处理 ${crashed.id} 时的崩溃只是碰巧没落在这个空档里。`,
      )
    : text(`This time, ${producer} did not crash there.`, `这次只是 ${producer} 没有在那里崩溃。`);
  return {
    lucky: true,
    reason: [gap, luck],
    decisive: gap.evidence?.[0],
    evidence: [crashed?.fault, order.row, order.withdrawals[0]],
  };
}

function gapIn(order: OrderTrace): Claim | undefined {
  const { row, commit, outbox, sends, prepares, decisions, request } = order;
  if (!row || !commit) return undefined;
  const send = sends.find(({ invoke }) => invoke.parent === request.invoke.op)?.invoke;
  const release = send ?? decisions.find(({ commits }) => commits)?.event;
  if (release && isBeforeCommit(order, release)) {
    const risk = text(
      `${producer} released the message before committing the order. A crash in between would deduct stock for an order that does not exist.`,
      `${producer} 先放出消息，再提交订单。如果在两步之间崩溃，就会为不存在的订单扣库存。`,
    );
    return claim(risk, release);
  }
  if (outbox) {
    const risk = text(
      'The order and its outbox row committed in separate transactions. A crash in between would leave one without the other.',
      '订单和消息表记录分两个事务提交。如果在两者之间崩溃，就只会留下其中一个。',
    );
    return inSameTransaction(row, outbox) ? undefined : claim(risk, outbox);
  }
  const first = prepares[0]?.invoke ?? send;
  const risk = text(
    `${producer} committed the order first and contacted the broker afterward. A crash in between would lose the message.`,
    `${producer} 先提交订单，之后才联系 broker。如果在两步之间崩溃，消息就丢了。`,
  );
  return first && !isBeforeCommit(order, first) ? claim(risk, first) : undefined;
}

/** A status check gave the right answer without establishing it. */
export function guessedStatus(_: TracedRun, order: OrderTrace): Explanation | undefined {
  const { decisions, record, prepares, fault, row } = order;
  const [decision] = decisions;
  if (!decision?.check || record) return undefined;
  const { check, commits, event } = decision;
  const found = { lucky: true, decisive: event, evidence: [prepares[0], fault, row, check.event] };
  if (!commits && !row && foundNoRow(check)) {
    const risk = text(
      'The status check took the missing row as a rollback, which happened to be right. A slow transaction looks the same, and could still commit after its message is discarded.',
      '回查把“查不到记录”当成已回滚，这次碰巧猜对了。慢事务同样查不到，却可能在消息被丢弃之后提交。',
    );
    return { ...found, reason: [interruption(order), risk] };
  }
  // A RocketMQ producer may poll for the next check before it runs the statements for this one.
  if (check.statements.length > 0 || check.event.operation !== 'call check') return undefined;
  const risk = text(
    'The status check was answered without querying the database, and happened to be right. After a restart, memory cannot tell a committed order from a rolled-back one.',
    '回查没查数据库就给出了结论，这次碰巧是对的。重启之后，单靠内存分不清订单是已提交还是已回滚。',
  );
  return { ...found, reason: [interruption(order), risk] };
}

/** The consumer would have lost or repeated the deduction if it had crashed at the wrong moment. */
export function fragileConsumer(run: TracedRun, order: OrderTrace): Explanation | undefined {
  const [[applied], acknowledgment] = [order.withdrawals, earlyAcknowledgment(order)];
  const flaw = acknowledgment ? 'early' : inboxFlaw(run, order);
  if (!flaw || !applied) return undefined;
  const risk = {
    early: text(
      `${consumer} acknowledged the message before deducting stock. A crash in between would have lost the deduction.`,
      `${consumer} 先确认消息，再扣库存。如果在两步之间崩溃，库存就漏扣了。`,
    ),
    separate: text(
      `${consumer} committed its inbox row and the deduction separately. A crash in between would have lost or repeated the deduction.`,
      `${consumer} 把防重记录和扣库存分开提交。如果在两者之间崩溃，库存就会漏扣或多扣。`,
    ),
    absent: text(
      `${consumer} stores no record of processed messages (an inbox). A duplicate after a restart would have deducted stock again.`,
      `${consumer} 没有把处理过的消息记入数据库（防重表）。如果重启后收到重复消息，就会再扣一次库存。`,
    ),
  }[flaw];
  const duplicate = duplicateOf(run, order);
  return {
    lucky: true,
    reason: [duplicate, duplicate && text('That copy was skipped.', '这条重复消息被跳过了。'), risk],
    decisive: acknowledgment ?? applied,
    evidence: duplicate ? [] : [order.deliveries[0], applied],
  };
}
