/** Checks that compensations restore the stock. A step marked as compensated may have released the wrong quantity. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import { lastStates } from '../../checkers/core/row-changes.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';

interface Ordered {
  readonly id?: string;
  readonly item?: string;
  readonly quantity?: number;
}

/** Returns a violation, or undefined if the final stock equals the initial stock minus the reserved books. */
export function findLostBooks(events: readonly HistoryEvent[]): CheckResult | undefined {
  const rows = new Map(
    lastStates(events).flatMap(({ service, key, value }) =>
      service === 'inventory' && value !== null ? [[key, JSON.parse(value) as Record<string, unknown>] as const] : [],
    ),
  );
  const actual = rows.get('stock/book')?.quantity;
  const first = events.filter((event) => event.type === 'state').find(({ key }) => key === 'stock/book');
  const initial = (JSON.parse(first?.value ?? '{}') as Ordered).quantity ?? 0;
  const reserved = [...rows.values()].flatMap(({ saga, state }) => (state === 'done' ? [saga] : []));
  const requests = [...operationsOf(events).values()].filter(({ invoke }) => invoke.operation === 'order');
  const orders = requests.map(({ invoke }) => invoke.value as Ordered);
  const bookOrders = Map.groupBy(
    orders.filter(({ item }) => item === 'book'),
    ({ id }): unknown => id,
  );
  const expected = reserved.reduce<number>((left, saga) => {
    const order = bookOrders.get(saga)?.[0];
    return left - (order?.quantity ?? 0);
  }, initial);
  if (typeof actual !== 'number' || actual === expected) return undefined;
  return {
    outcome: 'violated',
    name: 'stock-miscounted',
    sentence: text(
      `The number of books in stock is ${actual} but should be ${expected}.`,
      `库存应该有 ${expected} 本书，现在却是 ${actual} 本。`,
    ),
    cause: text(
      'A step or its compensation was called with data that differs from the original order.',
      '某个步骤或它的补偿，拿到的不是当初下的那笔订单。',
    ),
    operations: requests.map(({ invoke }) => invoke.op),
  };
}
