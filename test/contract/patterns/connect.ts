import { once } from 'node:events';
import { Redis } from 'ioredis';
import type { Endpoint } from '../../../src/servers/core/admin.ts';

/** A connection as a client of a pattern has it: it never sends a command twice, and reconnects at once. */
export async function patternRedis({ host, port, password }: Endpoint, link?: number): Promise<Redis> {
  const client = new Redis({
    host: link === undefined ? host : '127.0.0.1',
    port: link ?? port,
    password,
    lazyConnect: true,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    maxRetriesPerRequest: 0,
    retryStrategy: () => 10,
  });
  client.on('error', () => {});
  await client.connect();
  return client;
}

/** A connection as people make it: `new Redis()` with its defaults, which sends again what was not answered. */
export async function plainRedis({ host, port, password }: Endpoint, link?: number): Promise<Redis> {
  const client = new Redis({ host: link === undefined ? host : '127.0.0.1', port: link ?? port, password });
  client.on('error', () => {});
  await once(client, 'ready');
  return client;
}
