/**
 * The tables that this lab adds to the shop schema. Besides the decision log, there are shipment and payment tables,
 * which show whether each database committed an order.
 */
import { decisionLog } from '../../patterns/two-phase-commit.ts';

export const tables = {
  orders: `${decisionLog};`,
  inventory: `
CREATE TABLE shipments (
  id text PRIMARY KEY,
  item text NOT NULL,
  quantity int NOT NULL
);`,
  accounts: `
CREATE TABLE payments (
  id text PRIMARY KEY,
  customer text NOT NULL,
  amount bigint NOT NULL
);`,
};
