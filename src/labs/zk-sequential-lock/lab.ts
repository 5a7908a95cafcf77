import { setTimeout as delay } from 'node:timers/promises';
import { inSequence } from '../../checkers/core/combine-checks.ts';
import { checkExclusion } from '../../checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../checkers/locks/granted-and-released.ts';
import { checkOrphanNode } from '../../checkers/locks/sessions/orphan-znode.ts';
import { checkFifoOrder } from '../../checkers/locks/waiting/fifo-order.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';

const key = '/order-42';
/** After so much silence ZooKeeper ends a session, ms: three of its ticks. */
const sessionTimeout = 1500;
/** What a holder has to do, ms. */
const task = 250;
/** A client that finds two nodes of its own in the queue has so long to remove one, ms. */
const toTidyUp = 800;
/** A lock of ZooKeeper has no lease. */
const noLease = 0;

function ask(client: ClientHandle): Operation {
  return client.invoke('acquire', key, noLease);
}

async function use(client: ClientHandle): Promise<void> {
  await client.invoke('work', key, task).ok();
  await client.invoke('release', key).ok();
}

const queueScene = { watch: [key] } as const;

const inLine: Scene = {
  ...queueScene,
  id: 'in-line',
  processes: clients('lock', 'A', 'B', 'C', 'D'),
  expect: { naive: 'holds', reference: 'holds' },
  async run(stage: Stage) {
    const asked: { readonly client: ClientHandle; readonly asking: Operation }[] = [];
    for (const client of stage.clients) {
      const asking = ask(client);
      // The next one comes when this one stands in the queue.
      await stage.queued(key, client.name);
      asked.push({ client, asking });
    }
    for (const { client, asking } of asked) {
      await asking.ok();
      await use(client);
    }
  },
  check: (events) => checkLock(events, key, inSequence(checkExclusion, checkFifoOrder)),
};

const middleWaiter: Scene = {
  ...queueScene,
  id: 'middle-waiter',
  processes: clients('lock', 'A', 'B', 'C', 'D'),
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage: Stage) {
    const [a, b, c, d] = ['A', 'B', 'C', 'D'].map((name) => stage.client(name)) as [
      ClientHandle,
      ClientHandle,
      ClientHandle,
      ClientHandle,
    ];
    await ask(a).ok();
    const second = ask(b);
    await stage.queued(key, 'B');
    ask(c);
    const { key: middle } = await stage.queued(key, 'C');
    const last = ask(d);
    await stage.queued(key, 'D');

    await stage.fault('kill', 'C');
    // D sends nothing while it waits: its next request is what it makes of C's end.
    const reaction = last.asked();
    // C cannot say that it is gone. ZooKeeper finds out when it has not heard of C for too long.
    await stage.owned(middle, null);
    await reaction;

    await use(a);
    await second.ok();
    await use(b);
    await last.ok();
    await use(d);
  },
  check: (events) => checkLock(events, key, inSequence(checkExclusion, checkFifoOrder)),
};

const lostReply: Scene = {
  ...queueScene,
  id: 'lost-reply',
  processes: clients('lock', 'A', 'B'),
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage: Stage) {
    const [a, b] = ['A', 'B'].map((name) => stage.client(name)) as [ClientHandle, ClientHandle];
    const asking = ask(a);
    // ZooKeeper has made the node and says so; the answer stays on the way, and then the connection breaks.
    await stage.loseGrant(asking, 'zookeeper', key);
    const over = asking.done.then(() => true);
    const another = stage.queued(key, 'A', 2).then(() => false);
    another.catch(() => {});
    const next = ask(b);
    await stage.queued(key, 'B');
    // A has found its node, or has made another one, and may notice yet that it has two.
    const found = (await Promise.race([over, another])) || (await Promise.race([over, delay(toTidyUp, false)]));
    if (found) {
      await asking.ok();
      await use(a);
    } else {
      // Nobody can get past the node that is nobody's, until the session goes that it was made in.
      await stage.fault('kill', 'A');
    }
    await next.ok();
    await use(b);
  },
  check: (events) => checkLock(events, key, inSequence(checkExclusion, checkOrphanNode)),
};

export const zkSequentialLock: Lab = defineLab({
  id: 'zk-sequential-lock',
  track: 'locks',
  position: 60,
  services: [{ id: 'zookeeper', kind: 'zookeeper', sessionTimeout }],
  clients: [naiveClient, { ...referenceClient, pattern: 'zookeeper-lock.ts' }],
  scenes: [inLine, middleWaiter, lostReply],
  search: lockSearch({ key, services: ['zookeeper'], survivesRestart: false, sessionTimeout }),
});
