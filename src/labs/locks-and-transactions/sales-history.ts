/** Reads the purchase requests, the orders and the stock changes from a history. */

import { isStatement } from '../../common/protocol/command-classification.ts';
import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import { matchesPhrase } from '../../common/protocol/sql-statements.ts';
import { childrenOf, type Operation, type Operations, operationsOf } from '../../common/run-model/operations.ts';
import { lastStates } from '../../common/run-model/row-changes.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import type { Purchase } from './purchase.ts';

/** One call of `buy`. */
export interface Request extends Operation {
  readonly purchase: Purchase;
  /** The status that the code returned, or undefined if it did not return. */
  readonly status: unknown;
  readonly commands: readonly Operation[];
}

export interface Order extends Omit<Purchase, 'order'> {
  readonly id: string;
  readonly state: ServerState;
}

export interface StockUpdate {
  readonly before: number;
  readonly after: number;
  readonly state: ServerState;
}

export interface Product {
  readonly id: string;
  readonly initial: number;
  /** The final stock. */
  readonly stock: number;
  /** The total quantity in the product's orders. */
  readonly sold: number;
  /** The committed updates in order, including those that left the stock unchanged. */
  readonly updates: readonly StockUpdate[];
}

export interface Sales {
  readonly events: readonly HistoryEvent[];
  readonly operations: Operations;
  readonly requests: readonly Request[];
  /** The orders that exist at the end of the history, by ID. */
  readonly orders: ReadonlyMap<string, Order>;
  readonly products: readonly Product[];
}

export function salesOf(events: readonly HistoryEvent[]): Sales {
  const operations = operationsOf(events);
  const requests = childrenOf(operations, undefined)
    .filter(({ invoke }) => invoke.operation === 'buy')
    .map((one) => ({
      ...one,
      purchase: one.invoke.value as Purchase,
      status: resultField(one, 'status'),
      commands: childrenOf(operations, one.invoke.op),
    }));
  const rows = events.filter((event): event is ServerState => event.type === 'state' && event.service === 'postgres');
  const orders = lastStates(rows).flatMap((state) => {
    const row = rowOf<Omit<Order, 'state'>>('orders', state);
    return row ? { ...row, state } : [];
  });
  const productRows = rows.filter(({ key }) => key.startsWith('product/'));
  const products = [...Map.groupBy(productRows, ({ key }) => key.slice('product/'.length))].map(([id, states]) =>
    productOf(id, states, orders),
  );
  return { events, operations, requests, orders: new Map(orders.map((one) => [one.id, one])), products };
}

function productOf(id: string, states: readonly ServerState[], orders: readonly Order[]): Product {
  const stockIn = (state: ServerState | undefined): number =>
    (state && rowOf<{ stock: number }>('product', state)?.stock) ?? 0;
  const writes = states.filter(({ cause }) => cause === 'update');
  return {
    id,
    initial: stockIn(states[0]),
    stock: stockIn(states.at(-1)),
    sold: orders.reduce((sum, { product, quantity }) => sum + (product === id ? quantity : 0), 0),
    updates: writes.map((state, i) => ({ before: stockIn(writes[i - 1] ?? states[0]), after: stockIn(state), state })),
  };
}

/** Returns a command's SQL text, or an empty string for a Redis command. */
export function sqlOf({ invoke }: Operation): string {
  return isStatement(invoke.operation) ? String([invoke.value].flat()[0]) : '';
}

export const isCommit = (command: Operation): boolean => matchesPhrase(sqlOf(command), 'commit') === true;
export const writesStock = (command: Operation): boolean => matchesPhrase(sqlOf(command), 'update product') === true;
export const readsStock = (command: Operation): boolean => /^\s*select\b.*\bproduct\b/is.test(sqlOf(command));

export function changedNoRows({ completion }: Operation): boolean {
  return completion?.type === 'ok' && (completion.value as { rowCount?: unknown } | null)?.rowCount === 0;
}
