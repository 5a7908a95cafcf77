/** Scripted scenarios for locks: pauses, expired leases and lost messages. */
import { setTimeout as delay } from 'node:timers/promises';
import { latestEffect, operationsOf } from '../../checkers/core/operations.ts';
import { checkWrites, type WritesOptions } from '../../checkers/locks/fencing/stale-writes.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import { longDelay, longDelayMs } from '../services/service-scenarios.ts';
import { LockLoop } from './acquire-release-loop.ts';
import { runUntilStalled, type StallOptions } from './stall-detection.ts';

/** So many commands a lock may take before it is won. */
const toWin = 3;
/** A resumed client may have to reconnect before it can write. Not every client reports when it has. */
const staleWrites = { intervalMs: 300, maxAttempts: 8 };

/** A response that takes this long can exceed a client's per-server timeout. */
const slowResponseNs = 100e6;

/** So much of a long lease is left after the work, ms. */
const toRelease = 1500;

/** How long a holder works, in ms. */
export const workMs = { least: 60, most: 160 };

export interface LockSetup extends StallOptions {
  /** The lease that clients request, in ms; 0 for a lock that ends with its session. */
  readonly lease: number;
  /** Whether each holder writes to a protected store. */
  readonly writes: boolean;
}

type TurnSetup = Pick<LockSetup, 'key' | 'lease' | 'writes'>;

/** The client acquires the lock, works for `ms` and releases it. */
export function takeTurn(
  stage: Stage,
  { key, lease, writes }: TurnSetup,
  name: string,
  ms = workMs.least,
): Promise<void> {
  return new LockLoop(stage, key, { client: stage.client(name), tasks: [{ ms, lease }], writes }).runOnce();
}

/** A stands still at a place until B has had its turn, or waits in vain: for a row that A has, perhaps. Nobody else comes. */
function overtaken(id: string, description: Text, lock: LockSetup, where: CrashPointFilter): Scenario {
  return {
    id,
    description,
    async run(stage) {
      const point = await stage.crashPoint('A', where);
      const first = takeTurn(stage, lock, 'A');
      if (!(await Promise.race([runUntilStalled(stage, lock, () => first), point.hit]))) return;
      await stage.fault('freeze', 'A');
      const second = takeTurn(stage, lock, 'B');
      await Promise.race([second, delay(lock.quiet, undefined, { ref: false })]);
      await stage.heal('freeze', 'A');
      point.release();
      await runUntilStalled(stage, lock, () => Promise.all([first, second]));
    },
  };
}

export function lateWrite(lock: LockSetup, service: string): Scenario {
  const description = text(
    'A stands still before its write until B has written.',
    'A 正要写入时卡住了，直到 B 写完才继续。',
  );
  return overtaken('pause-before-write', description, lock, { side: 'before', during: 'write', service });
}

/** The same on its way to the lock: the next holder would hide what comes of it. */
export function delayedLockCommands(lock: LockSetup): Scenario[] {
  return Array.from({ length: toWin }, (_, i) => {
    const description = text(
      `A stands still after command ${i + 1} of its acquire until B has had its turn.`,
      `A 在 acquire 的第 ${i + 1} 条命令之后卡住了，直到 B 用完锁才继续。`,
    );
    return overtaken(`pause-in-acquire-${i + 1}`, description, lock, { side: 'after', during: 'acquire', nth: i + 1 });
  });
}

/** Any token that A looks up for its write belongs to B. A writes at least twice, and retries while its writes throw. */
export function staleHolderWrites(lock: LockSetup): Scenario {
  const { key, quiet, lease } = lock;
  return {
    id: 'stale-write-during-next-hold',
    description: text(
      'A stands still at its work. When it goes on and writes, B has written and still has the lock.',
      'A 干活时卡住了。等它醒来写入时，B 已经写完，锁还在 B 手里。',
    ),
    run: (stage) =>
      runUntilStalled(stage, { ...lock, quiet: 2 * quiet }, async () => {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        await stage.fault('freeze', 'A');
        const written = await stage.crashPoint('B', { side: 'before', during: 'release' });
        const second = takeTurn(stage, lock, 'B');
        await Promise.race([written.hit, second, delay(quiet, undefined, { ref: false })]);
        await stage.heal('freeze', 'A');
        await a.invoke('write', key, 'A’s 1').done;
        for (let attempt = 2; attempt <= staleWrites.maxAttempts; attempt++) {
          await delay(staleWrites.intervalMs);
          if ((await a.invoke('write', key, `A’s ${attempt}`).done).type !== 'info') break;
        }
        written.release();
        await Promise.all([a.invoke('release', key).done, second]);
      }),
  };
}

/** Waiters must not give up. The lease, if there is one, outlasts the work. */
export function longWait(lock: LockSetup): Scenario {
  const { key, lease } = lock;
  return {
    id: 'long-wait',
    description: text('A works for seconds, while B and C wait.', 'A 一干就是好几秒，B 和 C 一直在等。'),
    async run(stage) {
      const a = stage.client('A');
      if ((await a.invoke('acquire', key, lease > 0 ? longDelayMs + toRelease : 0).done).type !== 'ok') return;
      const waiting = ['B', 'C'].map((name) => takeTurn(stage, lock, name));
      await a.invoke('work', key, longDelayMs).done;
      await runUntilStalled(stage, lock, () => Promise.all([a.invoke('release', key).done, ...waiting]));
    },
    missed: refusedAfterSlowResponse,
  };
}

/** Whether an acquire was refused after a slow response, which parallel runs can cause. That client never completed its wait. */
function refusedAfterSlowResponse(events: readonly HistoryEvent[]): boolean {
  const operations = operationsOf(events);
  return [...operations.values()].some((command) => {
    const result = operations.get(command.invoke.parent ?? -1)?.completion;
    const isRefused = result?.operation === 'acquire' && result.type === 'fail';
    return isRefused && latestEffect(command) - command.invoke.time > slowResponseNs;
  });
}

/** The numbers of a queue, and those of a fence, get a second digit. */
export function manyTurns(lock: LockSetup): Scenario {
  const { key, lease, writes } = lock;
  const tasks = Array.from({ length: 5 }, () => ({ ms: workMs.least, lease }));
  return {
    id: 'many-handovers',
    description: text('The lock changes hands more than ten times.', '这把锁接连换手了十几次。'),
    run: (stage) =>
      runUntilStalled(stage, lock, () =>
        Promise.all(
          stage.clients.map((client) => new LockLoop(stage, key, { client, tasks, writes }).run(() => false)),
        ),
      ),
  };
}

/** A lease that is minutes too long shows only when nobody gives the lock back. */
export function crashWithClockAhead(lock: LockSetup): Scenario {
  return {
    id: 'crash-with-clock-ahead',
    description: text('A’s clock is minutes ahead, and A dies with the lock.', 'A 的时钟快了几分钟，它拿着锁宕机了。'),
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        await stage.fault('clock-ahead', 'A');
        await stage.client('A').invoke('acquire', lock.key, lock.lease).done;
        await stage.fault('kill', 'A');
        await takeTurn(stage, lock, 'B');
      }),
  };
}

/** Then the lease has to end the lock, and nothing may renew it any more. */
export function releaseLost(lock: LockSetup, services: readonly string[]): Scenario {
  const { key, lease } = lock;
  const links = services.map((service) => `A>${service}`);
  return {
    id: 'release-lost',
    description: text('A’s release never arrives, and A lives on.', 'A 释放锁的请求没有送到，而 A 还活着。'),
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        for (const link of links) await stage.fault('cut', link);
        const leaving = a.invoke('release', key).done;
        await Promise.race([leaving, ...links.map((link) => stage.held(link, 'requests'))]);
        for (const link of links) {
          await stage.fault('sever', link);
          await stage.heal('cut', link);
        }
        await Promise.all([leaving, takeTurn(stage, lock, 'B')]);
      }),
  };
}

/** What a lock keeps from holder to holder may have a lease of its own. */
export function idleLock(lock: LockSetup): Scenario {
  return {
    id: 'idle-lock',
    description: text('Nobody wants the lock for some seconds. Then A comes.', '好几秒都没人要这把锁，然后 A 来了。'),
    async run(stage) {
      for (const name of ['B', 'C']) await runUntilStalled(stage, lock, () => takeTurn(stage, lock, name));
      await longDelay(stage);
      await runUntilStalled(stage, lock, () => takeTurn(stage, lock, 'A'));
    },
  };
}

/**
 * A writes, works for longer than its lease while B waits, and writes again: undisturbed, with one renewal that fails, and
 * after it has lost the lock once.
 */
export function slowWork(lock: LockSetup, options: WritesOptions): Scenario[] {
  const { key, service, lease } = lock;
  const run = (stage: Stage, fails: boolean, ms = 2.5 * lease): Promise<void> =>
    runUntilStalled(stage, { ...lock, quiet: lock.quiet + ms }, async () => {
      const [a, link] = [stage.client('A'), `A>${service}`];
      if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
      const other = takeTurn(stage, lock, 'B', 0);
      await a.invoke('write', key, 'A’s 1').done;
      const working = a.invoke('work', key, ms).done;
      if (fails) {
        await stage.fault('hold', link);
        await Promise.race([stage.held(link), working]);
        await stage.fault('sever', link);
        await stage.heal('hold', link);
      }
      // Who cannot renew may give up, if it stops the work.
      if ((await working).value !== false || !fails) await a.invoke('write', key, 'A’s 2').done;
      await Promise.all([a.invoke('release', key).done, other]);
    });
  const check: Scenario['check'] = (events) => checkWrites(events, key, { ...options, slow: 'A' });
  return [
    {
      id: 'work-outlasts-lease',
      description: text('A works for many times as long as its lease.', 'A 干活的时间是租约的好多倍。'),
      run: (stage) => run(stage, false, longDelayMs),
      check,
    },
    {
      id: 'renewal-reply-lost',
      description: text(
        'A works for longer than its lease, and the reply to one renewal is lost.',
        'A 干活的时间比租约还长，其间有一次续租的回复丢了。',
      ),
      run: (stage) => run(stage, true),
      check,
    },
    {
      id: 'reacquire-after-expiry',
      description: text(
        'A stands still until its lease is over. Then it takes the lock again, and works for longer than its lease.',
        'A 卡到租约过期。之后它重新拿到锁，这次干活的时间比租约还长。',
      ),
      async run(stage) {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        await stage.fault('freeze', 'A');
        await stage.owned(key, null, service);
        await stage.heal('freeze', 'A');
        await a.invoke('release', key).done;
        await run(stage, false);
      },
      check,
    },
  ];
}

/** The reply that gives A the lock is held for a good part of the lease. Then it arrives, or goes with its connection. */
export function lateGrants(lock: LockSetup): Scenario[] {
  const { key, service, lease } = lock;
  const link = `A>${service}`;
  const run = (stage: Stage, isLost: boolean): Promise<void> =>
    runUntilStalled(stage, lock, async () => {
      const a = stage.client('A');
      const asking = a.invoke('acquire', key, lease);
      await stage.atGrant(asking, service, key, async () => {
        await delay(0.4 * lease);
        if (isLost) await stage.fault('sever', link);
      });
      if ((await asking.done).type !== 'ok') return;
      await stage.refreshState();
      await a.invoke('release', key).done;
    });
  return [
    {
      id: 'grant-reply-delayed',
      description: text('The reply that gives A the lock comes late.', '告诉 A 拿到锁的那条回复迟到了。'),
      run: (stage) => run(stage, false),
    },
    {
      id: 'grant-reply-lost',
      description: text(
        'The reply that gives A the lock is lost, and A hears of that late.',
        '告诉 A 拿到锁的那条回复丢了，A 过了好一阵才发现。',
      ),
      run: (stage) => run(stage, true),
    },
  ];
}
