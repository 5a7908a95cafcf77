/** The orders that fault searches generate for the bookshop. */

import { type Text, text } from '../../../common/text/text.ts';
import { type Contract, resultField } from '../../../engine/checkers/core/contract.ts';
import type { Input } from '../../../engine/search/workload/workload.ts';
import { shop } from './shop-databases.ts';

export interface ShopOrder {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

const books = 1000;

/** Changes a database's initial data so that generated workloads cannot sell out. */
export const withFullStock = (content: string): string =>
  content.replace(`('book', ${shop.books})`, `('book', ${books})`);

/** Amounts are small, so that the money lasts, and differ, so that confusing two orders changes a balance. */
const input = (description: Text, fields: Partial<ShopOrder> = {}): Input<ShopOrder> => ({
  description,
  generate: (n) => ({ id: `order-${n}`, customer: 'ann', item: 'book', quantity: 1, amount: 10 + (n % 50), ...fields }),
});

export const orderInputs = {
  ordinary: input(text('an order', '一笔订单')),
  unaffordable: input(text('an order that Ann cannot afford', '一笔余额不足的订单'), { amount: 2 * shop.balances.ann }),
  soldOut: input(text('an order that exceeds the stock', '一笔库存不足的订单'), { quantity: 2 * books }),
};

/** Requires an ordinary order to return `done` in `field`, and any other to return an outcome, which the model judges. */
export function orderServed(field: string, done: string, refused: string): NonNullable<Contract['served']> {
  return (request) => {
    if (request.invoke.operation !== 'order') return undefined;
    const { customer, quantity, amount } = request.invoke.value as ShopOrder;
    const isOrdinary = customer === 'ann' && quantity <= books && amount <= shop.balances.ann;
    const result = resultField(request, field);
    return result === refused && !isOrdinary ? undefined : result === done;
  };
}
