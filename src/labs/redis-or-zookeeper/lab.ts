import type { CheckResult } from '../../checkers/core/check-result.ts';
import { inSequence } from '../../checkers/core/combine-checks.ts';
import { statesOf } from '../../checkers/core/operations.ts';
import { checkExclusion } from '../../checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../checkers/locks/granted-and-released.ts';
import { checkCrashRecovery, findRecovery } from '../../checkers/locks/leases/crash-recovery.ts';
import { checkSessionExpiry } from '../../checkers/locks/sessions/released-on-expiry.ts';
import { checkFifoOrder } from '../../checkers/locks/waiting/fifo-order.ts';
import { checkPollingCost } from '../../checkers/locks/waiting/polling-cost.ts';
import { defineLab } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';

/** The key in Redis, and the path of the queue in ZooKeeper. */
const key = '/order-42';
/** Length of the lease where nobody dies, ms: longer than any wait, so that none ends by it. */
const longLease = 5000;
/** Where the holder dies, the lease, and after so much silence ZooKeeper ends a session, ms: a crash costs both the same. */
const ttl = 1500;
/** What a holder has to do, ms: with five of them, several times a poller's pause; and where nobody is to be bored. */
const task = { long: 250, short: 150 };
/** How much later than the lease or the session timeout the next may be in, ms: ZooKeeper's tick, a waiter's pause, a busy machine. */
const slack = 1000;
/** So often all of them compete for the lock: twice each, if it is fair. */
const contended = 10;
/** Who is lucky once is not twice. */
const rounds = 2;
/** A queue needs two commands in Redis and five requests in ZooKeeper for each time that the lock is got. */
const mostCommands = 6;

const lockScene = { watch: [key] } as const;

function ask(client: ClientHandle, lease = longLease): Operation {
  return client.invoke('acquire', key, lease);
}

/** Takes the lock, and does something under it: who gives it back at once may not be seen to have had it. */
async function hold(client: ClientHandle, lease?: number): Promise<void> {
  await ask(client, lease).ok();
  await client.invoke('work', key, task.short).ok();
}

async function use(client: ClientHandle, asking: Operation = ask(client), got?: () => void): Promise<void> {
  await asking.ok();
  got?.();
  await client.invoke('work', key, got ? task.long : task.short).ok();
  await client.invoke('release', key).ok();
}

const waiting: Scene = {
  ...lockScene,
  id: 'waiting',
  processes: clients('lock', 'A', 'B', 'C', 'D', 'E'),
  expect: { polling: 'violated', zookeeper: 'holds', waking: 'holds' },
  faults: false,
  async run(stage) {
    // What is made at the first use, a script's place in the cache or the queue's own node, is not counted.
    await use(stage.client('A'));
    let taken = 0;
    let last = '';
    let changed = Promise.withResolvers<void>();
    const got = (name: string): void => {
      taken++;
      last = name;
      changed.resolve();
      changed = Promise.withResolvers();
    };
    const runs = stage.clients.map(async (client) => {
      while (taken < contended) {
        await use(client, ask(client), () => got(client.name));
        // Who has had it comes again once another has it, so that each release is a handover.
        while (last === client.name && taken < contended) await changed.promise;
      }
    });
    await Promise.all(runs);
  },
  check: (events) =>
    checkLock(
      events,
      key,
      inSequence(checkExclusion, (seen) => checkPollingCost(seen, key, { most: mostCommands, contended })),
    ),
};

const inLine: Scene = {
  ...lockScene,
  id: 'in-line',
  processes: clients('lock', 'A', 'B', 'C', 'D'),
  expect: { polling: 'violated', zookeeper: 'holds', waking: 'holds' },
  faults: false,
  async run(stage) {
    const [a, b, c, d] = ['A', 'B', 'C', 'D'].map((name) => stage.client(name)) as [
      ClientHandle,
      ClientHandle,
      ClientHandle,
      ClientHandle,
    ];
    for (let round = 0; round < rounds; round++) {
      await hold(a);
      // Each has its answer before the next comes.
      const second = ask(b);
      await second.asked();
      const third = ask(c);
      await third.asked();
      await a.invoke('release', key).ok();
      // D is the last to come, and comes just when the lock is given back.
      await Promise.all([use(b, second), use(c, third), use(d)]);
    }
  },
  check: (events) => checkLock(events, key, inSequence(checkExclusion, checkFifoOrder)),
};

const crash: Scene = {
  ...lockScene,
  id: 'crash',
  processes: clients('lock', 'A', 'B', 'C'),
  expect: { polling: 'holds', zookeeper: 'holds', waking: 'holds' },
  async run(stage: Stage) {
    const [a, b, c] = ['A', 'B', 'C'].map((name) => stage.client(name)) as [ClientHandle, ClientHandle, ClientHandle];
    await hold(a, ttl);
    const second = ask(b, ttl);
    await second.asked();
    await a.invoke('release', key).ok();
    // B has been handed the lock, where the clients have a queue.
    await second.ok();
    const third = ask(c, ttl);
    await third.asked();
    await stage.fault('kill', 'B');
    await use(c, third);
  },
  check: (events) => checkLock(events, key, inSequence(checkExclusion, checkCrash)),
};

/** In Redis the lock of a dead holder goes with its lease, in ZooKeeper with its session. */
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
    { id: 'waking', title: text('Redis, waking', 'Redis 唤醒'), pattern: 'redis-queue-lock.ts' },
  ],
  scenes: [waiting, inLine, crash],
  // Our Redis writes down what it does before it answers, so a restart loses no lock.
  search: lockSearch({ key, services: ['redis'], survivesRestart: true, wakes: true }),
});
