/** Reads the purchase requests, the orders and the stock changes from a history. */

import type { HistoryEvent, ServerState } from '../../common/protocol/history.ts';
import type { Operation, Operations, RunOperation } from '../../common/run-model/model-types.ts';
import { succeeded } from '../../common/run-model/operations.ts';
import { lastStates, operationOf } from '../../common/run-model/row-changes.ts';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { rowCountOf } from '../../common/run-model/sql-commands.ts';
import { analyzeCommand } from '../../common/sql/analyze.ts';
import { matchesPhrase } from '../../common/sql/predicates.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import type { Purchase } from './purchase.ts';

/** One call of `buy`. */
export interface Request extends Operation {
  readonly purchase: Purchase;
  /** The status that the code returned, or undefined if it did not return. */
  readonly status: unknown;
  readonly commands: readonly RunOperation[];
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
  /** Returns the request that made an update. An order in the same transaction identifies it most reliably. */
  requestOf(update: StockUpdate): Request | undefined;
}

export function salesOf(events: readonly HistoryEvent[]): Sales {
  const model = runModelOf(events);
  const { operations } = model;
  const requests = model.named('buy').map((one) => ({
    ...one,
    purchase: one.args as Purchase,
    status: resultField(one, 'status'),
    commands: model.childrenOf(one),
  }));
  const rows = model.states.filter(({ service }) => service === 'postgres');
  const orders = lastStates(rows).flatMap((state) => {
    const row = rowOf<Omit<Order, 'state'>>('orders', state);
    return row ? { ...row, state } : [];
  });
  const productRows = rows.filter(({ key }) => key.startsWith('product/'));
  const products = [...Map.groupBy(productRows, ({ key }) => key.slice('product/'.length))].map(([id, states]) =>
    productOf(id, states, orders),
  );
  const ordersByTransaction = Map.groupBy(orders, ({ state }) => state.transaction);
  const requestsByOrder = new Map(requests.map((one) => [one.purchase.order, one]));
  const requestOf = ({ state }: StockUpdate): Request | undefined => {
    const order = ordersByTransaction.get(state.transaction)?.[0];
    if (order) return requestsByOrder.get(order.id);
    const sender = operationOf(operations, state);
    return requests.find(({ invoke }) => invoke === sender?.invoke);
  };
  return { events, operations, requests, orders: new Map(orders.map((one) => [one.id, one])), products, requestOf };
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

export const isCommit = ({ invoke }: Operation): boolean => !!matchesPhrase(analyzeCommand(invoke), 'commit');
export const writesStock = ({ invoke }: Operation): boolean =>
  !!matchesPhrase(analyzeCommand(invoke), 'update product');
export const readsStock = ({ invoke }: Operation): boolean =>
  analyzeCommand(invoke).statements.some(({ kind, reads }) => kind === 'query' && reads.includes('product'));
export const changedNoRows = (command: Operation): boolean => succeeded(command) && rowCountOf(command) === 0;
