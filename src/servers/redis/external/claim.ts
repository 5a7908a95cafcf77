/**
 * Claims an external Redis server. The lab owns the keys that were written exclusively by its clients during a run. If
 * a key is modified after the run, the lab no longer owns it.
 */
import type { Redis } from 'ioredis';
import { closeOnError } from '../../../common/platform/close-resource.ts';
import type { Claim, ClaimedRun, Endpoint } from '../../core/admin.ts';
import { ClaimLoss, claimMark, inUse, notEmpty } from '../../core/external-claim.ts';
import { openRelay } from '../../core/ownership-relay.ts';
import { connectRedis } from '../connection.ts';
import { WriteLog } from './write-log.ts';

/** The Redis key that records which editor window is using the server. The key expires if that window crashes. */
export const claimKey = `${claimMark}:claim`;
export const claimLeaseMs = 15_000;
/**
 * The Redis hash that maps each lab key to a digest of the key's value. The hash is stored on the server so that it is
 * not lost if Distributed Lab crashes.
 */
export const ledgerKey = `${claimMark}:keys`;

const digestFunction = `local function digest(key) return redis.sha1hex(redis.call('DUMP', key) or '') end`;
const readDigest = `${digestFunction} return digest(KEYS[1])`;
const isForeign = `${digestFunction}
if redis.call('EXISTS', KEYS[2]) == 0 then return false end
local recorded = redis.call('HGET', KEYS[1], KEYS[2])
return not recorded or recorded ~= digest(KEYS[2])`;
const deleteIfUnchanged = `${digestFunction}
if redis.call('HGET', KEYS[1], KEYS[2]) == digest(KEYS[2]) then redis.call('DEL', KEYS[2]) end
redis.call('HDEL', KEYS[1], KEYS[2])`;

async function refuseForeignKeys(redis: Redis, endpoint: Endpoint): Promise<void> {
  const bookkeeping = [claimKey, ledgerKey];
  for await (const page of redis.scanBufferStream({ count: 100 }) as AsyncIterable<Buffer[]>) {
    const keys = page.filter((key) => !bookkeeping.includes(String(key)));
    const results = await Promise.all(keys.map((key) => redis.eval(isForeign, 2, ledgerKey, key)));
    const foreign = keys.filter((_, i) => results[i]);
    if (foreign.length > 0) throw notEmpty('Redis', endpoint, foreign.map(String));
  }
}

async function deleteLabKeys(redis: Redis): Promise<void> {
  const keys = await redis.hkeysBuffer(ledgerKey);
  await Promise.all(keys.map((key) => redis.eval(deleteIfUnchanged, 2, ledgerKey, key)));
}

async function recordLabKeys(redis: Redis, log: WriteLog): Promise<void> {
  const keys = [...(await log.labKeys())].map((key) => Buffer.from(key, 'latin1'));
  const digests = await Promise.all(keys.map((key) => redis.eval(readDigest, 1, key)));
  // Another client may have written a key while the digests were being read.
  const confirmed = await log.labKeys();
  await Promise.all(
    keys.map((key, i) => confirmed.has(key.toString('latin1')) && redis.hset(ledgerKey, key, String(digests[i]))),
  );
}

async function beginRun(redis: Redis, endpoint: Endpoint, reset: () => Promise<void>): Promise<ClaimedRun> {
  // Open the write log before checking for other clients' keys. Otherwise, a write made between that check and the
  // start of the run would be missed.
  const log = await WriteLog.open(endpoint, redis);
  try {
    await reset();
    const relay = await openRelay(endpoint, () => log.tap());
    const end = async (): Promise<void> => {
      await relay.close(2000);
      await recordLabKeys(redis, log).finally(() => log.close());
    };
    return { address: relay.address, end };
  } catch (error) {
    log.close();
    throw error;
  }
}

async function acquire(redis: Redis, endpoint: Endpoint, owner: string): Promise<void> {
  const holder = await redis.get(claimKey);
  if (holder !== null) throw inUse('Redis', endpoint, holder);
  await refuseForeignKeys(redis, endpoint);
  const taken = await redis.set(claimKey, owner, 'PX', claimLeaseMs, 'NX');
  if (taken === null) throw inUse('Redis', endpoint, (await redis.get(claimKey)) ?? '?');
}

export async function claimRedis(endpoint: Endpoint, owner: string): Promise<Claim> {
  const redis = await connectRedis(endpoint);
  await closeOnError(acquire(redis, endpoint, owner), () => redis.disconnect());

  const loss = new ClaimLoss();
  const lose = (reason: string): void => {
    clearInterval(timer);
    redis.disconnect();
    loss.lose(reason);
  };
  const renew = async (): Promise<void> => {
    // Recreate the claim key if it is missing, which happens when the user runs FLUSHDB.
    await redis.set(claimKey, owner, 'PX', claimLeaseMs, 'NX');
    const holder = await redis.get(claimKey);
    if (holder !== owner) {
      lose(`taken by ${holder ?? 'nobody'}`);
      throw inUse('Redis', endpoint, holder ?? '?');
    }
    await redis.pexpire(claimKey, claimLeaseMs);
  };
  const reset = async (): Promise<void> => {
    await renew();
    await refuseForeignKeys(redis, endpoint);
    await deleteLabKeys(redis);
  };
  redis.on('end', () => lose('no response'));
  const timer = setInterval(() => renew().catch(() => lose('no response')), claimLeaseMs / 5);
  return {
    endpoint,
    onLost: loss.onLost,
    reset,
    beginRun: () => beginRun(redis, endpoint, reset),
    release: async () => {
      clearInterval(timer);
      if (!loss.giveUp()) return;
      try {
        await renew();
        await deleteLabKeys(redis);
        await redis.del(claimKey);
      } finally {
        redis.disconnect();
      }
    },
  };
}
