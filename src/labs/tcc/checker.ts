/** Checks TCC orders for atomicity, duplicate payments, open reservations and conservation of money. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatMoney } from '../../common/text/money.ts';
import { text } from '../../common/text/text.ts';
import { shopIn } from '../../course/workloads/orders/model.ts';
import { orderRequests, requireCompleted } from '../../course/workloads/orders/order-checker.ts';
import { shopServices } from '../../course/workloads/orders/shop-databases.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blameOperation, blameWrites } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, violated } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import { checkExactlyOnce } from '../../engine/checkers/messaging/exactly-once.ts';
import { committed } from '../../engine/checkers/messaging/message-effects.ts';
import {
  checkAtomicity,
  type Transactions,
  transactionOutcomes,
} from '../../engine/checkers/transactions/atomicity.ts';
import { checkMoneyConserved } from '../../engine/checkers/transactions/money-conservation.ts';
import { checkOpenReservations, checkReservations, moneyIn, servedBy } from './reservation-checker.ts';

interface OrderRow {
  readonly id: string;
  readonly customer: string;
  readonly amount: number;
  readonly status: 'pending' | 'placed' | 'cancelled';
}

/** Returns the order ID if this row shows that the database completed its branch of that order. */
function doneIn(state: ServerState): string | undefined {
  const order = rowOf<OrderRow>('orders', state);
  if (order) return order.status === 'placed' ? order.id : undefined;
  return rowOf<{ id: string }>('shipment', state)?.id ?? rowOf<{ order_id: string }>('payment', state)?.order_id;
}

export const transactions: Transactions = {
  branches: shopServices,
  branch(state) {
    const transaction = doneIn(state);
    return transaction === undefined ? undefined : { transaction, branch: state.service, done: true };
  },
  ...orderRequests('state', 'placed', 'cancelled'),
};

/**
 * Attributes a partially confirmed order to the account service instead of the coordinator. This applies when the order
 * was confirmed in another database but not in `accounts`.
 */
function blameService(run: RunModel, result: CheckResult): CheckResult {
  const half = transactionOutcomes(run.received, transactions).find(
    ({ done, undone }) => done.length > 0 && undone.includes('accounts'),
  );
  if (result.outcome !== 'violated' || !half) return result;
  const last = servedBy('account-service', run, half.transaction).at(-1);
  if (!last) return result;
  const { op, operation } = last.invoke;
  const response = last.completion?.type === 'ok' ? JSON.stringify(last.completion.value) : last.completion?.error;
  return {
    ...result,
    cause: text(
      `account-service did not complete the payment. Its last request for this order was '${operation}' (result: ${response ?? 'none'}).`,
      `账户服务没有完成付款。它收到的这笔订单的最后一个请求是 ${operation}，响应：${response ?? '无'}。`,
    ),
    ...blameOperation(run, op),
  };
}

/** Checks that each placed order was paid exactly once. Returns no result if no order was placed. */
function checkPayments(run: RunModel): CheckResult[] {
  const result = checkExactlyOnce(run.received, {
    effect(state) {
      const payment = rowOf<{ order_id: string }>('payment', state);
      return payment && { id: payment.order_id };
    },
    wanted: committed((state) => {
      const order = rowOf<OrderRow>('orders', state);
      return order?.status === 'placed' ? order.id : undefined;
    }),
  });
  return result.outcome === 'unknown' ? [] : [result];
}

/** Finds money that went to the wrong account, which a conserved total does not show. */
function findWrongBalance(run: RunModel): CheckResult | undefined {
  const rows = lastStates(run.received);
  const placed = rows.flatMap((row) => rowOf<OrderRow>('orders', row) ?? []).filter((one) => one.status === 'placed');
  const [initial, final] = [shopIn(run.states).totals, shopIn(rows).totals];
  for (const row of rows.filter(({ key }) => key.startsWith('account/'))) {
    const [, owner] = row.key.split('/');
    const gain = ({ customer, amount }: OrderRow): number =>
      (owner === 'shop' ? amount : 0) - (owner === customer ? amount : 0);
    const expected = placed.reduce((balance, order) => balance + gain(order), initial[row.key] ?? 0);
    if (final[row.key] === expected) continue;
    const [actual, due] = [final[row.key] ?? 0, expected].map(formatMoney);
    const sentence = text(
      `Account '${owner}' ended with ${actual}, but the completed payments should have left it with ${due}.`,
      `账户 ${owner} 最后的余额是 ${actual}，但按已完成的付款计算应为 ${due}。`,
    );
    return violated('wrong-balance', sentence, blameWrites(run, row));
  }
  return undefined;
}

/**
 * Checks the following invariants:
 * - Each order is atomic, and each placed order is paid exactly once.
 * - Only reserved money is paid or released.
 * - Every reservation is resolved.
 * - The total amount of money does not change, and only placed orders move money to the shop.
 */
export function checkOrders(events: readonly HistoryEvent[]): CheckResult {
  const run = runModelOf(events);
  const result = allOf(
    blameService(run, checkAtomicity(events, transactions)),
    ...checkPayments(run),
    checkReservations(events),
    checkOpenReservations(events),
    checkMoneyConserved(events, { held: moneyIn }),
  );
  return result.outcome === 'violated' ? result : (findWrongBalance(run) ?? result);
}

/**
 * Runs {@link checkOrders} and also checks that order `id` was placed. Without this extra check, a service could pass
 * by refusing every Try.
 */
export function checkOrderCompleted(events: readonly HistoryEvent[], id: string): CheckResult {
  return requireCompleted(checkOrders(events), transactionOutcomes(events, transactions), id);
}
