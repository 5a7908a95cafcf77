/** A typical use of the ZooKeeper lock. */
import assert from 'node:assert/strict';
import type { ZooKeeper } from '../../../src/common/learner-api/api.ts';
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
        // Release in the background, because the caller may have aborted and must not wait for the server.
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
