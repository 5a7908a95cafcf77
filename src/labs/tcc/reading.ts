/** Checks TCC orders for atomicity, duplicate payments, open reservations and conservation of money. */

import { allOf } from '../../checkers/all-of.ts';
import { committed } from '../../checkers/effects.ts';
import { blame } from '../../checkers/explanation.ts';
import { fatesOf, judgeAtomicity, type Transactions } from '../../checkers/judge-atomicity.ts';
import { judgeConservation } from '../../checkers/judge-conservation.ts';
import { judgeExactlyOnce } from '../../checkers/judge-exactly-once.ts';
import type { Judgement } from '../../checkers/judgement.ts';
import { lastCommandOf, operationsOf } from '../../checkers/operations.ts';
import { formatDuration } from '../../protocol/duration.ts';
import type { HistoryEvent, ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { requireCompleted } from '../orders-judge.ts';
import { shopServices } from '../shop.ts';
import { branchOf, judgeLeft, judgeReservations, moneyIn, servedBy } from './reservations.ts';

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
function blameService(events: readonly HistoryEvent[], judgement: Judgement): Judgement {
  const half = fatesOf(events, transactions).find(({ done, undone }) => done.length > 0 && undone.includes('accounts'));
  if (judgement.outcome !== 'violated' || !half) return judgement;
  const operations = operationsOf(events);
  const last = servedBy('account-service', operations, half.transaction).at(-1);
  if (!last) return judgement;
  const { op, operation } = last.invoke;
  const answer = last.completion?.type === 'ok' ? JSON.stringify(last.completion.value) : last.completion?.error;
  return {
    ...judgement,
    cause: text(
      `The account service was last asked to ${operation} it, and answered: ${answer ?? 'nothing'}.`,
      `账户服务最后收到的是它的 ${operation}，回答：${answer ?? '无'}。`,
    ),
    operations: [op],
    ...blame(operations, lastCommandOf(operations, op)),
  };
}

/** Each order that was placed is paid once. Where none was, nothing is to be said of it. */
function judgePayments(events: readonly HistoryEvent[]): Judgement[] {
  const judgement = judgeExactlyOnce(events, {
    effect(state) {
      const payment = rowOf<{ order_id: string }>('payment', state);
      return payment && { id: payment.order_id };
    },
    wanted: committed((state) => {
      const order = rowOf<OrderRow>('orders', state);
      return order?.status === 'placed' ? order.id : undefined;
    }),
  });
  if (judgement.outcome === 'unknown') return [];
  const cause = confirms(events, judgement);
  return [cause ? { ...judgement, cause } : judgement];
}

/** How often the service was asked to confirm what was paid twice. */
function confirms(events: readonly HistoryEvent[], { outcome, operations: proof }: Judgement): Text | undefined {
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
export function judgeOrders(events: readonly HistoryEvent[]): Judgement {
  return allOf(
    blameService(events, judgeAtomicity(events, transactions)),
    ...judgePayments(events),
    judgeReservations(events),
    judgeLeft(events),
    judgeConservation(events, { held: moneyIn }),
  );
}

/** Besides, an order that nothing stood in the way of was placed: who reserves nothing has nothing to end. */
export function judgeOrdersWith(events: readonly HistoryEvent[], id: string): Judgement {
  const sentence = text(`${id} was cancelled, though nothing stood in its way.`, `什么问题也没有，${id} 却被取消了。`);
  return requireCompleted(judgeOrders(events), fatesOf(events, transactions), id, sentence);
}
