/** The scene `lost-reply` once more, with a lease that outlasts the time that a library waits for an answer. */
import { checkLock } from '../../src/checkers/locks/granted-and-released.ts';
import { checkSelfWait } from '../../src/checkers/locks/waiting/waiting-for-own-lock.ts';
import type { Scene } from '../../src/course/lab.ts';
import { clients } from '../../src/engine/processes/process-spec.ts';
import { type Text, text } from '../../src/protocol/text.ts';

const key = 'lock:order-42';
/** ms; the longest such time is Redisson's, 3 s. */
const lease = 8000;
/** ms */
const task = 400;

type TitledScene = Scene & { readonly title: Text };

/** The scenes that libraries run in addition to those of the lab. */
export const extraScenesOf = (lab: string): TitledScene[] => (lab === 'redis-lock' ? [longLease] : []);

const longLease: TitledScene = {
  id: 'long-lease',
  title: text('The same with a lease of 8 s', '同上，租约 8 秒'),
  watch: [key],
  processes: clients('lock', 'A'),
  expect: {},
  async run(stage) {
    const a = stage.client('A');
    const asking = a.invoke('acquire', key, lease);
    await stage.loseGrant(asking, 'redis', key);
    await asking.ok();
    await a.invoke('work', key, task).ok();
    await a.invoke('release', key).ok();
    // Meanwhile Redis can say whether the lock is free.
    await a.invoke('work', key, task).ok();
  },
  check: (events) => checkLock(events, key, checkSelfWait),
};
