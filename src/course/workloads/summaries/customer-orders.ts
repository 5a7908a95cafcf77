/** Names and totals a customer's orders. */
import { type Text, text } from '../../../common/text/text.ts';

export const customerName = (id: string): string => id.charAt(0).toUpperCase() + id.slice(1);

/** Names an order with its customer, such as "Ann's order-1". */
export function orderName({ id, customer }: { readonly id: string; readonly customer: string }): Text {
  const name = customerName(customer);
  return text(`${name}'s ${id}`, `${name} 的 ${id}`);
}

export const totalOf = (orders: readonly { readonly amount: number }[]): number =>
  orders.reduce((sum, { amount }) => sum + amount, 0);
