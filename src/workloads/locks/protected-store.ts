/** The resource that several lock labs protect: an order in Postgres, with a trigger that reports each change. */

import { turnsAtOneServer } from '../../checkers/locks/fencing/lock-turns.ts';
import type { Store } from '../../checkers/locks/fencing/store-writes.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';

/** The order; the lock has its name. */
export const order = 'order-42';

/**
 * A table of orders with the one order, as a store with fencing has it: a number beside the data. Nothing in it compares
 * that number: to do so is for whoever writes. The trigger is for the lab: it sends each change to the lab's observer,
 * and Postgres delivers notifications in the order of the commits.
 */
export const orderSchema = `
CREATE TABLE orders (
  id text PRIMARY KEY,
  status text NOT NULL,
  fence bigint NOT NULL DEFAULT 0
);
INSERT INTO orders (id, status) VALUES ('${order}', 'new');
CREATE FUNCTION tell_the_lab() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  PERFORM pg_notify('distributed_lab', jsonb_build_object(
    'key', 'orders/' || coalesce(NEW.id, OLD.id), 'value', to_jsonb(NEW)::text, 'cause', lower(TG_OP))::text);
  RETURN NULL;
END $$;
CREATE TRIGGER tell_the_lab AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION tell_the_lab();`;

/** The order's row on the history. */
export const orderStore: Store = {
  row: `orders/${order}`,
  read(row) {
    const { status, fence } = JSON.parse(row) as { status: string; fence: number };
    return { value: status, fence: fence > 0 ? BigInt(fence) : undefined };
  },
};

/** The tables that servers are asked about. */
export const orderTables = 'orders';

export const orderServer: ServerSpec = { id: 'postgres', kind: 'postgres', content: orderSchema };

/** Tells the write checker and the search where the order is stored. */
export const protectedOrder = { service: 'postgres', watch: orderTables, store: orderStore, turnsOf: turnsAtOneServer };
