import { inSequence } from '../../checkers/core/combine-checks.ts';
import { checkExclusion } from '../../checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../checkers/locks/granted-and-released.ts';
import { checkSessionExpiry } from '../../checkers/locks/sessions/released-on-expiry.ts';
import { checkThunderingHerd } from '../../checkers/locks/waiting/thundering-herd.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import { isCompletion, type Operation, type Stage } from '../../engine/stage/stage.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';

const key = '/order-42';
/** After so much silence ZooKeeper ends a session, ms: three of its ticks. */
const sessionTimeout = 1500;
/** How much later the next may be in, ms: a tick, to which ZooKeeper rounds, and the waiter's own way. */
const slack = 1000;
/** What each of many holders has to do, ms: short, and long enough for ZooKeeper to be heard of each. */
const task = 80;
/** A lock of ZooKeeper has no lease. */
const noLease = 0;
/** Who asks again and again instead of watching waits as well, once it has done so this often. */
const polls = 6;

/** A, and twenty who wait for it. */
const crowd = [...'ABCDEFGHIJKLMNOPQRSTU'];

/** Resolves when each of these acquires has set a watch, or has asked so often that it will not. */
function waiting(stage: Stage, begin: () => readonly Operation[]): Promise<readonly Operation[]> {
  const { promise: settled, resolve } = Promise.withResolvers<void>();
  const commands = new Map<number, { readonly parent: number | undefined; readonly watches: boolean }>();
  const answers = new Map<number, number>();
  const ready = new Set<number>();
  let all: readonly Operation[] | undefined;
  const unlisten = stage.listen((event) => {
    if (event.type === 'invoke') {
      const watches = Array.isArray(event.value) && event.value.includes('watch');
      commands.set(event.op, { parent: event.parent, watches });
    } else if (isCompletion(event)) {
      const { parent, watches } = commands.get(event.op) ?? {};
      if (parent === undefined) return;
      answers.set(parent, (answers.get(parent) ?? 0) + 1);
      if (watches || answers.get(parent) === polls) ready.add(parent);
    }
    if (all?.every(({ op }) => ready.has(op))) resolve();
  });
  all = begin();
  // Whoever fails to wait is over, and says so in its outcome.
  return Promise.race([settled, Promise.all(all.map(({ done }) => done))]).then(() => {
    unlisten();
    return all;
  });
}

const herd: Scene = {
  id: 'herd',
  watch: [key],
  processes: clients('lock', ...crowd),
  sharing: [...Map.groupBy(crowd, (_, i) => Math.floor(i / 6)).values()],
  faults: false,
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage) {
    const [a, ...others] = stage.clients;
    if (!a) return;
    await a.invoke('acquire', key, noLease).ok();
    // It holds the lock for a few round trips only, and is to be in the picture.
    await stage.refreshState();
    const asking = await waiting(stage, () => others.map((client) => client.invoke('acquire', key, noLease)));
    await a.invoke('release', key).ok();
    // Each uses the lock once, in whatever order they get it.
    await Promise.all(
      others.map(async (client, i) => {
        await asking[i]?.ok();
        await client.invoke('work', key, task).ok();
        await client.invoke('release', key).ok();
      }),
    );
  },
  check: (events) =>
    checkLock(
      events,
      key,
      inSequence(checkExclusion, (seen) => checkThunderingHerd(seen, key, { mostWoken: 2 })),
    ),
};

const crash: Scene = {
  id: 'crash',
  watch: [key],
  processes: clients('lock', 'A', 'B'),
  expect: { naive: 'holds', reference: 'holds' },
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    await a.invoke('acquire', key, noLease).ok();
    const [next] = await waiting(stage, () => [b.invoke('acquire', key, noLease)]);
    await stage.fault('kill', 'A');
    await next?.ok();
    await b.invoke('work', key, task).ok();
    await b.invoke('release', key).ok();
  },
  check: (events) =>
    checkLock(
      events,
      key,
      inSequence(checkExclusion, (seen) =>
        checkSessionExpiry(seen, key, { dead: 'A', timeout: sessionTimeout, slack }),
      ),
    ),
};

export const zkLock: Lab = defineLab({
  id: 'zk-lock',
  track: 'locks',
  position: 50,
  services: [{ id: 'zookeeper', kind: 'zookeeper', sessionTimeout }],
  clients: [naiveClient, { ...referenceClient, pattern: 'zookeeper-lock.ts' }],
  scenes: [herd, crash],
  search: lockSearch({ key, services: ['zookeeper'], survivesRestart: false, sessionTimeout }),
});
