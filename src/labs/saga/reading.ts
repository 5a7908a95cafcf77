/** Checks sagas for atomicity, completion, conservation of money and stock, and dirty reads. */

import { allOf } from '../../checkers/all-of.ts';
import { blame } from '../../checkers/explanation.ts';
import { fatesOf, judgeAtomicity, type Transactions } from '../../checkers/judge-atomicity.ts';
import { judgeConservation } from '../../checkers/judge-conservation.ts';
import { judgeIsolation } from '../../checkers/judge-isolation.ts';
import type { Open } from '../../checkers/judge-unfinished.ts';
import { judgeUnfinished } from '../../checkers/judge-unfinished.ts';
import type { Judgement } from '../../checkers/judgement.ts';
import { operationsOf } from '../../checkers/operations.ts';
import type { Completion, HistoryEvent, ServerState } from '../../protocol/history.ts';
import { formatMoney } from '../../protocol/money.ts';
import { text } from '../../protocol/text.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { requireCompleted } from '../orders-judge.ts';
import { findLostBooks } from './stock.ts';

interface OrderRow {
  readonly id: string;
  readonly status: string;
}

/** What a service notes of a step, in the transaction that does it or takes it back. */
interface StepRow {
  readonly saga: string;
  readonly state: 'done' | 'refused' | 'compensated';
}

const transactions: Transactions = {
  branches: ['orders', 'inventory', 'accounts'],
  branch(state) {
    const order = rowOf<OrderRow>('orders', state);
    if (order) return { transaction: order.id, branch: 'orders', done: order.status === 'approved' };
    const step = state.service === 'orders' ? undefined : rowOf<StepRow>('saga_step', state);
    return step && { transaction: step.saga, branch: state.service, done: step.state === 'done' };
  },
  asked: ({ operation, parent, value }) =>
    operation === 'order' && parent === undefined ? (value as OrderRow).id : undefined,
  said(reply) {
    const { state } = (reply ?? {}) as { readonly state?: unknown };
    return state === 'approved' ? 'done' : state === 'rejected' ? 'refused' : undefined;
  },
};

function pendingOrder(state: ServerState): Open | undefined {
  const order = rowOf<OrderRow>('orders', state);
  return order?.status === 'pending' ? { id: order.id, what: text('a pending order', '没有定论的订单') } : undefined;
}

function balanceIn(state: ServerState): number | undefined {
  return rowOf<{ balance: number }>('account', state)?.balance;
}

/** Blames who has asked for it, and not the service, which did what it was asked for. */
function blameWhoAsked(events: readonly HistoryEvent[], judgement: Judgement): Judgement {
  const operations = operationsOf(events);
  const parentOf = (op: number | undefined): number | undefined => operations.get(op ?? -1)?.invoke.parent;
  const call = parentOf(parentOf(judgement.guilty));
  return call === undefined ? judgement : { ...judgement, ...blame(operations, call) };
}

/** Each order is carried out whole or leaves nothing behind, somebody has decided it, and no cent or book is made or lost. */
export function judgeOrders(events: readonly HistoryEvent[]): Judgement {
  const judgement = allOf(
    judgeAtomicity(events, transactions),
    judgeUnfinished(events, pendingOrder),
    judgeConservation(events, { held: balanceIn }),
  );
  return judgement.outcome === 'violated' ? blameWhoAsked(events, judgement) : (findLostBooks(events) ?? judgement);
}

/** Besides, an order that nothing stood in the way of was carried out: who rejects everything leaves nothing behind. */
export function judgeOrdersWith(events: readonly HistoryEvent[], id: string): Judgement {
  const sentence = text(`${id} was rejected, though nothing stood in its way.`, `什么问题也没有，${id} 却被拒绝了。`);
  return requireCompleted(judgeOrders(events), fatesOf(events, transactions), id, sentence);
}

/** Besides, nobody has seen money that was taken back later. */
export function judgeWhatWasSeen(events: readonly HistoryEvent[]): Judgement {
  const isolation = judgeIsolation(events, {
    value: balanceIn,
    step(state) {
      const step = rowOf<StepRow>('saga_step', state);
      return step && step.state !== 'refused'
        ? { saga: step.saga, compensation: step.state === 'compensated' }
        : undefined;
    },
    read({ invoke, completion }) {
      if (invoke.operation !== 'look') return undefined;
      const { owner, balance } = (completion as Completion).value as { owner: string; balance: number };
      return { service: 'accounts', key: `account/${owner}`, value: balance };
    },
    say: formatMoney,
  });
  return allOf(blameWhoAsked(events, isolation), judgeOrders(events));
}
