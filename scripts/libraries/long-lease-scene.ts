/** A variant of the `lost-reply` scene. In this variant, the lease is longer than any library's response timeout. */

import { type Text, text } from '../../src/common/text/text.ts';
import type { Scene } from '../../src/course/lab.ts';
import { checkLock } from '../../src/engine/checkers/locks/granted-and-released.ts';
import { checkSelfWait } from '../../src/engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import { clients } from '../../src/engine/processes/process-spec.ts';

const key = 'lock:order-42';
/**
 * Lease duration in milliseconds. It exceeds every library's response timeout, the longest of which is 3 s (Redisson).
 */
const lease = 8000;
/** Duration of the client's work, in milliseconds. */
const task = 400;

type TitledScene = Scene & { readonly title: Text };

/** Returns additional scenes that are used only to test third-party libraries. */
export const extraScenesOf = (lab: string): TitledScene[] => (lab === 'redis-lock' ? [longLease] : []);

const longLease: TitledScene = {
  id: 'long-lease',
  title: text('Lost response, 8 s lease', '同上，租约 8 秒'),
  watch: [key],
  processes: clients('lock', 'A'),
  expect: {},
  async run(stage) {
    const a = stage.client('A');
    const acquiring = a.invoke('acquire', key, lease);
    await stage.loseGrant(acquiring, 'redis', key);
    await acquiring.ok();
    await a.invoke('work', key, task).ok();
    await a.invoke('release', key).ok();
    // Allow time for Redis to report whether the lock is free.
    await a.invoke('work', key, task).ok();
  },
  check: (events) => checkLock(events, key, checkSelfWait),
};
