/** Checks the amounts that steps moved. A step marked as done or compensated may have used the wrong quantity or price. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { formatMoney } from '../../common/text/money.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { ShopOrder } from '../../course/workloads/orders/order-inputs.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { type CheckResult, violated } from '../../engine/checkers/core/check-result.ts';

/** A number that one service's steps change. */
interface Total {
  readonly name: string;
  readonly service: string;
  readonly key: string;
  readonly column: string;
  /** Returns the change that an order's step must make. */
  change(order: ShopOrder): number;
  sentence(actual: number, expected: number): Text;
}

const totals: readonly Total[] = [
  {
    name: 'stock-miscounted',
    service: 'inventory',
    key: 'stock/book',
    column: 'quantity',
    change: ({ item, quantity }) => (item === 'book' ? -quantity : 0),
    sentence: (actual, expected) =>
      text(
        `The number of books in stock is ${actual} but should be ${expected}.`,
        `库存应该有 ${expected} 本书，现在却是 ${actual} 本。`,
      ),
  },
  {
    name: 'wrong-amount',
    service: 'accounts',
    key: 'account/shop',
    column: 'balance',
    change: ({ amount }) => amount,
    sentence: (actual, expected) =>
      text(
        `The shop's balance is ${formatMoney(actual)} but should be ${formatMoney(expected)}.`,
        `店家的余额应该是 ${formatMoney(expected)}，现在却是 ${formatMoney(actual)}。`,
      ),
  },
];

/** Returns a violation, or undefined if the stock and the shop's balance match the steps that remain in effect. */
export function findMiscount(events: readonly HistoryEvent[]): CheckResult | undefined {
  const run = runModelOf(events);
  const requests = run.named('order');
  const orders = new Map(requests.map(({ args }) => args as ShopOrder).map((order) => [order.id, order]));
  const last = lastStates(events);
  for (const { name, service, key, column, change, sentence } of totals) {
    const [initial, actual] = [run.states, last].map((all): unknown => {
      const state = all.find((one) => one.service === service && one.key === key);
      return JSON.parse(state?.value ?? '{}')[column];
    });
    if (typeof initial !== 'number' || typeof actual !== 'number') continue;
    const expected = last.reduce((sum, state) => {
      const step = state.service === service ? rowOf<{ saga: string; state: string }>('saga_step', state) : undefined;
      const order = step?.state === 'done' ? orders.get(step.saga) : undefined;
      return sum + (order ? change(order) : 0);
    }, initial);
    if (actual === expected) continue;
    const cause = text(
      'A step or its compensation was called with data that differs from the original order.',
      '某个步骤或它的补偿，拿到的不是当初下的那笔订单。',
    );
    return violated(name, sentence(actual, expected), { cause, operations: requests.map(({ op }) => op), keys: [key] });
  }
  return undefined;
}
