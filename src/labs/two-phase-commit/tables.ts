/** This lab's additions to the shop schema: the decision log, and records that show where an order committed. */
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
