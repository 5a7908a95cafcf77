/** Checks TCC orders for atomicity, duplicate payments, open reservations and conservation of money. */

import { blame } from '../../checkers/core/blame.ts';
import type { CheckResult } from '../../checkers/core/check-result.ts';
import { allOf } from '../../checkers/core/combine-checks.ts';
import { lastCommandOf, operationsOf } from '../../checkers/core/operations.ts';
import { checkExactlyOnce } from '../../checkers/messaging/exactly-once.ts';
import { committed } from '../../checkers/messaging/message-effects.ts';
import { checkAtomicity, type Transactions, transactionOutcomes } from '../../checkers/transactions/atomicity.ts';
import { checkMoneyConserved } from '../../checkers/transactions/money-conservation.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { requireCompleted } from '../../workloads/orders/order-checker.ts';
import { shopServices } from '../../workloads/orders/shop-databases.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { branchOf, checkOpenReservations, checkReservations, moneyIn, servedBy } from './reservation-checker.ts';

interface OrderRow {
  readonly id: string;
  readonly status: 'pending' | 'placed' | 'cancelled';
}

/** The row of each database that says that its part of an order was done. */
function doneIn(state: ServerState): string | undefined {
  const order = rowOf<OrderRow>('orders', state);
  if (order) return order.status === 'placed' ? order.id : undefined;
  return rowOf<{ id: string }>('shipment', state)?.id ?? rowOf<{ order_id: string }>('payment', state)?.order_id;
}

const transactions: Transactions = {
  branches: shopServices,
  branch(state) {
    const transaction = doneIn(state);
    return transaction === undefined ? undefined : { transaction, branch: state.service, done: true };
  },
  asked: ({ operation, parent, value }) =>
    operation === 'order' && parent === undefined ? (value as OrderRow).id : undefined,
  said(reply) {
    const { state } = (reply ?? {}) as { readonly state?: unknown };
    return state === 'placed' ? 'done' : state === 'cancelled' ? 'refused' : undefined;
  },
};

/** Blames the account service, and not who has asked it, for what was confirmed everywhere else. */
function blameService(events: readonly HistoryEvent[], result: CheckResult): CheckResult {
  const half = transactionOutcomes(events, transactions).find(
    ({ done, undone }) => done.length > 0 && undone.includes('accounts'),
  );
  if (result.outcome !== 'violated' || !half) return result;
  const operations = operationsOf(events);
  const last = servedBy('account-service', operations, half.transaction).at(-1);
  if (!last) return result;
  const { op, operation } = last.invoke;
  const answer = last.completion?.type === 'ok' ? JSON.stringify(last.completion.value) : last.completion?.error;
  return {
    ...result,
    cause: text(
      `The account service was last asked to ${operation} it, and answered: ${answer ?? 'nothing'}.`,
      `账户服务最后收到的是它的 ${operation}，回答：${answer ?? '无'}。`,
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
  };
}

/** Each order that was placed is paid once. Where none was, nothing is to be said of it. */
function checkPayments(events: readonly HistoryEvent[]): CheckResult[] {
  const result = checkExactlyOnce(events, {
    effect(state) {
      const payment = rowOf<{ order_id: string }>('payment', state);
      return payment && { id: payment.order_id };
    },
    wanted: committed((state) => {
      const order = rowOf<OrderRow>('orders', state);
      return order?.status === 'placed' ? order.id : undefined;
    }),
  });
  if (result.outcome === 'unknown') return [];
  const cause = confirms(events, result);
  return [cause ? { ...result, cause } : result];
}

/** How often the service was asked to confirm what was paid twice. */
function confirms(events: readonly HistoryEvent[], { outcome, operations: proof }: CheckResult): Text | undefined {
  const operations = operationsOf(events);
  const paid = operations.get(proof.at(-1) ?? -1);
  const branch = paid && branchOf(paid);
  if (outcome !== 'violated' || !paid || branch === undefined) return undefined;
  const { process } = paid.invoke;
  const asked = servedBy(process, operations, branch).filter(({ invoke }) => invoke.operation === 'confirm');
  if (asked.length < 2) return undefined;
  const times = asked.map(({ invoke }) => formatDuration(invoke.time));
  return text(
    `${process} was asked to confirm ${branch} ${times.length === 2 ? 'twice' : `${times.length} times`}, at ${times.join(', ')}: a coordinator that has not heard the answer asks again.`,
    `${process} 一共收到${times.length === 2 ? '两' : ` ${times.length} `}次对 ${branch} 的 confirm（${times.join('、')}）：协调者没听到回答，就会再来一次。`,
  );
}

/** All or nothing and each once; what is given back or paid was reserved, what is reserved has an end, and no cent is made or lost. */
export function checkOrders(events: readonly HistoryEvent[]): CheckResult {
  return allOf(
    blameService(events, checkAtomicity(events, transactions)),
    ...checkPayments(events),
    checkReservations(events),
    checkOpenReservations(events),
    checkMoneyConserved(events, { held: moneyIn }),
  );
}

/** Besides, an order that nothing stood in the way of was placed: who reserves nothing has nothing to end. */
export function checkOrderCompleted(events: readonly HistoryEvent[], id: string): CheckResult {
  const sentence = text(`${id} was cancelled, though nothing stood in its way.`, `什么问题也没有，${id} 却被取消了。`);
  return requireCompleted(checkOrders(events), transactionOutcomes(events, transactions), id, sentence);
}
