/** This lab's servers and the data to observe on them. */

import { redisBroker } from '../../course/workloads/messaging/redis-broker.ts';
import { withdrawalSchema } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import type { ServerSpec } from '../../engine/servers/server-spec.ts';
import { outboxTables } from '../../patterns/local-message-table.ts';
import { inboxTables } from '../../patterns/message-inbox.ts';

/** The stream's name, which is also the key prefix of its entries. */
export const stream = 'messages';

export const services: readonly ServerSpec[] = [
  ...shopDatabases(['orders', 'inventory'], { orders: outboxTables, inventory: `${withdrawalSchema}\n${inboxTables}` }),
  redisBroker,
];

/** The tables and the stream to observe. */
export const watch = ['orders', 'outbox', 'stock', 'withdrawal', 'inbox', stream] as const;
