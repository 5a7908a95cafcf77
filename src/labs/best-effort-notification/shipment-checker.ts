/**
 * Checks that each paid order shipped exactly once, and that no order shipped unpaid or after its refund was recorded.
 */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { changesOf, lastStates, operationOf } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { type Text, text } from '../../common/text/text.ts';
import { type CheckResult, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { findMiscount } from '../../engine/checkers/messaging/exactly-once.ts';
import { blameEffects, effectsOf, type ObservedEffect } from '../../engine/checkers/messaging/message-effects.ts';
import { receiver } from './harness.ts';
import { orderIn, paymentIn, shipmentIn } from './tables.ts';

export function checkShipments(events: readonly HistoryEvent[]): CheckResult {
  const shipped = effectsOf(events, shipmentIn);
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
  const miscount = findMiscount(shipped, wanted);
  switch (miscount?.kind) {
    case 'twice': {
      const { first, second } = miscount;
      const [a, b] = [formatInstant(first.state.time), formatInstant(second.state.time)];
      const sentence = text(
        `Two books were shipped for ${first.id}: at ${a.en} and at ${b.en}.`,
        `${first.id} 发了两次货：在${a['zh-cn']}发了一次，在${b['zh-cn']}又发了一次。`,
      );
      return {
        ...violated('duplicate-effect', sentence, blameEffects(run, first, second)),
        cause: causeOf(run, second),
      };
    }
    case 'unwanted': {
      const { found } = miscount;
      const sentence = text(
        `A book was shipped for ${found.id}, but that order was never paid.`,
        `${found.id} 没有人付款，却发了货。`,
      );
      return violated('unconfirmed-effect', sentence, blameEffects(run, found));
    }
    case 'never': {
      const { id } = miscount.wanted;
      const sentence = text(`${id} was paid, but no book was shipped for it.`, `${id} 已付款，却没有发货。`);
      return violated('missing-effect', sentence, { ids: [id] });
    }
    default: {
      const sentence =
        shipped.length === 1
          ? text('One book was shipped.', '发货一次。')
          : text(
              `${shipped.length === 0 ? 'No' : `In total, ${shipped.length}`} books were shipped.`,
              shipped.length === 0 ? '没有发货。' : `发货 ${shipped.length} 次。`,
            );
      return passed('exactly-once', sentence);
    }
  }
}

function causeOf(run: RunModel, { state }: ObservedEffect): Text {
  const isReconcile = operationOf(run.operations, state)?.invoke.operation === 'reconcile';
  return isReconcile
    ? text(
        `During reconciliation, ${receiver} reapplied a payment that it had already processed.`,
        `${receiver} 主动查询时，把已经处理过的付款又处理了一遍。`,
      )
    : text(
        `The notification was delivered again, and ${receiver} did not recognize it as a duplicate.`,
        `同一条通知又来了一次，${receiver} 当成了新的。`,
      );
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
