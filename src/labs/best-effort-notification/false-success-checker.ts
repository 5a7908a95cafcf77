/** Whether payments were made and taken back as their service has said: who changes nothing has nothing to tell. */

import { blame } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import { lastStates } from '../../checkers/core/row-changes.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { sender } from './harness.ts';
import { paymentIn, statusLabels } from './tables.ts';

/** The first payment that is not what was confirmed; undefined when there is none. */
export function findFalseSuccess(events: readonly HistoryEvent[]): CheckResult | undefined {
  const operations = operationsOf(events);
  const payments = new Map(
    lastStates(events).flatMap((state) => {
      const payment = paymentIn(state);
      return payment ? [[payment.id, payment.status] as const] : [];
    }),
  );
  const confirmed = new Map<string, { readonly status: 'paid' | 'refunded'; readonly op: number }>();
  for (const { invoke, completion } of operations.values()) {
    const { process, operation, parent, op, value } = invoke;
    if (process !== sender || parent !== undefined || (operation !== 'pay' && operation !== 'refund')) continue;
    const { order } = value as { order: string };
    // What was not answered may have happened, and then nothing that was said before is so any more.
    if (completion?.type === 'ok') confirmed.set(order, { status: operation === 'pay' ? 'paid' : 'refunded', op });
    else confirmed.delete(order);
  }
  for (const [id, { status, op }] of confirmed) {
    const is = payments.get(id);
    if (is === status) continue;
    const en = `${sender} says that ${id} is ${status}; accounts ${is ? `says that it is ${is}` : 'has no such payment'}.`;
    const zh = `${sender} 说 ${id} ${statusLabels[status]['zh-cn']}，accounts ${is ? `却说它${statusLabels[is]['zh-cn']}` : '里却没有这笔付款'}。`;
    const sentence = text(en, zh);
    return { outcome: 'violated', name: 'false-success', sentence, operations: [op], ...blame(operations, op) };
  }
  return undefined;
}
