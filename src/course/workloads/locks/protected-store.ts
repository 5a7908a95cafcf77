/**
 * Defines the resource that the lock protects in several labs. The resource is an order row in Postgres, and a trigger
 * reports every change to the row.
 */

import { turnsAtOneServer } from '../../../engine/checkers/locks/fencing/lock-turns.ts';
import type { Store } from '../../../engine/checkers/locks/fencing/store-writes.ts';
import type { ServerSpec } from '../../../engine/servers/server-spec.ts';

/** The order's ID, which is also the lock's name. */
export const order = 'order-42';

/**
 * An orders table with one row and a column for the fencing token. The schema does not check the token, so writers must
 * compare it themselves. The trigger reports each change to the lab's observer, and Postgres delivers those
 * notifications in commit order.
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

/** Locates and parses the order's row in a history. */
export const orderStore: Store = {
  row: `orders/${order}`,
  read(row) {
    const { status, fence } = JSON.parse(row) as { status: string; fence: number };
    return { value: status, fence: fence > 0 ? BigInt(fence) : undefined };
  },
};

/** The name prefix of the tables to observe. */
export const orderTables = 'orders';

export const orderServer: ServerSpec = { id: 'postgres', kind: 'postgres', content: orderSchema };

/** Describes where the order is stored. The write checker and the fault search both use this description. */
export const protectedOrder = { service: 'postgres', watch: orderTables, store: orderStore, turnsOf: turnsAtOneServer };
