/** The role 'lock': a client whose code is a lock, and that does what the scene asks: acquire, work, write, release. */
import { setTimeout as pause } from 'node:timers/promises';
import type { Outcome } from '../../instrumentation/tracer.ts';
import type { LockFactory, LockLease, Tools, WritingLock } from '../../learner-api/api.ts';
import { connectTools, guardMissingTools } from './lock-tools.ts';
import { InvalidClientError, type Role, type RoleContext } from './role.ts';

/** What a client's code rejects with when it says itself that it did not get the lock. */
class Refusal extends Error {}

export async function lockRole({ code, links, name, tracer }: RoleContext): Promise<Role> {
  const factory = code.default as LockFactory<Tools>;
  if (typeof factory !== 'function') throw new InvalidClientError('The file has no default export that is a function.');
  const tools = await connectTools({ links, tracer });
  const own = { name, pause: tracer.pause, refusal: (why: string) => new Refusal(why) };
  const lock = factory(guardMissingTools({ ...tools, ...own })) as WritingLock;
  const methods = 'postgres' in tools ? (['acquire', 'release', 'write'] as const) : (['acquire', 'release'] as const);
  for (const method of methods) {
    if (typeof lock?.[method] !== 'function') throw new InvalidClientError(`The lock has no method ${method}().`);
  }

  /** Tells that the lock which was won last is lost. */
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
      // What the client says of its lease, or else the lease of the last request it sent: the one that was granted.
      const from =
        lease?.validUntil === undefined
          ? Math.max(began, tracer.lastSent)
          : tracer.now() + (lease.validUntil - performance.now()) * 1e6 - length;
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
        // Stopped, for the lock is lost.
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
