/**
 * Implements the 'lock' role. The client's code provides a lock, and the scene invokes the `acquire`, `work`, `write`
 * and `release` operations.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { LockFactory, LockLease, Tools, WritingLock } from '../../../common/learner-api/api.ts';
import { skippedTime } from '../../../servers/instrumentation/skipped-time.ts';
import type { Outcome } from '../../../servers/instrumentation/tracer.ts';
import { createPause } from '../time/client-clock.ts';
import { connectTools, guardMissingTools } from './lock-tools.ts';
import { InvalidClientError, type Role, type RoleContext } from './role.ts';

/** The error that a client throws to report that it definitely did not acquire the lock. */
class Refusal extends Error {}

export async function lockRole({ code, links, name, tracer }: RoleContext): Promise<Role> {
  const factory = code.default as LockFactory<Tools>;
  if (typeof factory !== 'function')
    throw new InvalidClientError('The file must have a function as its default export.');
  const tools = await connectTools({ links, tracer });
  const own = { name, pause: createPause(tracer), refusal: (why: string) => new Refusal(why) };
  const lock = factory(guardMissingTools({ ...tools, ...own })) as WritingLock;
  const methods = 'postgres' in tools ? (['acquire', 'release', 'write'] as const) : (['acquire', 'release'] as const);
  for (const method of methods) {
    if (typeof lock?.[method] !== 'function') throw new InvalidClientError(`The lock has no method ${method}().`);
  }

  /** Aborted when the most recently acquired lock is lost. */
  let lost: AbortSignal | undefined;

  return {
    async acquire(key: string, ttl: unknown): Promise<Outcome> {
      const length = Number(ttl) * 1e6;
      const began = tracer.now();
      lost = undefined;
      let lease: LockLease | undefined;
      try {
        lease = await lock.acquire(key, Number(ttl));
      } catch (error) {
        if (error instanceof Refusal) return { type: 'fail', error: error.message };
        throw error;
      }
      if (lease?.lost instanceof AbortSignal) lost = lease.lost;
      // If the client reports an expiration time, use it to calculate when the lease started. Otherwise, assume that
      // the lease started when the client sent its last request, which is the request that was granted.
      const from =
        lease?.validUntil === undefined
          ? Math.max(began, tracer.lastSent)
          : tracer.now() + (lease.validUntil - skippedTime.now()) * 1e6 - length;
      return {
        type: 'ok',
        lease: {
          from: Math.max(0, Math.round(from)),
          length,
          ...(lease?.validUntil === undefined ? {} : { stated: true }),
        },
        ...(lease?.token ? { token: lease.token } : {}),
        ...(lease?.fence === undefined ? {} : { fence: String(lease.fence) }),
      };
    },
    async work(_key: string, ms: unknown): Promise<Outcome> {
      try {
        await pause(Number(ms), undefined, lost ? { signal: lost } : {});
        return { type: 'ok' };
      } catch {
        // The work was interrupted because the lock was lost.
        return { type: 'ok', value: false };
      }
    },
    async write(key: string, value: unknown): Promise<Outcome> {
      return { type: 'ok', value: (await lock.write(key, String(value))) !== false };
    },
    async release(key: string): Promise<Outcome> {
      return { type: 'ok', value: (await lock.release(key)) !== false };
    },
  };
}
