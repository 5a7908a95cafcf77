/** What is paid and told in the scenes of this lab, and how its rows are read. */

import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { notificationSchema, receivedSchema } from '../../patterns/best-effort-notification.ts';
import type { ServerState } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { shop, shopDatabases } from '../../workloads/orders/shop-databases.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import type { Payment } from './naive.ts';

// The money moves by itself, so that a payment is one row: what it has become, and a count of its states.
const payments = `
CREATE TABLE payment (
  order_id text PRIMARY KEY,
  customer text NOT NULL,
  amount bigint NOT NULL,
  state text NOT NULL CHECK (state IN ('paid', 'refunded')),
  version int NOT NULL
);
CREATE FUNCTION move_money() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
  moved bigint := CASE NEW.state WHEN 'paid' THEN NEW.amount ELSE -NEW.amount END;
BEGIN
  UPDATE account SET balance = balance - moved WHERE owner = NEW.customer;
  UPDATE account SET balance = balance + moved WHERE owner = 'shop';
  RETURN NULL;
END $$;
CREATE TRIGGER move_money AFTER INSERT OR UPDATE OF state ON payment FOR EACH ROW EXECUTE FUNCTION move_money();`;

// There may be several shipments for one order, or none could be seen to be too many.
const shipments = `
CREATE TABLE shipment (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  order_id text NOT NULL REFERENCES orders
);
INSERT INTO orders VALUES
  ('order-1', 'ann', 'book', 1, ${shop.price}, 'placed'),
  ('order-2', 'ann', 'book', 1, ${shop.price}, 'placed');`;

export const services: readonly ServerSpec[] = shopDatabases(['orders', 'accounts'], {
  orders: `${receivedSchema}\n${shipments}`,
  accounts: `${payments}\n${notificationSchema}`,
});

/** What the servers are asked about. */
export const watch = ['orders', 'shipment', 'received', 'payment', 'notification'] as const;

/** Ann pays for one of the two orders that she has placed. */
export function payment(number: 1 | 2): Payment {
  return { order: `order-${number}`, customer: 'ann', amount: shop.price };
}

export type Status = 'placed' | 'paid' | 'refunded';

/** How a verdict says what an order is. */
export const statusLabels: Readonly<Record<Status, Text>> = {
  placed: text('placed', '未付款'),
  paid: text('paid', '已付款'),
  refunded: text('refunded', '已退款'),
};

/** An order as the order service has it. */
export function orderIn(state: ServerState): { readonly id: string; readonly status: Status } | undefined {
  return rowOf('orders', state);
}

/** What the payment of an order has become. */
export function paymentIn(
  state: ServerState,
): { readonly id: string; readonly status: 'paid' | 'refunded' } | undefined {
  const row = rowOf<{ order_id: string; state: 'paid' | 'refunded' }>('payment', state);
  return row && { id: row.order_id, status: row.state };
}

/** The order that a book was shipped for. */
export function shipmentIn(state: ServerState): { readonly id: string } | undefined {
  const row = rowOf<{ order_id: string }>('shipment', state);
  return row && { id: row.order_id };
}
