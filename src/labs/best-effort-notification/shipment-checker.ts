/** Whether a book was shipped for each order that is paid, once, and for none of which the order service knew better. */

import { blameCommands } from '../../checkers/core/blame.ts';
import { type CheckResult, passed } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import { changesOf, commandOf, lastStates, operationOf } from '../../checkers/core/row-changes.ts';
import { findMiscount } from '../../checkers/messaging/exactly-once.ts';
import { effectsOf, type ObservedEffect } from '../../checkers/messaging/message-effects.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { receiver } from './harness.ts';
import { orderIn, paymentIn, shipmentIn } from './tables.ts';

export function checkShipments(events: readonly HistoryEvent[]): CheckResult {
  const shipped = effectsOf(events, shipmentIn);
  // Of an order that was refunded nobody knows whether that came in time.
  const wanted = lastStates(events).flatMap((state) => {
    const payment = paymentIn(state);
    if (!payment) return [];
    return { id: payment.id, certain: payment.status === 'paid', time: state.time, by: state.service, proof: state };
  });
  const late = shippedLate(events);
  if (late) {
    const [at, since] = [late.found.state.time, late.since].map(formatDuration);
    const sentence = text(
      `A book was shipped for ${late.found.id} at ${at}, though ${receiver} had known since ${since} that it is refunded.`,
      `${receiver} 在 ${since} 就知道 ${late.found.id} 已退款，${at} 却还是发了货。`,
    );
    return violated(events, 'shipped-after-refund', sentence, [late.found]);
  }
  const miscount = findMiscount(shipped, wanted);
  switch (miscount?.kind) {
    case 'twice': {
      const { first, second } = miscount;
      const [a, b] = [first.state.time, second.state.time].map(formatDuration);
      const sentence = text(
        `Two books were shipped for ${first.id}: at ${a} and at ${b}.`,
        `${first.id} 发了两次货：${a} 一次，${b} 又一次。`,
      );
      return { ...violated(events, 'duplicate-effect', sentence, [first, second]), cause: causeOf(events, second) };
    }
    case 'unwanted': {
      const { found } = miscount;
      const sentence = text(
        `A book was shipped for ${found.id}, which nobody has paid for.`,
        `${found.id} 没有人付款，却发了货。`,
      );
      return violated(events, 'unconfirmed-effect', sentence, [found]);
    }
    case 'never': {
      const { id } = miscount.wanted;
      const sentence = text(`${id} is paid, and no book was shipped for it.`, `${id} 已付款，却没有发货。`);
      return violated(events, 'missing-effect', sentence, []);
    }
    default: {
      const sentence =
        shipped.length === 1
          ? text('One book was shipped.', '发货一次。')
          : text(
              `${shipped.length === 0 ? 'No' : shipped.length} books were shipped.`,
              shipped.length === 0 ? '没有发货。' : `发货 ${shipped.length} 次。`,
            );
      return passed('exactly-once', sentence);
    }
  }
}

function causeOf(events: readonly HistoryEvent[], { state }: ObservedEffect): Text {
  const asked = operationOf(operationsOf(events), state)?.invoke.operation === 'reconcile';
  return asked
    ? text(
        `${receiver} asked, and took what it knew already for something new.`,
        `${receiver} 去查了一遍，把早就知道的事当成了新的。`,
      )
    : text(
        `The notice came again, and ${receiver} took it for a new one.`,
        `同一条通知又来了一次，${receiver} 当成了新的。`,
      );
}

/** The first shipment for an order whose refund was known by then, and since when that was. */
function shippedLate(
  events: readonly HistoryEvent[],
): { readonly found: ObservedEffect; readonly since: number } | undefined {
  const refunded = new Map<string, number>();
  for (const { state } of changesOf(events)) {
    const order = orderIn(state);
    // A row that is no longer 'refunded' has been so all the same.
    if (order?.status === 'refunded' && !refunded.has(order.id)) refunded.set(order.id, state.time);
    const shipment = shipmentIn(state);
    const since = shipment && refunded.get(shipment.id);
    if (shipment && since !== undefined) return { found: { ...shipment, state }, since };
  }
  return undefined;
}

/** The last of these shipments is to blame. */
function violated(
  events: readonly HistoryEvent[],
  name: string,
  sentence: Text,
  found: readonly ObservedEffect[],
): CheckResult {
  const operations = operationsOf(events);
  const commands = found.map(({ state }) => commandOf(operations, state));
  const times = found.map(({ state }) => state.time);
  const [from, to] = [times[0], times.at(-1)];
  return {
    outcome: 'violated',
    name,
    sentence,
    ...blameCommands(operations, ...commands),
    ...(from !== undefined && to !== undefined ? { interval: { from, to } } : {}),
  };
}
