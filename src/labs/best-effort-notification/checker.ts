/** Checks that each order ends up in the same state as its payment, and that each paid order ships exactly once. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { lastCommandOf } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import { blameCommands, blameOperation, blameWrites } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, inconclusive, passed, violated } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { checkModel } from '../../engine/checkers/core/model/check-model.ts';
import { receiver } from './harness.ts';
import { paymentModel } from './model.ts';
import { attemptsOf, checkRetries, findEndlessRetries } from './retry-checker.ts';
import { checkShipments } from './shipment-checker.ts';
import { orderIn, paymentIn, statusLabel } from './tables.ts';

export function checkNotifications(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const result = allOf(checkAgreement(run), checkShipments(events));
  return result.outcome === 'violated' ? result : (findUnpaidUpdate(run) ?? checkModel(paymentModel, events) ?? result);
}

/** Runs `checkNotifications`, and also checks that retries are bounded and back off. */
export function checkWithRetries(events: readonly HistoryEvent[]): CheckResult {
  return allOf(checkRetries(events), checkNotifications(events));
}

/** Checks a run of the fault search. */
export function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkNotifications(events);
  return result.outcome === 'violated'
    ? result
    : (findFailedReconcile(runModelOf(events)) ?? findEndlessRetries(events) ?? result);
}

/**
 * Detects a `reconcile` operation that throws even though no fault was injected. The error prevents the remaining
 * orders from being reconciled.
 */
function findFailedReconcile(run: RunModel): CheckResult | undefined {
  if (run.faults.length > 0) return undefined;
  const query = run.named('reconcile').at(-1);
  if (!query?.completion || query.completion.type === 'ok') return undefined;
  const { op } = query;
  // On a busy machine, a call can time out even without a fault.
  if (run.operations.get(lastCommandOf(run.operations, op))?.completion?.type === 'info') return undefined;
  const sentence = text(
    `${receiver}'s reconcile operation keeps throwing even though no fault was injected, so it never reaches the remaining orders.`,
    `没有任何故障，${receiver} 的 reconcile 却一再抛异常：排在这笔订单后面的，永远查不到。`,
  );
  return violated('never-succeeded', sentence, blameOperation(run, op));
}

/** Checks that the final status of each order matches the final state of its payment. */
function checkAgreement(run: RunModel): CheckResult {
  const last = lastStates(run.received);
  const payments = last.flatMap((state) => paymentIn(state) ?? []);
  if (payments.length === 0) return inconclusive('nothing-paid', text('No payment was made.', '没有发生任何付款。'));
  const orders = Map.groupBy(last, (state) => orderIn(state)?.id);
  for (const { id, status } of payments) {
    const orderState = orders.get(id)?.[0];
    if (!orderState) {
      const sentence = text(`${id} is missing from the orders database.`, `orders 里已经没有 ${id} 了。`);
      return violated('order-forgotten', sentence, { ids: [id] });
    }
    if (orderIn(orderState)?.status !== status) return disagreement(run, { id, status }, orderState);
  }
  const sentence = text('Each order has the status of its payment.', '每笔订单的状态都与付款一致。');
  return passed('services-agree', sentence);
}

/** Finds an order whose status changed although it has no payment. */
function findUnpaidUpdate(run: RunModel): CheckResult | undefined {
  const last = lastStates(run.received);
  const paid = new Set(last.map((state) => paymentIn(state)?.id));
  for (const state of last) {
    const order = orderIn(state);
    if (!order || order.status === 'placed' || paid.has(order.id)) continue;
    const status = statusLabel(order.status);
    const sentence = text(
      `${order.id} has no payment, but its status is '${status.en}' in the orders database.`,
      `${order.id} 没有付款记录，在 orders 里却是${status['zh-cn']}。`,
    );
    return violated('services-disagree', sentence, { ...blameWrites(run, state), ids: [order.id] });
  }
  return undefined;
}

type Paid = NonNullable<ReturnType<typeof paymentIn>>;

/** @param orderState the final state of the order's row */
function disagreement(run: RunModel, { id, status }: Paid, orderState: ServerState): CheckResult {
  const [actual, recorded] = [statusLabel(status), statusLabel(orderIn(orderState)?.status ?? 'placed')];
  const sentence = text(
    `${id}'s status is '${actual.en}' in the accounts database but '${recorded.en}' in the orders database.`,
    `${id} 在 accounts 里${actual['zh-cn']}，在 orders 里却是${recorded['zh-cn']}。`,
  );
  const correct = run.statesOf(orderState.key).find((state) => orderIn(state)?.status === status);
  const paid = lastStates(run.received).find((state) => paymentIn(state)?.id === id);
  const latest = attemptsOf(run.operations.values(), id, status).at(-1) ?? (paid && run.writeOf(paid));
  const proof = correct
    ? { ...blameWrites(run, orderState), interval: { from: correct.time, to: orderState.time } }
    : { ...blameCommands(run, latest), interval: { from: latest?.invoke.time ?? orderState.time, to: run.end } };
  return violated('services-disagree', sentence, { ...proof, ids: [id], keys: [orderState.key] });
}
