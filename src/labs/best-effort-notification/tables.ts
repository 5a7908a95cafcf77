/** This lab's tables and sample payments, and functions that read their rows. */

import type { ServerState } from '../../common/protocol/history.ts';
import { type Text, text } from '../../common/text/text.ts';
import { shop, shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { notificationSchema, receivedSchema } from '../../patterns/best-effort-notification.ts';
import type { Payment } from './naive.ts';

// Each payment is a single row with a state and a version. A database trigger updates the account balances.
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

// `order_id` is deliberately not unique, so that duplicate shipments are visible to the checker.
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

/** The tables to observe. */
export const watch = ['orders', 'shipment', 'received', 'payment', 'notification'] as const;

/** Returns Ann's payment for one of her two orders. */
export function payment(number: 1 | 2): Payment {
  return { order: `order-${number}`, customer: 'ann', amount: shop.price };
}

export type Status = 'placed' | 'paid' | 'refunded';

const statusLabels: Readonly<Record<Status, Text>> = {
  placed: text('placed', '未付款'),
  paid: text('paid', '已付款'),
  refunded: text('refunded', '已退款'),
};

/**
 * Returns the localized status name to use in a verdict. If the learner's code stored an unrecognized status, that
 * value is returned unchanged.
 */
export function statusLabel(status: string): Text {
  return Object.hasOwn(statusLabels, status) ? statusLabels[status as Status] : text(status, status);
}

/** Reads an order from a row of the `orders` table. */
export function orderIn(state: ServerState): { readonly id: string; readonly status: Status } | undefined {
  return rowOf('orders', state);
}

/** Reads an order's payment state from a row of the `payment` table. */
export function paymentIn(
  state: ServerState,
): { readonly id: string; readonly status: 'paid' | 'refunded' } | undefined {
  const row = rowOf<{ order_id: string; state: 'paid' | 'refunded' }>('payment', state);
  return row && { id: row.order_id, status: row.state };
}

/** Reads the order ID from a row of the `shipment` table. */
export function shipmentIn(state: ServerState): { readonly id: string } | undefined {
  const row = rowOf<{ order_id: string }>('shipment', state);
  return row && { id: row.order_id };
}
