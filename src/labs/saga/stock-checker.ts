/** Whether a compensation has given back what its step took: that it is noted as done does not say so. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import { lastStates } from '../../checkers/core/row-changes.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { shop } from '../../workloads/orders/shop-databases.ts';

interface Ordered {
  readonly id?: string;
  readonly item?: string;
  readonly quantity?: number;
}

/** undefined: the stock has all books but those of the orders that they are reserved for. */
export function findLostBooks(events: readonly HistoryEvent[]): CheckResult | undefined {
  const rows = new Map(
    lastStates(events).flatMap(({ service, key, value }) =>
      service === 'inventory' && value !== null ? [[key, JSON.parse(value) as Record<string, unknown>] as const] : [],
    ),
  );
  const there = rows.get('stock/book')?.quantity;
  const reserved = [...rows.values()].flatMap(({ saga, state }) => (state === 'done' ? [saga] : []));
  const asked = [...operationsOf(events).values()].filter(({ invoke }) => invoke.operation === 'order');
  const orders = asked.map(({ invoke }) => invoke.value as Ordered);
  const bookOrders = Map.groupBy(
    orders.filter(({ item }) => item === 'book'),
    ({ id }): unknown => id,
  );
  const due = reserved.reduce<number>((left, saga) => {
    const order = bookOrders.get(saga)?.[0];
    return left - (order?.quantity ?? 0);
  }, shop.books);
  if (typeof there !== 'number' || there === due) return undefined;
  return {
    outcome: 'violated',
    name: 'stock-miscounted',
    sentence: text(
      `The stock has ${there} books, and should have ${due}.`,
      `库存应该有 ${due} 本书，现在却是 ${there} 本。`,
    ),
    cause: text(
      'A step or its compensation was not given the order as it was placed.',
      '某个步骤或它的补偿，拿到的不是当初下的那笔订单。',
    ),
    operations: asked.map(({ invoke }) => invoke.op),
  };
}
