import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { clientsNamed, inBackground, lockCheck, workAndRelease } from '../../course/workloads/locks/lock-scenes.ts';
import { lockSearch } from '../../course/workloads/locks/lock-search.ts';
import { checkExclusion } from '../../engine/checkers/locks/exclusion/mutual-exclusion.ts';
import { checkCrashRecovery } from '../../engine/checkers/locks/leases/crash-recovery.ts';
import { checkSelfWait } from '../../engine/checkers/locks/waiting/waiting-for-own-lock.ts';
import { clients } from '../../engine/processes/process-spec.ts';
import type { ClientHandle, Operation, Stage } from '../../engine/stage/stage.ts';
import { challenges } from './challenges.ts';

const key = 'lock:order-42';
/** Lease duration in milliseconds, long enough to follow in the timeline while keeping scenes short. */
const ttl = 1500;
/** Duration of the work done while holding the lock, in milliseconds. */
const task = 400;
/** Longest allowed gap between a waiter's attempts, in milliseconds. Includes a margin for a busy machine. */
const slack = 500;

/**
 * Work duration of the other clients while one client is being debugged, in milliseconds. It takes up most of the
 * lease, so the lock is rarely free.
 */
const longTask = 1200;
/** Limit on each client's additional lock acquisitions while the user is debugging another client. */
const maxRounds = 500;

/**
 * A cycle in which a client acquires the lock, does its work and releases the lock. The `acquire` call may already be
 * in progress.
 */
interface Use {
  readonly client: ClientHandle;
  readonly asking?: Operation;
  readonly length?: number;
  readonly got?: () => void;
}

async function use({ client, asking = client.invoke('acquire', key, ttl), length = task, got }: Use): Promise<void> {
  await asking.ok();
  got?.();
  await workAndRelease(client, key, length);
}

/**
 * Runs the clients concurrently. While the user steps through one client in the debugger, the other clients repeatedly
 * acquire and release the lock. To keep the lock contended, each client requests it again as soon as another client has
 * acquired it.
 */
async function runConcurrently(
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
    // Run one more round after the debugged client finishes. If that client deleted the holder's lock, the violation
    // becomes visible only when another client acquires the lock.
    for (let round = 0, last = over; round < maxRounds && !last; round++) {
      while (turn === own && !over) await taken.promise;
      last = over;
      await use({ client, length: longTask, got });
    }
  });
  await Promise.all(runs).finally(end);
}

const lockScene = sceneFactory({
  watch: [key],
  processes: clients('lock', 'A', 'B', 'C'),
  check: lockCheck(key, checkExclusion),
});

const oneAtATime = lockScene({
  id: 'one-at-a-time',
  async run(stage: Stage) {
    await runConcurrently(
      stage,
      stage.clients.map((client) => ({ client, run: (got) => use({ client, got }) })),
    );
  },
});

const wrongRelease = lockScene({
  id: 'wrong-release',
  failing: ['naive'],
  async run(stage: Stage) {
    const [a, b, c] = clientsNamed(stage, 'A', 'B', 'C');
    await a.invoke('acquire', key, ttl).ok();
    const work = a.invoke('work', key, task / 2);
    await stage.fault('freeze', 'A');
    // After client A resumes, it finishes its work and releases the lock as usual.
    const ending = inBackground(async () => {
      await work.ok();
      await workAndRelease(a, key, task / 2);
    });

    // Client A cannot renew or release the lock while it is frozen, so the lease expires while client B is waiting.
    const entering = b.invoke('acquire', key, ttl);
    await entering.ok();
    const next = c.invoke('acquire', key, ttl);
    await next.asked();

    await stage.heal('freeze', 'A');
    if (stage.debugged !== undefined) {
      return runConcurrently(stage, [
        { client: a, run: () => ending },
        { client: b, run: (got) => use({ client: b, asking: entering, got }) },
        { client: c, run: (got) => use({ client: c, asking: next, got }) },
      ]);
    }
    await ending;

    // Wait for client C to retry. If client A has deleted client B's lock, the retry succeeds.
    await next.asked();
    await workAndRelease(b, key, task);
    await use({ client: c, asking: next });
  },
});

const crash = lockScene({
  id: 'crash',
  processes: clients('lock', 'A', 'B'),
  async run(stage: Stage) {
    const a = stage.client('A');
    const b = stage.client('B');
    await a.invoke('acquire', key, ttl).ok();
    const waiting = b.invoke('acquire', key, ttl);
    await waiting.asked();
    await stage.fault('kill', 'A');
    await use({ client: b, asking: waiting });
  },
  check: lockCheck(key, (seen) => checkCrashRecovery(seen, key, { dead: 'A', slack })),
});

const lostReply = lockScene({
  id: 'lost-reply',
  processes: clients('lock', 'A'),
  failing: ['naive'],
  async run(stage: Stage) {
    const a = stage.client('A');
    const asking = a.invoke('acquire', key, ttl);
    // Redis grants the lock, but the response is held back and then the connection is dropped.
    await stage.loseGrant(asking, 'redis', key);
    await use({ client: a, asking });
  },
  check: lockCheck(key, checkSelfWait),
});

export const redisLock: Lab = defineLab({
  id: 'redis-lock',
  track: 'locks',
  position: 10,
  services: [{ id: 'redis', kind: 'redis' }],
  clients: [naiveClient, { ...referenceClient, pattern: 'redis-lock.ts' }],
  starter: 'naive',
  scenes: [oneAtATime, wrongRelease, crash, lostReply],
  challenges: challenges(key),
  // The lab's Redis persists each write before responding, so locks survive a restart.
  search: lockSearch({ key, services: ['redis'], survivesRestart: true }),
});
