/** A minimal Redis lock. Clients send the release themselves, so that a verdict can point to that line. */
import { randomUUID } from 'node:crypto';
import type { RedisTools, ServiceTools } from 'distributed-lab';

const leaseMs = 10_000;
const retryMs = 50;

/** Deletes the key only if it still contains the caller's token. */
export const releaseScript = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";

/** Polls until the product's lock is acquired. */
export async function lockProduct(
  { redis, pause }: ServiceTools & RedisTools,
  product: string,
): Promise<{ key: string; token: string }> {
  const [key, token] = [`lock:${product}`, randomUUID()];
  while ((await redis.set(key, token, 'PX', leaseMs, 'NX')) !== 'OK') await pause(retryMs);
  return { key, token };
}
