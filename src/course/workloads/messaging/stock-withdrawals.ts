/** The data model for the messaging labs. An order in one database causes a stock withdrawal in another database. */

import type { ServerState } from '../../../common/protocol/history.ts';
import type { DataAnnotations } from '../../../common/protocol/lab-data-annotations.ts';
import { committed, type Effect } from '../../../engine/checkers/messaging/message-effects.ts';
import type { ShopOrder } from '../orders/order-inputs.ts';
import { shop } from '../orders/shop-databases.ts';
import { rowOf } from '../services/table-rows.ts';

/** A customer's order. `amount` is in cents. */
export type Order = ShopOrder;

// A consumer handles a message by inserting one row with the order ID, and a trigger then deducts the stock. `order_id`
// deliberately has no unique constraint, so that the checker can detect duplicate withdrawals.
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

/** Returns an order for one item, a book by default, with an ID such as 'order-1'. */
export function order(number: number, customer = 'ann', item = 'book'): Order {
  return { id: `order-${number}`, customer, item, quantity: 1, amount: shop.price };
}

/** Reads a message's effect from a row of the `withdrawal` table. */
export function withdrawalIn(state: ServerState): Effect | undefined {
  const row = rowOf<{ order_id: string }>('withdrawal', state);
  return row && { id: row.order_id };
}

/** Lists the committed orders, each of which must have a withdrawal. */
export const committedOrders = committed((state) => rowOf<{ id: string }>('orders', state)?.id);

/** The tables whose rows show that an order has taken effect in each database. */
export const orderBranches: DataAnnotations['branches'] = [
  { table: 'orders', transaction: 'id', state: 'done' },
  { table: 'withdrawal', transaction: 'order_id', state: 'done' },
];
