/** Checks orders against the rows and prepared transactions that they leave in each database. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { runModelOf } from '../../../common/run-model/run-model.ts';
import { type Text, text } from '../../../common/text/text.ts';
import { type CheckResult, violated } from '../../../engine/checkers/core/check-result.ts';
import { allOf } from '../../../engine/checkers/core/combine-checks.ts';
import {
  checkAtomicity,
  type TransactionOutcome,
  type Transactions,
  transactionOutcomes,
} from '../../../engine/checkers/transactions/atomicity.ts';
import { checkBlockedByPrepared } from '../../../engine/checkers/transactions/blocked-by-prepared.ts';
import { checkMoneyConserved } from '../../../engine/checkers/transactions/money-conservation.ts';
import { checkUnfinished } from '../../../engine/checkers/transactions/unfinished-work.ts';

/** For each database, the table whose rows show that an order committed there. */
const evidence: Readonly<Record<string, string>> = { orders: 'orders', inventory: 'shipments', accounts: 'payments' };

/** Identifies orders that have a branch in each of these databases. */
export function orderTransactions(databases: readonly string[]): Transactions {
  return {
    branches: databases,
    branch({ service, key }) {
      const [table = '', transaction = ''] = key.split('/');
      return evidence[service] === table ? { transaction, branch: service, done: true } : undefined;
    },
    asked: ({ operation, value }) => (operation === 'order' ? (value as { id: string }).id : undefined),
    outcomeOf(reply) {
      const { outcome } = (reply ?? {}) as { outcome?: unknown };
      if (outcome === 'committed') return 'done';
      return outcome === 'aborted' ? 'refused' : undefined;
    },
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
    completed(events, id) {
      const sentence = text(
        `${id} was not committed even though it could have been fulfilled.`,
        `${id} 本可以完成，却没有提交。`,
      );
      return requireCompleted(check(events), transactionOutcomes(events, orders), id, sentence);
    },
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
  sentence: Text,
): CheckResult {
  const order = outcomes.find(({ transaction }) => transaction === id);
  if (result.outcome === 'violated' || !order || order.done.length > 0) return result;
  const operations = order.asked.map(({ invoke }) => invoke.op);
  return violated('needless-refusal', sentence, { operations, ids: [id] });
}

/** The rows that each committed order reduces, and the field of the order that gives the amount. */
const totals = [
  { key: 'stock/book', column: 'quantity', field: 'quantity' },
  { key: 'account/ann', column: 'balance', field: 'amount' },
] as const;

/** Finds a stock or balance that does not match the committed orders. Nothing but orders may change these rows. */
export function findMissingUpdate(
  events: readonly HistoryEvent[],
  databases: readonly string[],
): CheckResult | undefined {
  const committed = transactionOutcomes(events, orderTransactions(databases)).flatMap(({ done, asked: [first] }) =>
    first && done.length > 0 ? [first.invoke] : [],
  );
  const run = runModelOf(events);
  for (const { key, column, field } of totals) {
    const [first, last] = [run.statesOf(key)[0], run.statesOf(key).at(-1)];
    if (!first) continue;
    const [initial, actual] = [first, last].map((state) => Number(JSON.parse(state?.value ?? '{}')[column] ?? 0));
    const expected = committed.reduce((left, { value }) => left - Number(Object(value)[field]), initial ?? 0);
    if (actual === expected) continue;
    const sentence = text(
      `The committed orders should have left ${key} with a ${column} of ${expected}, but it is ${actual}.`,
      `按已提交的订单计算，${key} 的 ${column} 应为 ${expected}，实际却是 ${actual}。`,
    );
    return violated('missing-effect', sentence, { operations: committed.slice(-1).map(({ op }) => op), keys: [key] });
  }
  return undefined;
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
