import { checkDelayedRestart } from '../../checkers/locks/quorum/delayed-restart.ts';
import { checkFailFast } from '../../checkers/locks/quorum/fail-fast.ts';
import { checkQuorum } from '../../checkers/locks/quorum/majority-granted.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';
import type { FaultKind } from '../../protocol/faults.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';

const key = 'lock:order-42';
const masters = ['redis-1', 'redis-2', 'redis-3', 'redis-4', 'redis-5'] as const;
/** Length of the lease, ms. */
const ttl = 1500;
/** A lease that outlasts the restart of three containers, on a busy machine too, ms. */
const longTtl = 30_000;
/** A lease that is over before a slow master has answered: its way there and back takes 400 ms. */
const shortTtl = 180;
/** What a holder has to do, ms. */
const task = 400;
/** A client that cannot have a majority knows so within, ms: no master needs so long to say no. */
const refusalLimit = 1000;
/** So many commands are sent by who asks the masters one by one, and one more. */
const roundOfCommands = masters.length + 1;

const lockScene = {
  watch: [key],
  processes: clients('lock', 'A', 'B'),
  check: (events) => checkQuorum(events, key, masters),
} satisfies Partial<Scene>;

async function workAndRelease(client: ClientHandle): Promise<void> {
  await client.invoke('work', key, task).ok();
  await client.invoke('release', key).ok();
}

/** Places a fault on several targets, side by side. */
async function inject(stage: Stage, kind: FaultKind, targets: readonly string[]): Promise<void> {
  await Promise.all(targets.map((target) => stage.fault(kind, target)));
}

async function heal(stage: Stage, kind: FaultKind, targets: readonly string[]): Promise<void> {
  await Promise.all(targets.map((target) => stage.heal(kind, target)));
}

const minorityDown: Scene = {
  ...lockScene,
  id: 'minority-down',
  expect: { naive: 'holds', reference: 'holds' },
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    await inject(stage, 'kill', ['redis-4', 'redis-5']);
    await a.invoke('acquire', key, ttl).ok();
    const waiting = b.invoke('acquire', key, ttl);
    await waiting.asked();
    await workAndRelease(a);
    await waiting.ok();
    await workAndRelease(b);
  },
};

const noMajority: Scene = {
  ...lockScene,
  id: 'no-majority',
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    await inject(stage, 'kill', ['redis-1', 'redis-2', 'redis-3']);
    await a.invoke('acquire', key, ttl).done;
    await b.invoke('acquire', key, ttl).done;
    // They do something else. What the two masters that are left keep meanwhile, they keep for nobody.
    await Promise.all([a, b].map((client) => client.invoke('work', key, task).ok()));
  },
  check: (events) => checkQuorum(events, key, masters, (seen) => checkFailFast(seen, key, refusalLimit)),
};

const slowMasters: Scene = {
  ...lockScene,
  id: 'slow-masters',
  processes: clients('lock', 'A'),
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage) {
    const a = stage.client('A');
    const slow = ['A>redis-3', 'A>redis-4', 'A>redis-5'];
    await inject(stage, 'delay', slow);
    const asking = a.invoke('acquire', key, shortTtl);
    for (let i = 0; i < roundOfCommands; i++) await asking.asked();
    // Who is still asking by now is right not to take what it gets; it may go on until the masters are quick again.
    await heal(stage, 'delay', slow);
    if ((await asking.done).type !== 'ok') {
      // What is on its way still comes late.
      await a.invoke('work', key, task).ok();
      await a.invoke('acquire', key, ttl).ok();
    }
    await workAndRelease(a);
  },
};

/** A master's answer to `asking` is lost, once it has voted. */
async function loseVote(stage: Stage, asking: Operation, master: string): Promise<void> {
  const link = `${asking.process}>${master}`;
  await Promise.race([stage.owned(key, asking.process, master), asking.done]);
  await stage.fault('sever', link);
  await stage.heal('hold', link);
}

const votesLeft: Scene = {
  ...lockScene,
  id: 'votes-left',
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    const deaf = ['redis-4', 'redis-5'];
    await inject(
      stage,
      'hold',
      deaf.map((master) => `A>${master}`),
    );
    const asking = a.invoke('acquire', key, ttl);
    await Promise.all(deaf.map((master) => loseVote(stage, asking, master)));
    await asking.ok();
    await workAndRelease(a);
    // A slow master hears of the release after A's time for it is over. What it heard is not to be undone by its end.
    await stage.owned(key, null, 'redis-3');
    // With one master more down, B needs one of those that A did not hear.
    await stage.fault('kill', 'redis-3');
    await b.invoke('acquire', key, ttl).ok();
    await workAndRelease(b);
  },
};

/** A gets the lock from three masters of five: the other two are down, and are back in a moment. */
async function bareMajority(stage: Stage, length: number): Promise<void> {
  await inject(stage, 'kill', ['redis-4', 'redis-5']);
  await stage.client('A').invoke('acquire', key, length).ok();
  // Each has said so itself: who is killed next could not say it any more.
  await Promise.all(['redis-1', 'redis-2', 'redis-3'].map((master) => stage.owned(key, 'A', master)));
}

/** Has masters run again; resolves when B, who needs them for a majority, is connected to them. */
async function reachable(stage: Stage, ids: readonly string[], run: () => Promise<void>): Promise<void> {
  const connected = Promise.all(ids.map((id) => stage.client('B').connects(id)));
  await run();
  await connected;
}

const restartedEmpty: Scene = {
  ...lockScene,
  id: 'restarted-empty',
  // The cure is in how masters are run.
  beyond: true,
  expect: { naive: 'violated', reference: 'violated' },
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    await bareMajority(stage, longTtl);
    await reachable(stage, ['redis-3', 'redis-4', 'redis-5'], async () => {
      await heal(stage, 'kill', ['redis-4', 'redis-5']);
      await stage.fault('restart-empty', 'redis-3');
    });
    await b.invoke('acquire', key, longTtl).ok();
    await Promise.all([a, b].map((client) => client.invoke('work', key, task).ok()));
    await a.invoke('release', key).ok();
    await b.invoke('release', key).ok();
  },
};

const delayedRestart: Scene = {
  ...lockScene,
  id: 'delayed-restart',
  expect: { naive: 'holds', reference: 'holds' },
  async run(stage) {
    const [a, b] = [stage.client('A'), stage.client('B')];
    await bareMajority(stage, ttl);
    const over = Promise.all(['redis-1', 'redis-2'].map((master) => stage.owned(key, null, master)));
    // The scene may fail before it looks at this.
    over.catch(() => {});
    await stage.fault('kill', 'redis-3');
    await reachable(stage, ['redis-4', 'redis-5'], () => heal(stage, 'kill', ['redis-4', 'redis-5']));
    const waiting = b.invoke('acquire', key, ttl);
    await over;
    await stage.fault('restart-empty', 'redis-3');
    await waiting.ok();
    await workAndRelease(b);
    await a.invoke('release', key).ok();
  },
  check: (events) => checkQuorum(events, key, masters, checkDelayedRestart),
};

export const redlock: Lab = defineLab({
  id: 'redlock',
  track: 'locks',
  position: 40,
  services: masters.map((id) => ({ id, kind: 'redis' })),
  clients: [naiveClient, { ...referenceClient, pattern: 'redlock.ts' }],
  scenes: [minorityDown, noMajority, slowMasters, votesLeft, restartedEmpty, delayedRestart],
  // A restart keeps what was answered for; one that does not is a scene of its own, and no client's fault.
  search: lockSearch({ key, services: masters, survivesRestart: true }),
});
