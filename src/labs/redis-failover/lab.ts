import type { CheckResult } from '../../checkers/core/check-result.ts';
import { byLeader } from '../../checkers/core/leader-view.ts';
import { checkWrites } from '../../checkers/locks/fencing/stale-writes.ts';
import { checkLock } from '../../checkers/locks/granted-and-released.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { acquireAndWrite, clientPair } from '../../workloads/locks/frozen-holder-scenes.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';
import { order as key, orderServer, orderTables, protectedOrder } from '../../workloads/locks/protected-store.ts';
import { waitForEvent } from '../../workloads/services/wait-for-events.ts';

/** Length of the lease, ms: longer than a failover takes on a busy machine, so that no lease runs out here. */
const ttl = 6000;
/** What a holder has to do, ms. */
const task = 200;
const redisServers = ['primary', 'replica'] as const;

function checkStore(events: readonly HistoryEvent[]): CheckResult {
  return checkLock(byLeader(events, redisServers), key, (seen) => checkWrites(seen, key, protectedOrder));
}

const failoverScene = {
  watch: [key, orderTables, 'replication'],
  processes: clients('lock', 'A', 'B'),
  check: checkStore,
} as const;

/** Resolves when this server says that the lock is A's. */
function waitForGrant(stage: Stage, service: (typeof redisServers)[number]): Promise<void> {
  return waitForEvent(
    stage,
    (event) => event.type === 'state' && event.service === service && event.key === key && event.owner === 'A',
  );
}

/** @param goesOn who has something to do at the new primary: resolves when they are connected to it */
async function failOver(stage: Stage, goesOn: readonly ClientHandle[]): Promise<void> {
  const connected = Promise.all(goesOn.map((client) => client.connects('primary')));
  await stage.fault('kill', 'primary');
  await stage.fault('promote', 'replica');
  await connected;
}

/** Whether it was told that it has the lock; a client may refuse what no replica has. */
async function wins(client: ClientHandle): Promise<boolean> {
  return (await client.invoke('acquire', key, ttl).done).type === 'ok';
}

/** Writes, works and releases the lock. The release needs a connection to Redis, so it waits for `reconnected`. */
async function finish(client: ClientHandle, value: string, reconnected?: Promise<void>): Promise<void> {
  await client.invoke('write', key, value).ok();
  await client.invoke('work', key, task).ok();
  await reconnected;
  await client.invoke('release', key).ok();
}

/**
 * A has asked for the lock and freezes at its work; what is `lost` makes Redis forget it; B comes, and A goes on beside it.
 * Without the faults A gives the lock back before B gets it.
 */
async function loseLockWhileFrozen(stage: Stage, won: boolean, lost: () => Promise<void>): Promise<void> {
  const [a, b] = clientPair(stage);
  const work = a.invoke('work', key, task);
  await stage.fault('freeze', 'A');
  const reconnected = a.connects('primary');
  const ending = (async () => {
    await work.ok();
    if (won) await finish(a, 'packed by A', reconnected);
  })();
  // The scene may end, or fail, before it looks at this.
  ending.catch(() => {});
  await lost();
  await acquireAndWrite(b, { key, lease: ttl, task });
  await stage.heal('freeze', 'A');
  await ending;
  await b.invoke('release', key).ok();
}

const inStep: Scene = {
  ...failoverScene,
  id: 'in-step',
  expect: { naive: 'holds', wait: 'holds', reference: 'holds' },
  async run(stage) {
    const [a, b] = clientPair(stage);
    const known = Promise.all(redisServers.map((server) => waitForGrant(stage, server)));
    await a.invoke('acquire', key, ttl).ok();
    const next = b.invoke('acquire', key, ttl);
    await next.asked();
    await known;
    await failOver(stage, [a, b]);
    await finish(a, 'packed by A');
    await next.ok();
    await finish(b, 'shipped by B');
  },
};

const lostLock: Scene = {
  ...failoverScene,
  id: 'lost-lock',
  expect: { naive: 'violated', wait: 'holds', reference: 'holds' },
  async run(stage) {
    await stage.fault('cut', 'replica');
    const granted = waitForGrant(stage, 'primary');
    const won = await wins(stage.client('A'));
    if (won) await granted;
    await loseLockWhileFrozen(stage, won, () => failOver(stage, [stage.client('B')]));
  },
};

const acknowledged: Scene = {
  ...failoverScene,
  id: 'acknowledged',
  expect: { naive: 'violated', wait: 'violated', reference: 'holds' },
  async run(stage) {
    const known = Promise.all(redisServers.map((server) => waitForGrant(stage, server)));
    const won = await wins(stage.client('A'));
    if (won) await known;
    await loseLockWhileFrozen(stage, won, async () => {
      // The replica's machine is started again: it had the lock in memory, and cannot ask the primary for it.
      await stage.fault('cut', 'replica');
      await stage.fault('restart-empty', 'replica');
      await failOver(stage, [stage.client('B')]);
    });
  },
};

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
  scenes: [inStep, lostLock, acknowledged],
  search: lockSearch({
    key,
    services: ['primary'],
    survivesRestart: false,
    follower: 'replica',
    protects: protectedOrder,
  }),
});
