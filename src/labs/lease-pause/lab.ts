import type { HistoryEvent } from '../../common/protocol/history.ts';
import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import {
  acquireAndWrite,
  freezeDuringWork,
  freezeDuringWrite,
} from '../../course/workloads/locks/frozen-holder-scenes.ts';
import { clientsNamed, inBackground } from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import {
  order as key,
  orderServer,
  orderTables,
  protectedOrder,
} from '../../course/workloads/locks/protected-store.ts';
import { waitForEvent } from '../../course/workloads/services/wait-for-events.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { checkWrites } from '../../engine/checkers/locks/fencing/stale-writes.ts';
import { checkLock } from '../../engine/checkers/locks/granted-and-released.ts';
import { checkStoppedAfterLoss } from '../../engine/checkers/locks/stopped-after-loss.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { challenges } from './challenges.ts';

/** The lease duration in milliseconds. One second is easy to see on the timeline and keeps scenes short. */
const ttl = 1000;
/** Duration of the work done while holding the lock, in milliseconds. */
const task = 200;
/** Duration of the task that starts after the lease has expired. It outlasts the deadline for `lost`. */
const lateTask = 700;
const lockOptions = { key, lease: ttl, task };

const leaseScene = sceneFactory({ watch: [key, orderTables], processes: clients('lock', 'A', 'B'), check: checkStore });

function checkStore(events: readonly HistoryEvent[], slow?: string): CheckResult {
  const options = { ...protectedOrder, ...(slow ? { slow } : {}) };
  return checkLock(events, key, (seen) => checkWrites(seen, key, options));
}

/** Resolves when a Redis sample taken at or after `time` (in nanoseconds) shows that `owner` holds the lock. */
function waitUntilHeldAt(stage: Stage, owner: string, time: number): Promise<void> {
  return waitForEvent(
    stage,
    (event) => event.type === 'state' && event.key === key && event.owner === owner && event.time >= time,
  );
}

const frozenWriter = leaseScene({
  id: 'frozen-writer',
  failing: ['naive'],
  run: (stage) => freezeDuringWork(stage, lockOptions),
});

const inFlight = leaseScene({
  id: 'in-flight',
  failing: ['naive', 'watchdog'],
  run: (stage) => freezeDuringWrite(stage, lockOptions),
});

/**
 * Makes client A write twice, and delays the store's response to the first write.
 * @param cutLink a link to cut until A's next task has ended, so that A cannot learn anything from Redis
 */
async function writeSlowly(stage: Stage, cutLink?: string): Promise<void> {
  const [a, b] = clientsNamed(stage, 'A', 'B');
  const { time } = await a.invoke('acquire', key, ttl).ok();
  if (cutLink) await stage.fault('cut', cutLink);
  await stage.fault('hold', 'A>postgres');
  const first = a.invoke('write', key, 'picked by A');
  const entering = inBackground(() => acquireAndWrite(b, lockOptions));
  // Wait until client A's original lease ends. By then, either client B has acquired the lock or client A has renewed
  // the lease.
  await Promise.race([first.ok(), entering, waitUntilHeldAt(stage, 'A', time + ttl * 1e6)]);
  await stage.heal('hold', 'A>postgres');
  await first.ok();
  await a.invoke('work', key, cutLink && !stage.faultless ? lateTask : task).ok();
  if (cutLink) await stage.heal('cut', cutLink);
  await a.invoke('write', key, 'packed by A').ok();
  await a.invoke('release', key).ok();
  await entering;
  await b.invoke('release', key).ok();
}

const slowWork = leaseScene({
  id: 'slow-work',
  failing: ['naive'],
  run: (stage) => writeSlowly(stage),
  check: (events) => checkStore(events, 'A'),
});

const cutOff = leaseScene({
  id: 'cut-off',
  failing: ['naive'],
  run: (stage) => writeSlowly(stage, 'A>redis'),
  check(events) {
    const result = checkStore(events);
    return result.outcome === 'violated' ? result : (checkStoppedAfterLoss(events, key) ?? result);
  },
});

export const leasePause: Lab = defineLab({
  id: 'lease-pause',
  track: 'locks',
  position: 20,
  services: [{ id: 'redis', kind: 'redis' }, orderServer],
  clients: [
    naiveClient,
    { id: 'watchdog', title: text('with a watchdog', '加看门狗') },
    { ...referenceClient, pattern: 'redis-fenced-lock.ts' },
  ],
  starter: 'naive',
  scenes: [frozenWriter, inFlight, slowWork, cutOff],
  challenges: challenges(key),
  search: lockSearch({ key, services: ['redis'], survivesRestart: true, protects: protectedOrder }),
});
