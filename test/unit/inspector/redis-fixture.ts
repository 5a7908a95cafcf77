/** A Redis tracker and shorthands for its lock traffic. */

import { RedisTracker } from '../../../src/inspector/redis/tracker.ts';
import type { RedisEntry } from '../../../src/servers/core/sample-types.ts';
import { TrackerHarness } from '../../support/inspector/tracker-harness.ts';

export const uuid = '3f2b8c1e-7a4d-4e9b-8c55-0d1e2f3a4b5c';
export const unlock = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
export let redis: TrackerHarness;

export function startTracker(mode?: 'attach'): void {
  redis = new TrackerHarness('redis', RedisTracker, mode);
}

export const tryLock = (from: string, ttl = 30_000, token = `token-${from}`) =>
  redis.send(from, `set lock:x ${token} NX PX ${ttl}`);
export const release = (from: string, token = `token-${from}`) =>
  redis.send(from, ['eval', unlock, '1', 'lock:x', token]);
export const sample = (entry: Partial<RedisEntry>, from?: number): void =>
  redis.sample(
    { kind: 'redis', entries: [{ database: 0, key: 'lock:x', type: 'string', ttlMs: null, ...entry }] },
    from,
  );
