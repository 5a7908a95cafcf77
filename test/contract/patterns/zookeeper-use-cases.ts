/** The pattern on ZooKeeper, as a caller uses it. */
import assert from 'node:assert/strict';
import type { ZooKeeper } from '../../../src/learner-api/api.ts';
import { acquireZooKeeperLock } from '../../../src/patterns/zookeeper-lock.ts';
import type { Use } from './use-cases.ts';

const fences: bigint[] = [];

export const onZooKeeper: readonly Use<ZooKeeper>[] = [
  {
    patterns: ['zookeeper-lock'],
    async use(client, signal) {
      const lock = await acquireZooKeeperLock(client, '/locks/a', { signal });
      try {
        fences.push(await lock.fence(signal));
      } catch (error) {
        // Nobody waits for that any more, either.
        lock.release().catch(() => {});
        throw error;
      }
      await lock.release(signal);
    },
    async check() {
      assert.deepEqual(
        fences,
        [...fences].sort((a, b) => (a < b ? -1 : 1)),
      );
    },
    async clear() {
      fences.length = 0;
    },
  },
];
