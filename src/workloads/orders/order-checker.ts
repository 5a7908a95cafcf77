/** Checks orders by the rows and the prepared transactions that they leave in each database. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { allOf } from '../../checkers/core/combine-checks.ts';
import {
  checkAtomicity,
  type TransactionOutcome,
  type Transactions,
  transactionOutcomes,
} from '../../checkers/transactions/atomicity.ts';
import { checkBlockedByPrepared } from '../../checkers/transactions/blocked-by-prepared.ts';
import { checkMoneyConserved } from '../../checkers/transactions/money-conservation.ts';
import { checkUnfinished } from '../../checkers/transactions/unfinished-work.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';

/** The table of each database whose row says that an order was done there. */
const evidence: Readonly<Record<string, string>> = { orders: 'orders', inventory: 'shipments', accounts: 'payments' };

/** How orders are judged that have a part in each of these databases. */
export function orderChecker(databases: readonly string[]): OrderChecker {
  const orders: Transactions = {
    branches: databases,
    branch({ service, key }) {
      const [table = '', transaction = ''] = key.split('/');
      return evidence[service] === table ? { transaction, branch: service, done: true } : undefined;
    },
    asked: ({ operation, value }) => (operation === 'order' ? (value as { id: string }).id : undefined),
    said(reply) {
      const { outcome } = (reply ?? {}) as { outcome?: unknown };
      if (outcome === 'committed') return 'done';
      return outcome === 'aborted' ? 'refused' : undefined;
    },
  };
  const check = (events: readonly HistoryEvent[], ...more: readonly CheckResult[]): CheckResult =>
    allOf(
      checkAtomicity(events, orders),
      // Before what is left prepared: who waits for that is worse off.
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
        `${id} was not done, though nothing stood in its way.`,
        `什么问题也没有，${id} 却没有做成。`,
      );
      return requireCompleted(check(events), transactionOutcomes(events, orders), id, sentence);
    },
  };
}

/** Extends a result to require that order `id` took effect. Code that rejects every order passes all other checks. */
export function requireCompleted(
  result: CheckResult,
  outcomes: readonly TransactionOutcome[],
  id: string,
  sentence: Text,
): CheckResult {
  const order = outcomes.find(({ transaction }) => transaction === id);
  if (result.outcome === 'violated' || !order || order.done.length > 0) return result;
  const operations = order.asked.map(({ invoke }) => invoke.op);
  return { outcome: 'violated', name: 'needless-refusal', sentence, operations };
}

export interface OrderChecker {
  /** All or nothing, nothing left prepared, and not a cent too many or too few. */
  atomic(events: readonly HistoryEvent[]): CheckResult;
  /** The same, and nobody is left waiting for what is prepared. */
  atomicAndUnblocked(events: readonly HistoryEvent[]): CheckResult;
  /** The same as of any orders, and an order that nothing stood in the way of was done: who never orders anything does nothing by half. */
  completed(events: readonly HistoryEvent[], id: string): CheckResult;
}
