import { createHash } from 'node:crypto';
import { retryUntilReady } from '../../common/platform/timeouts.ts';
import type { ClaimableAdmin, Endpoint } from '../core/admin.ts';
import { accessDenied } from '../core/external-claim.ts';
import { scanKeys, withRedis } from './connection.ts';
import { claimKey, claimLeaseMs, claimRedis, ledgerKey } from './external/claim.ts';
import { observeRedis } from './observer.ts';
import { promoteRedis, replicationOf, waitForEmptyReplica } from './replication.ts';
import { serverVersion } from './version.ts';

/**
 * Matches authentication errors. 'ERR AUTH' means that the server has no password. Servers started by Distributed Lab
 * always have a password, so that error must come from a different server.
 */
const refusedLogin = /^(WRONGPASS|NOAUTH|NOPERM|ERR (AUTH|invalid password|Client sent AUTH))/;

function ready(endpoint: Endpoint, signal: AbortSignal): Promise<{ readonly version: string }> {
  return retryUntilReady(
    signal,
    10,
    () => withRedis(endpoint, async (redis) => ({ version: serverVersion(await redis.info('server')) })),
    (error) => refusedLogin.test(error.message) && accessDenied('Redis', endpoint, error),
  );
}

async function reset(endpoint: Endpoint): Promise<void> {
  await withRedis(endpoint, async (redis) => {
    if ((await replicationOf(redis)).role === 'replica') return waitForEmptyReplica(redis);
    const holder = await redis.get(claimKey);
    const transaction = redis.multi().flushdb();
    if (holder) transaction.set(claimKey, holder, 'PX', claimLeaseMs);
    await transaction.exec();
  });
}

/**
 * Returns a digest of all keys. The digest covers each key's name, type and value. It also reflects whether the key has
 * a TTL, but not how much time remains.
 */
async function fingerprint(endpoint: Endpoint): Promise<string> {
  return withRedis(endpoint, async (redis) => {
    const keys = (await scanKeys(redis, '*')).filter((key) => key !== ledgerKey && key !== claimKey).sort();
    const hash = createHash('sha256');
    for (const key of keys) {
      const [lease, content] = await Promise.all([redis.pttl(key), redis.dumpBuffer(key)]);
      hash.update(JSON.stringify([key, lease >= 0])).update(content ?? '');
    }
    return hash.digest('hex');
  });
}

/** Manages database 0 of a Redis server. `reset` and `fingerprint` cover only keys, not scripts or configuration. */
export const redisAdmin: ClaimableAdmin = {
  kind: 'redis',
  ready,
  reset,
  fingerprint,
  observe: observeRedis,
  promote: promoteRedis,
  claim: claimRedis,
};
