import { setTimeout as delay } from 'node:timers/promises';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import {
  clientsNamed,
  inBackground,
  lockCheck,
  noLease,
  sessionTimeout,
  workAndRelease,
} from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkOrphanNode } from '../../engine/checkers/locks/sessions/orphan-znode.ts';
import { checkFifoOrder } from '../../engine/checkers/locks/waiting/fifo-order.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';
import { challenges } from './challenges.ts';

const key = '/order-42';
/** Duration of the work done while holding the lock, in milliseconds. */
const task = 250;
/** Time allowed for a client with two nodes in the queue to delete the duplicate, in milliseconds. */
const cleanupTimeout = 800;

function acquire(client: ClientHandle): Operation {
  return client.invoke('acquire', key, noLease);
}

const queueScene = sceneFactory({ watch: [key], processes: clients('lock', 'A', 'B', 'C', 'D') });

const inLine = queueScene({
  id: 'in-line',
  async run(stage: Stage) {
    const asked: { readonly client: ClientHandle; readonly asking: Operation }[] = [];
    for (const client of stage.clients) {
      const asking = acquire(client);
      // Start the next client only after this client has joined the queue.
      await stage.queued(key, client.name);
      asked.push({ client, asking });
    }
    for (const { client, asking } of asked) {
      await asking.ok();
      await workAndRelease(client, key, task);
    }
  },
  check: lockCheck(key, checkExclusion, checkFifoOrder),
});

const middleWaiter = queueScene({
  id: 'middle-waiter',
  failing: ['naive'],
  async run(stage: Stage) {
    const [a, b, c, d] = clientsNamed(stage, 'A', 'B', 'C', 'D');
    await acquire(a).ok();
    const second = acquire(b);
    await stage.queued(key, 'B');
    acquire(c);
    const { key: middle } = await stage.queued(key, 'C');
    const last = acquire(d);
    await stage.queued(key, 'D');

    await stage.fault('kill', 'C');
    // Client D sends no requests while it waits. Its next request therefore shows that D has detected the deletion of
    // C's node.
    const reaction = last.asked();
    // Client C was killed without closing its session, so its node remains until the session expires.
    await stage.owned(middle, null);
    await reaction;

    await workAndRelease(a, key, task);
    await second.ok();
    await workAndRelease(b, key, task);
    await last.ok();
    await workAndRelease(d, key, task);
  },
  check: lockCheck(key, checkExclusion, checkFifoOrder),
});

const lostReply = queueScene({
  id: 'lost-reply',
  processes: clients('lock', 'A', 'B'),
  failing: ['naive'],
  async run(stage: Stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    const asking = acquire(a);
    // ZooKeeper creates the node, but the response is held back and then the connection is dropped.
    await stage.loseGrant(asking, 'zookeeper', key);
    const over = asking.done.then(() => true);
    const another = inBackground(() => stage.queued(key, 'A', 2).then(() => false));
    const next = acquire(b);
    await stage.queued(key, 'B');
    // Client A either finds its existing node or creates a duplicate. If A creates a duplicate, give it time to detect
    // the mistake.
    const found = (await Promise.race([over, another])) || (await Promise.race([over, delay(cleanupTimeout, false)]));
    if (found) {
      await asking.ok();
      await workAndRelease(a, key, task);
    } else {
      // Kill client A, because its orphaned node blocks the queue until its session ends.
      await stage.fault('kill', 'A');
    }
    await next.ok();
    await workAndRelease(b, key, task);
  },
  check: lockCheck(key, checkExclusion, checkOrphanNode),
});

export const zkSequentialLock: Lab = defineLab({
  id: 'zk-sequential-lock',
  track: 'locks',
  position: 60,
  services: [{ id: 'zookeeper', kind: 'zookeeper', sessionTimeout }],
  clients: [naiveClient, { ...referenceClient, pattern: 'zookeeper-lock.ts' }],
  starter: 'naive',
  scenes: [inLine, middleWaiter, lostReply],
  challenges: challenges(key),
  search: lockSearch({ key, services: ['zookeeper'], survivesRestart: false, sessionTimeout }),
});
