/** The data of the messaging labs: an order in one database causes a stock withdrawal in another. */

import { committed, type Effect } from '../../checkers/messaging/message-effects.ts';
import type { ServerState } from '../../protocol/history.ts';
import type { DataAnnotations } from '../../protocol/lab-data-annotations.ts';
import { shop } from '../orders/shop-databases.ts';
import { rowOf } from '../services/table-rows.ts';

/** What a customer orders; `amount` in cents. */
export interface Order {
  readonly id: string;
  readonly customer: string;
  readonly item: string;
  readonly quantity: number;
  readonly amount: number;
}

// What is withdrawn leaves the stock by itself, so that a message has one effect: a row that names its order. There may be
// several for one order, or none could be seen to be too many.
export const withdrawalSchema = `
CREATE TABLE withdrawal (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  order_id text NOT NULL,
  item text NOT NULL REFERENCES stock,
  quantity int NOT NULL CHECK (quantity > 0)
);
CREATE FUNCTION withdraw() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  UPDATE stock SET quantity = quantity - NEW.quantity WHERE item = NEW.item;
  RETURN NULL;
END $$;
CREATE TRIGGER withdraw AFTER INSERT ON withdrawal FOR EACH ROW EXECUTE FUNCTION withdraw();`;

/** An order of one thing, a book by default: 'order-1'. */
export function order(number: number, customer = 'ann', item = 'book'): Order {
  return { id: `order-${number}`, customer, item, quantity: 1, amount: shop.price };
}

/** The effect of a message: something has left the stock for an order. */
export function withdrawalIn(state: ServerState): Effect | undefined {
  const row = rowOf<{ order_id: string }>('withdrawal', state);
  return row && { id: row.order_id };
}

/** What is to have that effect: each order that was committed. */
export const committedOrders = committed((state) => rowOf<{ id: string }>('orders', state)?.id);

/** Where an order has taken effect, by the rows that are there. */
export const orderBranches: DataAnnotations['branches'] = [
  { table: 'orders', transaction: 'id', state: 'done' },
  { table: 'withdrawal', transaction: 'order_id', state: 'done' },
];
