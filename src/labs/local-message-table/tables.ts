/** This lab's servers and the data to observe on them. */

import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { outboxTables } from '../../patterns/local-message-table.ts';
import { inboxTables } from '../../patterns/message-inbox.ts';
import { redisBroker } from '../../workloads/messaging/redis-broker.ts';
import { withdrawalSchema } from '../../workloads/messaging/stock-withdrawals.ts';
import { shopDatabases } from '../../workloads/orders/shop-databases.ts';

/** The stream's name, which is also the key prefix of its entries. */
export const stream = 'messages';

export const services: readonly ServerSpec[] = [
  ...shopDatabases(['orders', 'inventory'], { orders: outboxTables, inventory: `${withdrawalSchema}\n${inboxTables}` }),
  redisBroker,
];

/** The tables and the stream to observe. */
export const watch = ['orders', 'outbox', 'stock', 'withdrawal', 'inbox', stream] as const;
