import { setTimeout as delay } from 'node:timers/promises';
import type { FaultKind } from '../../common/faults/faults.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { clientsNamed, inBackground, workAndRelease } from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import { checkDelayedRestart } from '../../engine/checkers/locks/quorum/delayed-restart.ts';
import { checkFailFast } from '../../engine/checkers/locks/quorum/fail-fast.ts';
import { checkQuorum } from '../../engine/checkers/locks/quorum/majority-granted.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';

const key = 'lock:order-42';
const masters = ['redis-1', 'redis-2', 'redis-3', 'redis-4', 'redis-5'] as const;
/** Lease duration in milliseconds. */
const ttl = 1500;
/** A long lease duration in milliseconds. It leaves enough time to restart three containers, even on a busy machine. */
const longTtl = 30_000;
/** A short lease duration in milliseconds. The lease expires during the 400 ms round trip to a slow master. */
const shortTtl = 180;
/** Duration of the work done while holding the lock, in milliseconds. */
const task = 400;
/**
 * Time within which a client must give up if a majority is unreachable, in milliseconds. A request to a master that is
 * down fails well within this time.
 */
const refusalLimit = 1000;
/** A client that has not acquired an available lock after this many milliseconds is declining to. */
const maxWait = 5000;
/** Number of commands to wait for: one lock request per master, plus the client's next command. */
const roundOfCommands = masters.length + 1;

const lockScene = sceneFactory({
  watch: [key],
  processes: clients('lock', 'A', 'B'),
  check: (events) => checkQuorum(events, key, masters),
});

/** Injects a fault into several targets in parallel. */
async function inject(stage: Stage, kind: FaultKind, targets: readonly string[]): Promise<void> {
  await Promise.all(targets.map((target) => stage.fault(kind, target)));
}

async function heal(stage: Stage, kind: FaultKind, targets: readonly string[]): Promise<void> {
  await Promise.all(targets.map((target) => stage.heal(kind, target)));
}

const minorityDown = lockScene({
  id: 'minority-down',
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    await inject(stage, 'kill', ['redis-4', 'redis-5']);
    await a.invoke('acquire', key, ttl).ok();
    const waiting = b.invoke('acquire', key, ttl);
    await waiting.asked();
    await workAndRelease(a, key, task);
    await waiting.ok();
    await workAndRelease(b, key, task);
  },
});

const noMajority = lockScene({
  id: 'no-majority',
  failing: ['naive'],
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    await inject(stage, 'kill', ['redis-1', 'redis-2', 'redis-3']);
    await a.invoke('acquire', key, ttl).done;
    await b.invoke('acquire', key, ttl).done;
    // Both clients move on to other work. Any votes left on the two surviving masters are orphaned.
    await Promise.all([a, b].map((client) => client.invoke('work', key, task).ok()));
  },
  check: (events) => checkQuorum(events, key, masters, (seen) => checkFailFast(seen, key, refusalLimit)),
});

const slowMasters = lockScene({
  id: 'slow-masters',
  processes: clients('lock', 'A'),
  failing: ['naive'],
  async run(stage) {
    const a = stage.client('A');
    const slow = ['A>redis-3', 'A>redis-4', 'A>redis-5'];
    await inject(stage, 'delay', slow);
    const acquiring = a.invoke('acquire', key, shortTtl);
    for (let i = 0; i < roundOfCommands; i++) await acquiring.asked();
    // If the client is still retrying, it has correctly discarded the late votes. Remove the delay to let it succeed.
    await heal(stage, 'delay', slow);
    if ((await acquiring.done).type !== 'ok') {
      // Let the delayed requests that are still in flight arrive before retrying.
      await a.invoke('work', key, task).ok();
      await a.invoke('acquire', key, ttl).ok();
    }
    await workAndRelease(a, key, task);
  },
});

/** Waits until a master has granted its vote, then drops the master's response. */
async function loseVote(stage: Stage, acquiring: Operation, master: string): Promise<void> {
  const link = `${acquiring.process}>${master}`;
  await Promise.race([stage.owned(key, acquiring.process, master), acquiring.done]);
  await stage.fault('sever', link);
  await stage.heal('hold', link);
}

const votesLeft = lockScene({
  id: 'votes-left',
  failing: ['naive'],
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    const silentMasters = ['redis-4', 'redis-5'];
    await inject(
      stage,
      'hold',
      silentMasters.map((master) => `A>${master}`),
    );
    const acquiring = a.invoke('acquire', key, ttl);
    await Promise.all(silentMasters.map((master) => loseVote(stage, acquiring, master)));
    await acquiring.ok();
    await workAndRelease(a, key, task);
    // Wait for redis-3 to delete the lock before killing the server. A slow master may still be processing the release
    // after client A's call has returned.
    await stage.owned(key, null, 'redis-3');
    // Once redis-3 is down, client B cannot reach a majority without one of the masters whose responses were dropped.
    await stage.fault('kill', 'redis-3');
    await b.invoke('acquire', key, ttl).ok();
    await workAndRelease(b, key, task);
  },
});

/** Returns whether the client acquires the lock. It may decline the votes of masters that started less than a lease ago. */
async function enters(acquiring: Operation): Promise<boolean> {
  const end = await Promise.race([acquiring.done, delay(maxWait, undefined, { ref: false })]);
  // An exception is the client's error, not a refusal.
  if (end?.type === 'info') await acquiring.ok();
  return end?.type === 'ok';
}

/**
 * Kills two masters so that client A acquires the lock with exactly three votes. The caller must restart both masters.
 * @param mayDecline Whether the scene can end without A's acquisition.
 * @returns Whether A holds the lock.
 */
async function bareMajority(stage: Stage, length: number, mayDecline = false): Promise<boolean> {
  await inject(stage, 'kill', ['redis-4', 'redis-5']);
  const acquiring = stage.client('A').invoke('acquire', key, length);
  if (mayDecline && !(await enters(acquiring))) return false;
  await acquiring.ok();
  // Wait until all three votes are recorded in the history, because a killed master cannot be sampled.
  await Promise.all(['redis-1', 'redis-2', 'redis-3'].map((master) => stage.owned(key, 'A', master)));
  return true;
}

/**
 * Calls `run` to restart the given masters, and waits for client B to reconnect to them. Client B needs these masters
 * to reach a majority.
 */
async function reachable(stage: Stage, ids: readonly string[], run: () => Promise<void>): Promise<void> {
  const connected = inBackground(() => Promise.all(ids.map((id) => stage.client('B').connects(id))));
  await run();
  await connected;
}

const restartedEmpty = lockScene({
  id: 'restarted-empty',
  // Redlock cannot pass this scene. A restarted master must not vote until the longest lease has expired.
  beyond: true,
  failing: ['naive', 'reference'],
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    if (!(await bareMajority(stage, longTtl, true))) return stage.planned.missResponse('A', 'redis-3');
    await reachable(stage, ['redis-3', 'redis-4', 'redis-5'], async () => {
      await heal(stage, 'kill', ['redis-4', 'redis-5']);
      await stage.fault('restart-empty', 'redis-3');
    });
    const holders = (await enters(b.invoke('acquire', key, longTtl))) ? [a, b] : [a];
    await Promise.all(holders.map((client) => client.invoke('work', key, task).ok()));
    for (const client of holders) await client.invoke('release', key).ok();
  },
});

const delayedRestart = lockScene({
  id: 'delayed-restart',
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    await bareMajority(stage, ttl);
    const expired = inBackground(() =>
      Promise.all(['redis-1', 'redis-2'].map((master) => stage.owned(key, null, master))),
    );
    await stage.fault('kill', 'redis-3');
    await reachable(stage, ['redis-4', 'redis-5'], () => heal(stage, 'kill', ['redis-4', 'redis-5']));
    const waiting = b.invoke('acquire', key, ttl);
    await expired;
    await stage.fault('restart-empty', 'redis-3');
    await waiting.ok();
    await workAndRelease(b, key, task);
    await a.invoke('release', key).ok();
  },
  check: (events) => checkQuorum(events, key, masters, checkDelayedRestart),
});

export const redlock: Lab = defineLab({
  id: 'redlock',
  track: 'locks',
  position: 40,
  services: masters.map((id) => ({ id, kind: 'redis' })),
  clients: [naiveClient, { ...referenceClient, pattern: 'redlock.ts' }],
  starter: 'naive',
  scenes: [minorityDown, noMajority, slowMasters, votesLeft, restartedEmpty, delayedRestart],
  // When the fault search restarts a master, the master keeps all acknowledged writes. Data loss is not a client bug,
  // so a separate scene covers it.
  search: lockSearch({ key, services: masters, survivesRestart: true }),
});
