/** When leases end, for both the verdict and the steps that explain it. Times are in nanoseconds. */
import type { ServerState } from '../protocol/history.ts';
import { observerLag, successfulAcquires } from './operations.ts';
import type { RunModel } from './run-model.ts';

/** Redis reports whole milliseconds, so each end of a lease can be off by up to 1 ms. */
const ttlResolution = 2e6;

/** Returns the earliest time at which a key's lease can end, or Infinity if it has none. */
export function leaseEndOf({ time, left }: ServerState): number {
  return left === null ? Number.POSITIVE_INFINITY : time + left - ttlResolution;
}

/**
 * Returns when a lock expired, given the server's report of it. The report comes only once the server notices, and can
 * even follow the next acquisition.
 */
export function expirationOf(run: RunModel, { service, key, time }: ServerState): number {
  const held = run.statesOf(key).findLast((one) => one.service === service && one.time <= time && one.value !== null);
  if (!held) return time;
  const next = successfulAcquires(run.operations, key).find(
    ({ process, completion }) => process !== held.owner && completion.time > Math.max(held.time, time - observerLag),
  );
  return Math.min(time, leaseEndOf(held), (next?.completion.time ?? Number.POSITIVE_INFINITY) - 1);
}
