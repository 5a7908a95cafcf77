/** Checks that each order whose message failed permanently was refunded exactly once, or reported to an operator. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import type { RunOperation } from '../../common/run-model/model-types.ts';
import { changesOf } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { mentionsId } from '../../common/run-model/run-queries.ts';
import { formatDuration } from '../../common/text/duration.ts';
import { formatTimes } from '../../common/text/formatting.ts';
import { joinSentences, type Text, text } from '../../common/text/text.ts';
import { committedOrders } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blameWrites } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { orderIn } from './half-messages.ts';

export interface FailedOrder {
  readonly id: string;
  readonly deadLetter: ServerState;
  /** The calls that reported the failure to the producer. */
  readonly notices: readonly RunOperation[];
  readonly status: string;
  readonly refunds: readonly ServerState[];
  readonly alert: ServerState | undefined;
}

/** Returns the committed orders whose messages the consumer gave up on. */
export function failedOrders(run: RunModel): FailedOrder[] {
  const inserted = changesOf(run.received).flatMap(({ state, before }) => (before === null ? state : []));
  const byOrder = (table: string): Map<string | undefined, ServerState[]> =>
    Map.groupBy(inserted, (state) => rowOf<{ order_id: string }>(table, state)?.order_id);
  const [refunds, alerts] = [byOrder('refund'), byOrder('alert')];
  const deadLetters = Map.groupBy(run.states, (state) => {
    const row = rowOf<{ parked: boolean; payload: string }>('inbox_trouble', state);
    return row?.parked ? orderIn(row.payload) : undefined;
  });
  const calls = run.named('call compensate');
  return committedOrders(run.received).flatMap(({ id }) => {
    const deadLetter = deadLetters.get(id)?.[0];
    if (!deadLetter) return [];
    const last = run.statesOf(`orders/${id}`).at(-1);
    const status = (last && rowOf<{ status: string }>('orders', last)?.status) ?? 'deleted';
    const notices = calls.filter((call) => mentionsId(call, id));
    return { id, deadLetter, notices, status, refunds: refunds.get(id) ?? [], alert: alerts.get(id)?.[0] };
  });
}

export const isResolved = ({ status, refunds, alert }: FailedOrder): boolean =>
  alert !== undefined || (status !== 'placed' && refunds.length > 0);

export function checkCompensation(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const failed = failedOrders(run);
  if (failed.length === 0)
    return inconclusive('nothing-due', text("No order's message failed.", '没有哪笔订单的消息处理失败。'));
  const twice = failed.find(({ refunds }) => refunds.length > 1);
  if (twice) {
    const { id, refunds } = twice;
    const sentence = text(`${id} was refunded ${formatTimes(refunds.length)}.`, `${id} 退了 ${refunds.length} 次款。`);
    return violated('duplicate-effect', sentence, { ...blameWrites(run, ...refunds), ids: [id] });
  }
  const open = failed.find((order) => !isResolved(order));
  if (!open) return passed('compensated', joinSentences(failed.map(describeResolution)));
  const { id, deadLetter, notices, status, refunds } = open;
  const waited = formatDuration(run.end - deadLetter.time);
  const refund = refunds.length > 0 ? text('a refund', '已退款') : text('no refund', '没有退款');
  const sentence = text(
    `The message for ${id} failed permanently. When the run ended ${waited} later, the order was '${status}', with ${refund.en} and no alert.`,
    `${id} 的消息最终处理失败。${waited} 后运行结束时，订单状态是 ${status}，${refund['zh-cn']}，没有告警。`,
  );
  const cause = notices.some(({ outcome }) => outcome === 'ok')
    ? text('The producer accepted the failure notice.', '生产者接受了失败通知。')
    : text('The producer did not accept any failure notice.', '生产者没有接受任何一次失败通知。');
  const interval = { from: deadLetter.time, to: run.end };
  return violated('half-done', sentence, { cause, ids: [id], keys: [`orders/${id}`], interval });
}

export function describeResolution({ id, alert, notices }: FailedOrder): Text {
  if (alert) return text(`An alert was raised for ${id}.`, `${id} 已告警，等待人工处理。`);
  const times = notices.filter(({ outcome }) => outcome === 'ok').length;
  return text(
    `The failure notice for ${id} arrived ${formatTimes(times)}, and the order was refunded exactly once.`,
    `${id} 的失败通知到达了 ${times} 次，订单恰好退款一次。`,
  );
}
