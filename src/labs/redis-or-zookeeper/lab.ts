import type { HistoryEvent } from '../../common/protocol/history.ts';
import { statesOf } from '../../common/run-model/operations.ts';
import { text } from '../../common/text/text.ts';
import { defineLab, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { clientsNamed, lockCheck, workAndRelease } from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkCrashRecovery, findRecovery } from '../../engine/checkers/locks/leases/crash-recovery.ts';
import { checkSessionExpiry } from '../../engine/checkers/locks/sessions/released-on-expiry.ts';
import { checkFifoOrder } from '../../engine/checkers/locks/waiting/fifo-order.ts';
import { checkPollingCost } from '../../engine/checkers/locks/waiting/polling-cost.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';

/** The key in Redis, and the path of the queue in ZooKeeper. */
const key = '/order-42';
/**
 * Lease duration in milliseconds for scenes without a crash. The lease is long enough never to expire in those scenes.
 */
const longLease = 5000;
/**
 * Lease duration in the crash scene and ZooKeeper session timeout, in milliseconds. Using the same value makes the
 * recovery times comparable.
 */
const ttl = 1500;
/**
 * Work durations in milliseconds. The `long` duration forces each of five competing clients to wait for several polling
 * intervals. The other scenes use `short` so that they finish quickly.
 */
const task = { long: 250, short: 150 };
/**
 * Time allowed for the next client to acquire the lock after the lease or session expires, in milliseconds. It allows
 * for one ZooKeeper tick, one polling interval and delays on a busy machine.
 */
const slack = 1000;
/** Number of contended acquisitions: two per client if the lock is fair. */
const contended = 10;
/** Number of rounds in the fairness scene. An unfair lock is unlikely to pass twice by chance. */
const rounds = 2;
/**
 * Maximum number of commands per lock acquisition. A queue-based lock needs two commands on Redis, or five requests on
 * ZooKeeper.
 */
const maxCommands = 6;

const lockScene = sceneFactory({ watch: [key] });

function acquire(client: ClientHandle, lease = longLease): Operation {
  return client.invoke('acquire', key, lease);
}

/** Acquires the lock and works briefly. If the lock were released immediately, state sampling could miss it. */
async function hold(client: ClientHandle, lease?: number): Promise<void> {
  await acquire(client, lease).ok();
  await client.invoke('work', key, task.short).ok();
}

async function use(
  client: ClientHandle,
  acquiring: Operation = acquire(client),
  onAcquired?: () => void,
): Promise<void> {
  await acquiring.ok();
  onAcquired?.();
  await workAndRelease(client, key, onAcquired ? task.long : task.short);
}

const inLine = lockScene({
  id: 'in-line',
  processes: clients('lock', 'A', 'B', 'C', 'D'),
  failing: ['polling'],
  faults: false,
  async run(stage) {
    const [a, b, c, d] = clientsNamed(stage, 'A', 'B', 'C', 'D');
    for (let round = 0; round < rounds; round++) {
      await hold(a);
      // Start each client only after the previous client has received a response. This makes the arrival order
      // deterministic.
      const second = acquire(b);
      await second.asked();
      const third = acquire(c);
      await third.asked();
      await a.invoke('release', key).ok();
      // Client D requests the lock last, immediately after client A releases it.
      await Promise.all([use(b, second), use(c, third), use(d)]);
    }
  },
  check: lockCheck(key, checkExclusion, checkFifoOrder),
});

const waiting = lockScene({
  id: 'waiting',
  processes: clients('lock', 'A', 'B', 'C', 'D', 'E'),
  failing: ['polling'],
  faults: false,
  async run(stage) {
    // Warm up, so that one-time costs (caching a script, creating the queue's parent node) are not counted.
    await use(stage.client('A'));
    let taken = 0;
    let last = '';
    let changed = Promise.withResolvers<void>();
    const onAcquired = (name: string): void => {
      taken++;
      last = name;
      changed.resolve();
      changed = Promise.withResolvers();
    };
    const runs = stage.clients.map(async (client) => {
      while (taken < contended) {
        await use(client, acquire(client), () => onAcquired(client.name));
        // Wait for another client to acquire the lock before requesting it again, so every release is a handoff.
        while (last === client.name && taken < contended) await changed.promise;
      }
    });
    await Promise.all(runs);
  },
  check: lockCheck(key, checkExclusion, (seen) => checkPollingCost(seen, key, { most: maxCommands, contended })),
});

const crash = lockScene({
  id: 'crash',
  processes: clients('lock', 'A', 'B', 'C'),
  async run(stage: Stage) {
    const [a, b, c] = clientsNamed(stage, 'A', 'B', 'C');
    await hold(a, ttl);
    const second = acquire(b, ttl);
    await second.asked();
    await a.invoke('release', key).ok();
    // With a queue-based lock, A's release hands the lock directly to B.
    await second.ok();
    const third = acquire(c, ttl);
    await third.asked();
    await stage.fault('kill', 'B');
    await use(c, third);
  },
  check: lockCheck(key, checkExclusion, checkCrash),
});

/** Checks that a crashed client's lock is released when the client's Redis lease or ZooKeeper session expires. */
function checkCrash(events: readonly HistoryEvent[]): CheckResult {
  const inZooKeeper = statesOf(events, key).some(({ service }) => service === 'zookeeper');
  const result = inZooKeeper
    ? checkSessionExpiry(events, key, { dead: 'B', timeout: ttl, slack })
    : checkCrashRecovery(events, key, { dead: 'B', slack });
  const waited = findRecovery(events, key, 'B')?.next?.waited;
  return waited === undefined ? result : { ...result, figures: { recovery: waited } };
}

export const redisOrZookeeper: Lab = defineLab({
  id: 'redis-or-zookeeper',
  track: 'locks',
  position: 80,
  services: [
    { id: 'redis', kind: 'redis' },
    { id: 'zookeeper', kind: 'zookeeper', sessionTimeout: ttl },
  ],
  clients: [
    { id: 'polling', title: text('Redis, polling', 'Redis 轮询') },
    { id: 'zookeeper', title: text('ZooKeeper queue', 'ZooKeeper 队列'), pattern: 'zookeeper-lock.ts' },
    { id: 'waking', title: text('Redis, pub/sub', 'Redis 唤醒'), pattern: 'redis-queue-lock.ts' },
  ],
  starter: 'polling',
  scenes: [inLine, waiting, crash],
  // The lab's Redis persists each write before responding, so locks survive a restart.
  search: lockSearch({ key, services: ['redis'], survivesRestart: true, wakes: true }),
});
