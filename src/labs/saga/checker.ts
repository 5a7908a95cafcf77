/** Checks sagas for atomicity, final approval, completion, conservation of money and stock, and dirty reads. */

import type { Completion, HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { changesOf, operationOf } from '../../common/run-model/row-changes.ts';
import { type RunModel, runModelOf } from '../../common/run-model/run-model.ts';
import { formatMoney } from '../../common/text/money.ts';
import { formatInstant } from '../../common/text/run-times.ts';
import { text } from '../../common/text/text.ts';
import type { OrderTask } from '../../course/workloads/orders/model.ts';
import { findShopMismatch, orderRequests, requireCompleted } from '../../course/workloads/orders/order-checker.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { blame, blameCommands } from '../../engine/checkers/core/blame.ts';
import { type CheckResult, type Proof, violated } from '../../engine/checkers/core/check-result.ts';
import { allOf } from '../../engine/checkers/core/combine-checks.ts';
import {
  checkAtomicity,
  type Transactions,
  transactionOutcomes,
} from '../../engine/checkers/transactions/atomicity.ts';
import { checkMoneyConserved } from '../../engine/checkers/transactions/money-conservation.ts';
import { checkIsolation, type IsolationOptions } from '../../engine/checkers/transactions/saga-isolation.ts';
import { checkUnfinished, type OpenItem } from '../../engine/checkers/transactions/unfinished-work.ts';

interface OrderRow {
  readonly id: string;
  readonly status: string;
}

/** A service's record of a step, written in the same transaction as the step or its compensation. */
interface StepRow {
  readonly saga: string;
  readonly state: 'done' | 'refused' | 'compensated';
}

export const transactions: Transactions = {
  branches: ['orders', 'inventory', 'accounts'],
  branch(state) {
    const order = rowOf<OrderRow>('orders', state);
    if (order) return { transaction: order.id, branch: 'orders', done: order.status === 'approved' };
    const step = state.service === 'orders' ? undefined : rowOf<StepRow>('saga_step', state);
    return step && { transaction: step.saga, branch: state.service, done: step.state === 'done' };
  },
  ...orderRequests('state', 'approved', 'rejected'),
};

export const sagaTask: OrderTask = {
  transactions,
  results: ({ id }) => ({
    done: { order: id, state: 'approved' },
    refused: { order: id, state: 'rejected' },
    unknown: { state: 'pending' },
  }),
};

/** Judges the results and totals. A step marked as done or compensated may have used the wrong quantity or price. */
function findWrongOutcome(events: readonly HistoryEvent[]): CheckResult | undefined {
  const cause = text(
    'A step or its compensation was called with data that differs from the original order.',
    '某个步骤或它的补偿，拿到的不是当初下的那笔订单。',
  );
  const nameFor = (key: string): string => (key.startsWith('stock/') ? 'stock-miscounted' : 'wrong-amount');
  return findShopMismatch(events, sagaTask, (key) => ({ name: nameFor(key), cause }));
}

function pendingOrder(state: ServerState): OpenItem | undefined {
  const order = rowOf<OrderRow>('orders', state);
  return order?.status === 'pending' ? { id: order.id, what: text('a pending order', '待处理的订单') } : undefined;
}

function balanceIn(state: ServerState): number | undefined {
  return rowOf<{ balance: number }>('account', state)?.balance;
}

/** Attributes a violation to the caller instead of the service, because the service only executed the request. */
function blameCaller(run: RunModel, result: CheckResult): CheckResult {
  const call = run.parentOf(run.operations.get(result.guilty ?? -1))?.parent;
  return { ...result, ...blame(run.operations, call) };
}

/** Attributes a violation to the coordinator's call that made a service change a row. */
function blameCallFor(run: RunModel, row: ServerState, saga: string): Proof {
  return { ...blameCommands(run, run.parentOf(operationOf(run.operations, row))), ids: [saga], keys: [row.key] };
}

/** Finds an order that was approved and later compensated. Its final state can look like an ordinary rejection. */
function findReversedApproval(run: RunModel): CheckResult | undefined {
  const approvedAt = new Map<string, number>();
  for (const { state } of changesOf(run.received)) {
    const order = rowOf<OrderRow>('orders', state);
    if (!order) continue;
    const from = approvedAt.get(order.id);
    if (order.status === 'approved') approvedAt.set(order.id, from ?? state.time);
    else if (from !== undefined) {
      const [approved, rejected] = [formatInstant(from), formatInstant(state.time)];
      const sentence = text(
        `${order.id} was approved at ${approved.en}, but then rejected at ${rejected.en}. An approved order must stay approved.`,
        `${order.id} 在${approved['zh-cn']}已经确认，却又在${rejected['zh-cn']}被拒绝。已确认的订单不能撤销。`,
      );
      const interval = { from, to: state.time };
      return violated('approval-reversed', sentence, { ...blameCallFor(run, state, order.id), interval });
    }
  }
  return undefined;
}

/** Finds a charge for a sold-out item. A refund comes too late, because others may already have read the balance. */
export function findEarlyCharge(events: readonly HistoryEvent[]): CheckResult | undefined {
  const steps = changesOf(events).flatMap(({ state }) => {
    const step = rowOf<StepRow>('saga_step', state);
    return step ? { ...step, row: state } : [];
  });
  const soldOut = new Set(
    steps.flatMap(({ saga, state, row }) => (row.service === 'inventory' && state === 'refused' ? saga : [])),
  );
  const charge = steps.find(
    ({ saga, state, row }) => row.service === 'accounts' && state === 'done' && soldOut.has(saga),
  );
  if (!charge) return undefined;
  const sentence = text(
    `${charge.saga} was charged for an item that was sold out. Others can see a charge even if it is later refunded.`,
    `${charge.saga} 的商品已经售罄，却仍被扣了款。即使随后退款，其他进程也能看到这笔扣款。`,
  );
  return violated('charged-too-early', sentence, blameCallFor(runModelOf(events), charge.row, charge.saga));
}

/** Checks that every order is atomic and reaches a final state, and that money and stock are conserved. */
export function checkOrders(events: readonly HistoryEvent[]): CheckResult {
  return checkOrdersExcept(events, new Set());
}

/** Like {@link checkOrders}, but allows the orders in `unfinished` to be partly done. */
export function checkOrdersExcept(events: readonly HistoryEvent[], unfinished: ReadonlySet<string>): CheckResult {
  const run = runModelOf(events);
  const reversed = findReversedApproval(run);
  if (reversed) return reversed;
  const result = allOf(
    checkAtomicity(events, {
      ...transactions,
      branch: (state) => [transactions.branch(state) ?? []].flat().filter((one) => !unfinished.has(one.transaction)),
      asked: (invoke) => [transactions.asked(invoke)].find((id) => id !== undefined && !unfinished.has(id)),
    }),
    checkUnfinished(events, (state) => [pendingOrder(state)].find((order) => order && !unfinished.has(order.id))),
    checkMoneyConserved(events, { held: balanceIn }),
  );
  return result.outcome === 'violated' ? blameCaller(run, result) : (findWrongOutcome(events) ?? result);
}

/** Also checks that order `id` was approved. A coordinator that rejects every order passes all other checks. */
export function checkOrderCompleted(events: readonly HistoryEvent[], id: string): CheckResult {
  return requireCompleted(checkOrders(events), transactionOutcomes(events, transactions), id);
}

export const isolation: IsolationOptions = {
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
  format: formatMoney,
};

/**
 * Runs {@link checkOrders} and also checks for dirty reads. A read is dirty if it saw a charge that was later refunded.
 */
export function checkDirtyReads(events: readonly HistoryEvent[]): CheckResult {
  return allOf(blameCaller(runModelOf(events), checkIsolation(events, isolation)), checkOrders(events));
}
