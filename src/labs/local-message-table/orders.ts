/** The servers of this lab, and what is watched of them. */

import type { LabService } from '../../engine/servers/server-spec.ts';
import { outboxTables } from '../../patterns/local-message-table.ts';
import { inboxTables } from '../../patterns/message-inbox.ts';
import { redisBroker } from '../passing-messages.ts';
import { shopDatabases } from '../shop.ts';
import { withdrawals } from '../withdrawals.ts';

/** The stream, and the prefix of the keys of its entries. */
export const stream = 'messages';

export const services: readonly LabService[] = [
  ...shopDatabases(['orders', 'inventory'], { orders: outboxTables, inventory: `${withdrawals}\n${inboxTables}` }),
  redisBroker,
];

/** What the servers are asked about. */
export const watch = ['orders', 'outbox', 'stock', 'withdrawal', 'inbox', stream] as const;
