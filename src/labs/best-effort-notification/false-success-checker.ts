/**
 * Checks that every confirmed payment and refund took effect. Without this check, a service could pass by reporting
 * success and doing nothing.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { blameOperation } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, violated } from '../../engine/checkers/core/check-result.ts';
import { sender } from './harness.ts';
import { paymentIn, statusLabel } from './tables.ts';

/** Returns a violation for the first payment whose stored state differs from the confirmed state, if there is one. */
export function findFalseSuccess(events: readonly HistoryEvent[]): CheckResult | undefined {
  const payments = new Map(
    lastStates(events)
      .map(paymentIn)
      .map((payment) => [payment?.id, payment?.status]),
  );
  const confirmed = new Map<string, { readonly status: 'paid' | 'refunded'; readonly op: number }>();
  const run = runModelOf(events);
  for (const { process, name, op, args, outcome } of run.requests) {
    if (process !== sender || (name !== 'pay' && name !== 'refund')) continue;
    const { order } = args as { order: string };
    // A request can take effect without being confirmed. In that case, the order's state is unknown, so discard any
    // earlier confirmation.
    if (outcome === 'ok') confirmed.set(order, { status: name === 'pay' ? 'paid' : 'refunded', op });
    else confirmed.delete(order);
  }
  for (const [id, { status, op }] of confirmed) {
    const stored = payments.get(id);
    if (stored === status) continue;
    const en = `${sender} reported ${id} as ${status}, but the accounts database ${stored ? `shows it as ${stored}` : 'has no such payment'}.`;
    const zh = `${sender} 确认 ${id} ${statusLabel(status)['zh-cn']}，accounts ${stored ? `里却是${statusLabel(stored)['zh-cn']}` : '里却没有这笔付款'}。`;
    const sentence = text(en, zh);
    return violated('false-success', sentence, { ...blameOperation(run, op, op), ids: [id] });
  }
  return undefined;
}
