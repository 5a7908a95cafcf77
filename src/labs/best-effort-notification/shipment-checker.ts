/**
 * Checks that each paid order shipped exactly once, and that no order shipped unpaid or after its refund was recorded.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { changesOf, lastStates } from '../../common/run-model/row-changes.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { text } from '../../common/text/text.ts';
import { type CheckResult, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { checkExactlyOnce } from '../../engine/checkers/messaging/exactly-once.ts';
import { blameEffects, type ObservedEffect } from '../../engine/checkers/messaging/message-effects.ts';
import { receiver } from './harness.ts';
import { orderIn, paymentIn, shipmentIn } from './tables.ts';

export function checkShipments(events: readonly HistoryEvent[]): CheckResult {
  // Every paid order must be shipped. A shipment is optional for a refunded order, because the order may have shipped
  // before the refund notification arrived.
  const wanted = lastStates(events).flatMap((state) => {
    const payment = paymentIn(state);
    if (!payment) return [];
    return { id: payment.id, certain: payment.status === 'paid', time: state.time, by: state.service, proof: state };
  });
  const late = shippedLate(events);
  const run = runModelOf(events);
  if (late) {
    const [at, since] = [formatInstant(late.found.state.time), formatInstant(late.since)];
    const sentence = text(
      `A book was shipped for ${late.found.id} at ${at.en}, although ${receiver} had already recorded the refund at ${since.en}.`,
      `${receiver} 在${since['zh-cn']}就知道 ${late.found.id} 已退款，却还是在${at['zh-cn']}发了货。`,
    );
    return violated('shipped-after-refund', sentence, blameEffects(run, late.found));
  }
  const result = checkExactlyOnce(events, { effect: shipmentIn, wanted: () => wanted });
  if (result.outcome !== 'violated')
    return passed('exactly-once', text('Each paid order shipped once.', '每笔已付款的订单各发货一次。'));
  if (result.name !== 'unconfirmed-effect') return result;
  const id = result.ids?.[0];
  const sentence = text(`A book was shipped for ${id}, but that order was never paid.`, `${id} 没有人付款，却发了货。`);
  return { ...result, sentence };
}

/** Returns the first shipment made after its order was marked as refunded, and the time of that refund. */
function shippedLate(
  events: readonly HistoryEvent[],
): { readonly found: ObservedEffect; readonly since: number } | undefined {
  const refunded = new Map<string, number>();
  for (const { state } of changesOf(events)) {
    const order = orderIn(state);
    // Remember the refund even if the status is overwritten later.
    if (order?.status === 'refunded' && !refunded.has(order.id)) refunded.set(order.id, state.time);
    const shipment = shipmentIn(state);
    const since = shipment && refunded.get(shipment.id);
    if (shipment && since !== undefined) return { found: { ...shipment, state }, since };
  }
  return undefined;
}
