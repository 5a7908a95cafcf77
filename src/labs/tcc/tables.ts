/**
 * This lab's additions to the shop schema: a fence table in each database, `reserved` columns, shipment and payment
 * records, and the coordinator's log.
 */
import { tccFence } from '../../patterns/tcc-participant.ts';

const tccLog = `
CREATE TABLE tcc_log (
  id text PRIMARY KEY,
  request jsonb NOT NULL,
  state text NOT NULL CHECK (state IN ('trying', 'confirm', 'cancel', 'ended'))
);`;

export const tables = {
  orders: `${tccFence};${tccLog}`,
  inventory: `${tccFence};
ALTER TABLE stock ADD COLUMN reserved int NOT NULL DEFAULT 0;
CREATE TABLE shipment (
  id text PRIMARY KEY,
  item text NOT NULL,
  quantity int NOT NULL
);`,
  accounts: `${tccFence};
ALTER TABLE account ADD COLUMN reserved bigint NOT NULL DEFAULT 0;
CREATE TABLE payment (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  order_id text NOT NULL,
  customer text NOT NULL,
  amount bigint NOT NULL
);`,
};
