/** Checks orders against the rows and prepared transactions that they leave in each database. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { formatMoney } from '../../../common/text/money.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { type CheckResult, violated } from '../../../engine/checkers/core/check-result.ts';
import { allOf } from '../../../engine/checkers/core/combine-checks.ts';
import { firstMismatch, violationOf } from '../../../engine/checkers/core/model/check-model.ts';
import { matches } from '../../../engine/checkers/core/model/model.ts';
import {
  checkAtomicity,
  type TransactionOutcome,
  type Transactions,
  transactionOutcomes,
} from '../../../engine/checkers/transactions/atomicity.ts';
import { checkBlockedByPrepared } from '../../../engine/checkers/transactions/blocked-by-prepared.ts';
import { checkMoneyConserved } from '../../../engine/checkers/transactions/money-conservation.ts';
import { checkUnfinished } from '../../../engine/checkers/transactions/unfinished-work.ts';
import { type OrderTask, shopModel } from './model.ts';

/** For each database, the table whose rows show that an order committed there. */
const evidence: Readonly<Record<string, string>> = { orders: 'orders', inventory: 'shipments', accounts: 'payments' };

/** Identifies the requests that place orders, and reads each outcome from a field of the response. */
export function orderRequests(field: string, done: string, refused: string): Pick<Transactions, 'asked' | 'outcomeOf'> {
  return {
    asked: ({ operation, parent, value }) =>
      operation === 'order' && parent === undefined ? Object(value).id : undefined,
    outcomeOf(reply) {
      const outcome: unknown = Object(reply)[field];
      return outcome === done ? 'done' : outcome === refused ? 'refused' : undefined;
    },
  };
}

/** Identifies orders that have a branch in each of these databases. */
export function orderTransactions(databases: readonly string[]): Transactions {
  return {
    branches: databases,
    branch({ service, key }) {
      const [table = '', transaction = ''] = key.split('/');
      return evidence[service] === table ? { transaction, branch: service, done: true } : undefined;
    },
    ...orderRequests('outcome', 'committed', 'aborted'),
  };
}

/** Creates a checker for orders that have a branch in each of these databases. */
export function orderChecker(databases: readonly string[]): OrderChecker {
  const orders = orderTransactions(databases);
  const check = (events: readonly HistoryEvent[], ...more: readonly CheckResult[]): CheckResult =>
    allOf(
      checkAtomicity(events, orders),
      // A blocked client is more serious than a leftover prepared transaction, so report it first.
      ...more,
      checkUnfinished(events),
      checkMoneyConserved(events, {
        held: ({ key, value }) => (key.startsWith('account/') ? JSON.parse(value ?? '{}').balance : undefined),
      }),
    );
  return {
    atomic: (events) => check(events),
    atomicAndUnblocked: (events) => check(events, checkBlockedByPrepared(events)),
    completed: (events, id) => requireCompleted(check(events), transactionOutcomes(events, orders), id),
  };
}

/**
 * Turns a result into a failure if order `id` did not take effect. Without this check, code could pass by rejecting
 * every order.
 */
export function requireCompleted(
  result: CheckResult,
  outcomes: readonly TransactionOutcome[],
  id: string,
): CheckResult {
  const order = outcomes.find(({ transaction }) => transaction === id);
  const isWorse = result.outcome === 'violated' && result.name !== 'needless-refusal';
  if (isWorse || !order || order.done.length > 0) return result;
  const operations = order.asked.map(({ invoke }) => invoke.op);
  const sentence = text(`${id} was refused, although it could have been fulfilled.`, `${id} 本可以完成，却被拒绝了。`);
  return violated('needless-refusal', sentence, { operations, ids: [id] });
}

/**
 * Judges a history against the shop's model.
 * @param miscount Returns the lab's name for a wrong total in this row, and its cause if the lab knows it.
 */
export function findShopMismatch(
  events: readonly HistoryEvent[],
  task: OrderTask,
  miscount: (key: string) => { readonly name: string; readonly cause?: Text },
): CheckResult | undefined {
  const run = runModelOf(events);
  const mismatch = firstMismatch(shopModel(task), run);
  if (!mismatch) return undefined;
  if (mismatch.call) {
    const { refused, unknown = refused } = task.results(mismatch.call.request);
    const isRefusal = [refused, unknown].some((result) => matches(result, mismatch.call.response?.value));
    return violationOf(run, mismatch, isRefusal ? 'needless-refusal' : undefined);
  }
  const [found, due] = [mismatch.final.totals ?? {}, mismatch.state.totals];
  const key =
    Object.keys(due)
      .sort()
      .findLast((one) => found[one] !== due[one]) ?? '';
  const [actual, expected] = [found[key] ?? 0, due[key] ?? 0].map(key.startsWith('account/') ? formatMoney : String);
  const sentence = text(
    `The completed orders should have left ${key} at ${expected}, but it is ${actual}.`,
    `按已完成的订单计算，${key} 应为 ${expected}，实际却是 ${actual}。`,
  );
  const { name, cause } = miscount(key);
  return violated(name, sentence, { cause, operations: run.named('order').map(({ op }) => op), keys: [key] });
}

export interface OrderChecker {
  /** Checks that orders are atomic, that no prepared transaction remains, and that money is conserved. */
  atomic(events: readonly HistoryEvent[]): CheckResult;
  /** Runs the same checks as `atomic`, and also checks that no client is still blocked by a prepared transaction. */
  atomicAndUnblocked(events: readonly HistoryEvent[]): CheckResult;
  /**
   * Runs the `atomic` checks and also requires order `id` to have committed. Without this requirement, code could pass
   * by never committing anything.
   */
  completed(events: readonly HistoryEvent[], id: string): CheckResult;
}
