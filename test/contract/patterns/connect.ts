import { once } from 'node:events';
import { Redis } from 'ioredis';
import type { Endpoint } from '../../../src/servers/core/admin.ts';

/** Connects a Redis client that never resends a command and reconnects almost immediately. */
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

/** Connects a Redis client with the ioredis defaults, so it resends commands that received no response. */
export async function plainRedis({ host, port, password }: Endpoint, link?: number): Promise<Redis> {
  const client = new Redis({ host: link === undefined ? host : '127.0.0.1', port: link ?? port, password });
  client.on('error', () => {});
  await once(client, 'ready');
  return client;
}
