import type { HistoryEvent } from '../../common/protocol/history.ts';
import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { acquireAndWrite } from '../../course/workloads/locks/frozen-holder-scenes.ts';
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
import { byLeader } from '../../engine/checkers/core/leader-view.ts';
import { checkWrites } from '../../engine/checkers/locks/fencing/stale-writes.ts';
import { checkLock } from '../../engine/checkers/locks/granted-and-released.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Stage } from '../../engine/stage/stage.ts';

/** Lease duration in milliseconds. The lease is long enough not to expire during a failover, even on a busy machine. */
const ttl = 6000;
/** Duration of the work done while holding the lock, in milliseconds. */
const task = 200;
const redisServers = ['primary', 'replica'] as const;

function checkStore(events: readonly HistoryEvent[]): CheckResult {
  return checkLock(byLeader(events, redisServers), key, (seen) => checkWrites(seen, key, protectedOrder));
}

const failoverScene = sceneFactory({
  watch: [key, orderTables, 'replication'],
  processes: clients('lock', 'A', 'B'),
  check: checkStore,
});

/** Resolves when the given server's state shows that A holds the lock. */
function waitForGrant(stage: Stage, service: (typeof redisServers)[number]): Promise<void> {
  return waitForEvent(
    stage,
    (event) => event.type === 'state' && event.service === service && event.key === key && event.owner === 'A',
  );
}

/** Kills the primary, promotes the replica, and waits for `activeClients` to connect to the new primary. */
async function failOver(stage: Stage, activeClients: readonly ClientHandle[]): Promise<void> {
  const connected = inBackground(() => Promise.all(activeClients.map((client) => client.connects('primary'))));
  await stage.fault('kill', 'primary');
  await stage.fault('promote', 'replica');
  await connected;
}

/** Returns whether the client acquired the lock. A client may give up a lock that no replica acknowledged. */
async function tryAcquire(client: ClientHandle): Promise<boolean> {
  return (await client.invoke('acquire', key, ttl).done).type === 'ok';
}

/**
 * Makes the client write `value`, do its work and release the lock. The release waits for the `reconnected` promise,
 * because it needs a Redis connection.
 */
async function finish(client: ClientHandle, value: string, reconnected?: Promise<void>): Promise<void> {
  await client.invoke('write', key, value).ok();
  await client.invoke('work', key, task).ok();
  await reconnected;
  await client.invoke('release', key).ok();
}

/**
 * Freezes client A while it holds the lock, and calls `loseLock` to make Redis lose that lock. Client B then acquires
 * the lock, and client A resumes while B is still holding it. If faults are disabled, client A releases the lock before
 * client B acquires it.
 */
async function loseLockWhileFrozen(stage: Stage, acquired: boolean, loseLock: () => Promise<void>): Promise<void> {
  const [a, b] = clientsNamed(stage, 'A', 'B');
  const work = a.invoke('work', key, task);
  await stage.fault('freeze', 'A');
  const reconnected = a.connects('primary');
  const ending = inBackground(async () => {
    await work.ok();
    if (acquired) await finish(a, 'packed by A', reconnected);
  });
  await loseLock();
  await acquireAndWrite(b, { key, lease: ttl, task });
  await stage.heal('freeze', 'A');
  await ending;
  await b.invoke('release', key).ok();
}

const inStep = failoverScene({
  id: 'in-step',
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    const replicated = Promise.all(redisServers.map((server) => waitForGrant(stage, server)));
    await a.invoke('acquire', key, ttl).ok();
    const next = b.invoke('acquire', key, ttl);
    await next.asked();
    await replicated;
    await failOver(stage, [a, b]);
    await finish(a, 'packed by A');
    await next.ok();
    await finish(b, 'shipped by B');
  },
});

const lostLock = failoverScene({
  id: 'lost-lock',
  failing: ['naive'],
  async run(stage) {
    await stage.fault('cut', 'replica');
    const granted = waitForGrant(stage, 'primary');
    const acquired = await tryAcquire(stage.client('A'));
    if (acquired) await granted;
    await loseLockWhileFrozen(stage, acquired, () => failOver(stage, [stage.client('B')]));
  },
});

const acknowledged = failoverScene({
  id: 'acknowledged',
  failing: ['naive', 'wait'],
  async run(stage) {
    const replicated = Promise.all(redisServers.map((server) => waitForGrant(stage, server)));
    const acquired = await tryAcquire(stage.client('A'));
    if (acquired) await replicated;
    await loseLockWhileFrozen(stage, acquired, async () => {
      // Simulate a reboot of the replica. It loses its in-memory copy of the lock and cannot resync from the primary.
      await stage.fault('cut', 'replica');
      await stage.fault('restart-empty', 'replica');
      await failOver(stage, [stage.client('B')]);
    });
  },
});

export const redisFailover: Lab = defineLab({
  id: 'redis-failover',
  track: 'locks',
  position: 30,
  services: [
    { id: 'primary', kind: 'redis', group: 'pair' },
    { id: 'replica', kind: 'redis', group: 'pair' },
    orderServer,
  ],
  clients: [
    naiveClient,
    { id: 'wait', title: text('with WAIT', '加 WAIT') },
    { ...referenceClient, pattern: 'store-issued-fence.ts' },
  ],
  starter: 'naive',
  scenes: [inStep, lostLock, acknowledged],
  search: lockSearch({
    key,
    services: ['primary'],
    survivesRestart: false,
    follower: 'replica',
    protects: protectedOrder,
  }),
});
