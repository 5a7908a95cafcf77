/** Checks orders by the rows and the prepared transactions that they leave in each database. */
import { allOf } from '../checkers/all-of.ts';
import { type Fate, fatesOf, judgeAtomicity, type Transactions } from '../checkers/judge-atomicity.ts';
import { judgeBlocked } from '../checkers/judge-blocked.ts';
import { judgeConservation } from '../checkers/judge-conservation.ts';
import { judgeUnfinished } from '../checkers/judge-unfinished.ts';
import type { Judgement } from '../checkers/judgement.ts';
import type { HistoryEvent } from '../protocol/history.ts';
import { type Text, text } from '../protocol/text.ts';

/** The table of each database whose row says that an order was done there. */
const evidence: Readonly<Record<string, string>> = { orders: 'orders', inventory: 'shipments', accounts: 'payments' };

/** How orders are judged that have a part in each of these databases. */
export function ordersIn(databases: readonly string[]): OrdersJudge {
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
  const judge = (events: readonly HistoryEvent[], ...more: readonly Judgement[]): Judgement =>
    allOf(
      judgeAtomicity(events, orders),
      // Before what is left prepared: who waits for that is worse off.
      ...more,
      judgeUnfinished(events),
      judgeConservation(events, {
        held: ({ key, value }) => (key.startsWith('account/') ? JSON.parse(value ?? '{}').balance : undefined),
      }),
    );
  return {
    whole: (events) => judge(events),
    wholeAndFree: (events) => judge(events, judgeBlocked(events)),
    done(events, id) {
      const sentence = text(
        `${id} was not done, though nothing stood in its way.`,
        `什么问题也没有，${id} 却没有做成。`,
      );
      return requireCompleted(judge(events), fatesOf(events, orders), id, sentence);
    },
  };
}

/** Extends a result to require that order `id` took effect. Code that rejects every order passes all other checks. */
export function requireCompleted(result: Judgement, outcomes: readonly Fate[], id: string, sentence: Text): Judgement {
  const order = outcomes.find(({ transaction }) => transaction === id);
  if (result.outcome === 'violated' || !order || order.done.length > 0) return result;
  const operations = order.asked.map(({ invoke }) => invoke.op);
  return { outcome: 'violated', name: 'needless-refusal', sentence, operations };
}

export interface OrdersJudge {
  /** All or nothing, nothing left prepared, and not a cent too many or too few. */
  whole(events: readonly HistoryEvent[]): Judgement;
  /** The same, and nobody is left waiting for what is prepared. */
  wholeAndFree(events: readonly HistoryEvent[]): Judgement;
  /** The same as of any orders, and an order that nothing stood in the way of was done: who never orders anything does nothing by half. */
  done(events: readonly HistoryEvent[], id: string): Judgement;
}
