/** The servers of this lab, and what is watched of them. */

import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { outboxTables } from '../../patterns/local-message-table.ts';
import { inboxTables } from '../../patterns/message-inbox.ts';
import { redisBroker } from '../../workloads/messaging/redis-broker.ts';
import { withdrawalSchema } from '../../workloads/messaging/stock-withdrawals.ts';
import { shopDatabases } from '../../workloads/orders/shop-databases.ts';

/** The stream, and the prefix of the keys of its entries. */
export const stream = 'messages';

export const services: readonly ServerSpec[] = [
  ...shopDatabases(['orders', 'inventory'], { orders: outboxTables, inventory: `${withdrawalSchema}\n${inboxTables}` }),
  redisBroker,
];

/** What the servers are asked about. */
export const watch = ['orders', 'outbox', 'stock', 'withdrawal', 'inbox', stream] as const;
