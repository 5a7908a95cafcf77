/** One connection to a Redis, for the lab's own use: no queue, no resending, every wait limited. */
import type { Redis } from 'ioredis';
import { withResource } from '../../platform/close-resource.ts';
import { within } from '../../platform/timeouts.ts';
import type { Endpoint } from '../core/admin.ts';
import { type SecureEndpoint, tlsOptions } from '../core/tls-socket.ts';

/** How long one command of ours may take before it counts as not answered, ms. */
const commandLimit = 2000;

/**
 * Connects once; what fails is thrown, nothing is tried again.
 * The caller ends it with `disconnect()`, which does not wait for the server.
 * @param noTimeout commands wait for as long as the connection is there: for an observer, which outlasts a frozen server
 * @throws the socket's or the server's error ('ECONNREFUSED', 'WRONGPASS …')
 */
export async function connectRedis(endpoint: SecureEndpoint, noTimeout = false): Promise<Redis> {
  // From 'default': a bundled CommonJS package has no other export.
  const { Redis } = (await import('ioredis')).default as unknown as typeof import('ioredis');
  const redis = new Redis({
    host: endpoint.host,
    port: endpoint.port,
    username: endpoint.user,
    password: endpoint.password,
    ...(endpoint.tls ? { tls: tlsOptions(endpoint.host, endpoint.tls) } : {}),
    lazyConnect: true,
    protocol: 2,
    retryStrategy: null,
    connectTimeout: commandLimit,
    commandTimeout: noTimeout ? undefined : commandLimit,
    autoResendUnfulfilledCommands: false,
    enableOfflineQueue: false,
    enableReadyCheck: false,
    maxRetriesPerRequest: 0,
    disableClientInfo: true,
    // The default keeps the process alive for two seconds after a failed connection.
    disconnectTimeout: 200,
  });
  let failed: Error | undefined;
  // Without a listener ioredis prints; the error itself is more telling than 'Connection is closed.'
  redis.on('error', (error: Error) => {
    failed ??= error;
  });
  try {
    const answered = redis.connect().then(() => redis.ping());
    await within(2 * commandLimit, answered);
    return redis;
  } catch (error) {
    // A restricted account is logged in even though it may not PING.
    if (!failed && error instanceof Error && error.message.startsWith('NOPERM')) return redis;
    redis.disconnect();
    throw failed ?? error;
  }
}

/** Runs `use` over a connection of its own. */
export function withRedis<T>(endpoint: Endpoint, use: (redis: Redis) => Promise<T>): Promise<T> {
  return withResource(connectRedis(endpoint), (redis) => redis.disconnect(), use);
}

/** All keys that match a glob pattern, in no order, each once. */
export async function scanKeys(redis: Redis, pattern: string): Promise<string[]> {
  const keys = new Set<string>();
  let cursor = '0';
  do {
    const [next, page] = await redis.scan(cursor, 'MATCH', pattern, 'COUNT', 1000);
    for (const key of page) keys.add(key);
    cursor = next;
  } while (cursor !== '0');
  return [...keys];
}

/** A text as a glob pattern of Redis that matches just that. */
export function escapeGlob(text: string): string {
  return text.replace(/[\\*?[\]]/g, '\\$&');
}
