import { checkExclusion } from '../../checkers/locks/exclusion/mutual-exclusion.ts';
import { checkLock } from '../../checkers/locks/granted-and-released.ts';
import { checkCrashRecovery } from '../../checkers/locks/leases/crash-recovery.ts';
import { checkSelfWait } from '../../checkers/locks/waiting/waiting-for-own-lock.ts';
import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../course/lab.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';
import { lockSearch } from '../../workloads/locks/lock-search.ts';

const key = 'lock:order-42';
/** Length of the lease, ms: long enough to be watched, short enough not to bore. */
const ttl = 1500;
/** What a holder has to do when nothing goes wrong, ms. */
const task = 400;
/** The longest pause between two tries of a waiter of ours, ms; more than the clients' own, for a busy machine. */
const slack = 500;

/** How long a rival of a client at a breakpoint works, ms: most of its lease, so that the lock is hardly ever free. */
const longTask = 1200;
/** So often a rival uses the lock while somebody steps through another client; then it rests. */
const mostRounds = 500;

/** A client's use of the lock, which it may have asked for already. */
interface Use {
  readonly client: ClientHandle;
  readonly asking?: Operation;
  readonly length?: number;
  readonly got?: () => void;
}

async function use({ client, asking = client.invoke('acquire', key, ttl), length = task, got }: Use): Promise<void> {
  await asking.ok();
  got?.();
  await client.invoke('work', key, length).ok();
  await client.invoke('release', key).ok();
}

/**
 * Plays what each client has to do. While somebody steps through one of them, the others go on using the lock in turn, and
 * once more after that: who has had it asks again once another has it, so that there is always one who waits.
 */
async function together(
  { debugged }: Stage,
  parts: readonly { readonly client: ClientHandle; run(got: () => void): Promise<void> }[],
): Promise<void> {
  let over = debugged === undefined;
  let turn = 0;
  let taken = Promise.withResolvers<void>();
  const wake = (): void => {
    taken.resolve();
    taken = Promise.withResolvers<void>();
  };
  const end = (): void => {
    over = true;
    wake();
  };
  const runs = parts.map(async ({ client, run }) => {
    let own = 0;
    const got = (): void => {
      own = ++turn;
      wake();
    };
    await run(got);
    if (client.name === debugged) return end();
    // Once more after that: whoever loses its lock to what the other then does needs a rival who comes for it.
    for (let round = 0, last = over; round < mostRounds && !last; round++) {
      while (turn === own && !over) await taken.promise;
      last = over;
      await use({ client, length: longTask, got });
    }
  });
  await Promise.all(runs).finally(end);
}

const lockScene = { watch: [key] } as const;

const oneAtATime: Scene = {
  ...lockScene,
  id: 'one-at-a-time',
  processes: clients('lock', 'A', 'B', 'C'),
  expect: { naive: 'holds', reference: 'holds' },
  async run(stage: Stage) {
    await together(
      stage,
      stage.clients.map((client) => ({ client, run: (got) => use({ client, got }) })),
    );
  },
  check: (events) => checkLock(events, key, checkExclusion),
};

const wrongRelease: Scene = {
  ...lockScene,
  id: 'wrong-release',
  processes: clients('lock', 'A', 'B', 'C'),
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage: Stage) {
    const [a, b, c] = ['A', 'B', 'C'].map((name) => stage.client(name)) as [ClientHandle, ClientHandle, ClientHandle];
    await a.invoke('acquire', key, ttl).ok();
    const work = a.invoke('work', key, task / 2);
    await stage.fault('freeze', 'A');
    // A does as it always does: it finishes its work and tidies up. Frozen, it comes to that much later.
    const ending = (async () => {
      await work.ok();
      await a.invoke('work', key, task / 2).ok();
      await a.invoke('release', key).ok();
    })();
    // The scene may end, or fail, before it looks at this.
    ending.catch(() => {});

    // A cannot renew, release or notice anything; its lease runs out while B asks for the lock.
    const entering = b.invoke('acquire', key, ttl);
    await entering.ok();
    const next = c.invoke('acquire', key, ttl);
    await next.asked();

    await stage.heal('freeze', 'A');
    if (stage.debugged !== undefined) {
      return together(stage, [
        { client: a, run: () => ending },
        { client: b, run: (got) => use({ client: b, asking: entering, got }) },
        { client: c, run: (got) => use({ client: c, asking: next, got }) },
      ]);
    }
    await ending;

    // C asks once more: is the lock still B's?
    await next.asked();
    await b.invoke('work', key, task).ok();
    await b.invoke('release', key).ok();
    await use({ client: c, asking: next });
  },
  check: (events) => checkLock(events, key, checkExclusion),
};

const crash: Scene = {
  ...lockScene,
  id: 'crash',
  processes: clients('lock', 'A', 'B'),
  expect: { naive: 'holds', reference: 'holds' },
  async run(stage: Stage) {
    const a = stage.client('A');
    const b = stage.client('B');
    await a.invoke('acquire', key, ttl).ok();
    const waiting = b.invoke('acquire', key, ttl);
    await waiting.asked();
    await stage.fault('kill', 'A');
    await use({ client: b, asking: waiting });
  },
  check: (events) => checkLock(events, key, (seen) => checkCrashRecovery(seen, key, { dead: 'A', slack })),
};

const lostReply: Scene = {
  ...lockScene,
  id: 'lost-reply',
  processes: clients('lock', 'A'),
  expect: { naive: 'violated', reference: 'holds' },
  async run(stage: Stage) {
    const a = stage.client('A');
    const asking = a.invoke('acquire', key, ttl);
    // Redis has granted it and says so; the answer stays on the way, and then the connection breaks.
    await stage.loseGrant(asking, 'redis', key);
    await use({ client: a, asking });
  },
  check: (events) => checkLock(events, key, checkSelfWait),
};

export const redisLock: Lab = defineLab({
  id: 'redis-lock',
  track: 'locks',
  position: 10,
  services: [{ id: 'redis', kind: 'redis' }],
  clients: [naiveClient, { ...referenceClient, pattern: 'redis-lock.ts' }],
  scenes: [oneAtATime, wrongRelease, crash, lostReply],
  // Our Redis writes down what it does before it answers, so a restart loses no lock.
  search: lockSearch({ key, services: ['redis'], survivesRestart: true }),
});
