import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import {
  clientsNamed,
  lockCheck,
  noLease,
  sessionTimeout,
  workAndRelease,
} from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkSessionExpiry } from '../../engine/checkers/locks/sessions/released-on-expiry.ts';
import { checkThunderingHerd } from '../../engine/checkers/locks/waiting/thundering-herd.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import { isCompletion, type Operation, type Stage } from '../../engine/stage/stage.ts';

const key = '/order-42';
/**
 * Time allowed for the next client to acquire the lock after the session timeout, in milliseconds. The margin is needed
 * because ZooKeeper rounds the expiration time up to the next tick, and the waiter's requests also take time.
 */
const slack = 1000;
/** Time that each client holds the lock, in milliseconds. With a shorter time, state sampling could miss a holder. */
const task = 80;
/** A client that polls instead of setting a watch is considered to be waiting after this many requests. */
const polls = 6;

/** The first holder, A, and twenty waiters. */
const crowd = [...'ABCDEFGHIJKLMNOPQRSTU'];

/**
 * Starts the `acquire` calls and resolves once every client is waiting for the lock. A client is considered to be
 * waiting once it has set a watch or completed `polls` requests.
 */
function waiting(stage: Stage, begin: () => readonly Operation[]): Promise<readonly Operation[]> {
  const { promise: settled, resolve } = Promise.withResolvers<void>();
  const commands = new Map<number, { readonly parent: number | undefined; readonly watches: boolean }>();
  const responseCounts = new Map<number, number>();
  const ready = new Set<number>();
  let all: readonly Operation[] | undefined;
  const unlisten = stage.listen((event) => {
    if (event.type === 'invoke') {
      const watches = Array.isArray(event.value) && event.value.includes('watch');
      commands.set(event.op, { parent: event.parent, watches });
    } else if (isCompletion(event)) {
      const { parent, watches } = commands.get(event.op) ?? {};
      if (parent === undefined) return;
      responseCounts.set(parent, (responseCounts.get(parent) ?? 0) + 1);
      if (watches || responseCounts.get(parent) === polls) ready.add(parent);
    }
    if (all?.every(({ op }) => ready.has(op))) resolve();
  });
  all = begin();
  // Also stop waiting if all the operations complete. Any errors are reported through the operations' results.
  return Promise.race([settled, Promise.all(all.map(({ done }) => done))]).then(() => {
    unlisten();
    return all;
  });
}

const lockScene = sceneFactory({ watch: [key] });

const herd = lockScene({
  id: 'herd',
  processes: clients('lock', ...crowd),
  sharing: [...Map.groupBy(crowd, (_, i) => Math.floor(i / 6)).values()],
  faults: false,
  failing: ['naive'],
  async run(stage) {
    const [a, ...others] = stage.clients;
    if (!a) return;
    await a.invoke('acquire', key, noLease).ok();
    // Client A holds the lock for only a few round trips. Sample the server state now, so that the timeline shows A as
    // the holder.
    await stage.refreshState();
    const acquiring = await waiting(stage, () => others.map((client) => client.invoke('acquire', key, noLease)));
    await a.invoke('release', key).ok();
    // Each waiter acquires and releases the lock once. The waiters may acquire it in any order.
    await Promise.all(
      others.map(async (client, i) => {
        await acquiring[i]?.ok();
        await workAndRelease(client, key, task);
      }),
    );
  },
  check: lockCheck(key, checkExclusion, (seen) => checkThunderingHerd(seen, key, { mostWoken: 2 })),
});

const crash = lockScene({
  id: 'crash',
  processes: clients('lock', 'A', 'B'),
  async run(stage) {
    const [a, b] = clientsNamed(stage, 'A', 'B');
    await a.invoke('acquire', key, noLease).ok();
    const [next] = await waiting(stage, () => [b.invoke('acquire', key, noLease)]);
    await stage.fault('kill', 'A');
    await next?.ok();
    await workAndRelease(b, key, task);
  },
  check: lockCheck(key, checkExclusion, (seen) =>
    checkSessionExpiry(seen, key, { dead: 'A', timeout: sessionTimeout, slack }),
  ),
});

export const zkLock: Lab = defineLab({
  id: 'zk-lock',
  track: 'locks',
  position: 50,
  services: [{ id: 'zookeeper', kind: 'zookeeper', sessionTimeout }],
  clients: [naiveClient, { ...referenceClient, pattern: 'zookeeper-lock.ts' }],
  starter: 'naive',
  scenes: [herd, crash],
  search: lockSearch({ key, services: ['zookeeper'], survivesRestart: false, sessionTimeout }),
});
