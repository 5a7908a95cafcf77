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

/** The number of commands that a client may need to acquire a lock. */
const acquireCommands = 3;
/**
 * Retry settings for the writes that a client makes after a freeze. Retries are needed because the client may still be
 * reconnecting, and some clients do not report when they have reconnected.
 */
const staleWrites = { intervalMs: 300, maxAttempts: 8 };

/** Threshold for a slow response. A slower response may exceed a client's per-server timeout. */
const slowResponseNs = 100e6;

/** Extra lease time that lets the holder release the lock after a long task. */
const releaseMarginMs = 1500;

/** The range of work durations for a lock holder, in milliseconds. */
export const workMs = { least: 60, most: 160 };

export interface LockSetup extends StallOptions {
  /** Requested lease duration in milliseconds, or 0 for a session-based lock. */
  readonly lease: number;
  /** Whether each holder writes to a protected store. */
  readonly writes: boolean;
}

type TurnSetup = Pick<LockSetup, 'key' | 'lease' | 'writes'>;

/** Makes a client acquire the lock, work for `ms` and release the lock. */
export function takeTurn(
  stage: Stage,
  { key, lease, writes }: TurnSetup,
  name: string,
  ms = workMs.least,
): Promise<void> {
  return new LockLoop(stage, key, { client: stage.client(name), tasks: [{ ms, lease }], writes }).runOnce();
}

/**
 * Builds a scenario in which client A freezes at a crash point until client B has acquired and released the lock. If
 * client B gets stuck, client A resumes after a timeout. For example, client B may be waiting for a row that client A
 * has locked.
 */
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
    'A freezes just before its write and resumes after B has written.',
    'A 正要写入时卡住了，直到 B 写完才继续。',
  );
  return overtaken('pause-before-write', description, lock, { side: 'before', during: 'write', service });
}

/**
 * Builds scenarios that freeze client A while it is acquiring the lock. Client C stays idle in these scenarios, because
 * a third lock holder would hide the effect of the freeze.
 */
export function delayedLockCommands(lock: LockSetup): Scenario[] {
  return Array.from({ length: acquireCommands }, (_, i) => {
    const description = text(
      `A freezes after command ${i + 1} of its acquire call and resumes after B has used the lock.`,
      `A 在 acquire 的第 ${i + 1} 条命令之后卡住了，直到 B 用完锁才继续。`,
    );
    return overtaken(`pause-in-acquire-${i + 1}`, description, lock, { side: 'after', during: 'acquire', nth: i + 1 });
  });
}

/**
 * Builds a scenario in which client A writes while client B holds the lock. If client A looks up the current fencing
 * token, it gets B's token. Client A writes at least twice, and retries if a write throws an error.
 */
export function staleHolderWrites(lock: LockSetup): Scenario {
  const { key, quiet, lease } = lock;
  return {
    id: 'stale-write-during-next-hold',
    description: text(
      'A freezes while working. When it resumes and writes, B has already written and still holds the lock.',
      'A 执行任务时卡住了。等它恢复并写入时，B 已经写完，而且仍持有锁。',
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

/**
 * Builds a scenario that tests whether clients keep waiting when the lock is held for a long time. If the lock uses a
 * lease, the lease is long enough for the holder to finish its work.
 */
export function longWait(lock: LockSetup): Scenario {
  const { key, lease } = lock;
  return {
    id: 'long-wait',
    description: text('A holds the lock for several seconds while B and C wait.', 'A 持有锁好几秒，B 和 C 一直在等。'),
    async run(stage) {
      const a = stage.client('A');
      if ((await a.invoke('acquire', key, lease > 0 ? longDelayMs + releaseMarginMs : 0).done).type !== 'ok') return;
      const waiting = ['B', 'C'].map((name) => takeTurn(stage, lock, name));
      await a.invoke('work', key, longDelayMs).done;
      await runUntilStalled(stage, lock, () => Promise.all([a.invoke('release', key).done, ...waiting]));
    },
    missed: refusedAfterSlowResponse,
  };
}

/**
 * Returns whether an `acquire` call failed after a slow response. Such a failure may be caused by load from parallel
 * runs, so it does not show that the client gives up too early.
 */
function refusedAfterSlowResponse(events: readonly HistoryEvent[]): boolean {
  const operations = operationsOf(events);
  return [...operations.values()].some((command) => {
    const result = operations.get(command.invoke.parent ?? -1)?.completion;
    const isRefused = result?.operation === 'acquire' && result.type === 'fail';
    return isRefused && latestEffect(command) - command.invoke.time > slowResponseNs;
  });
}

/** Builds a scenario in which the lock changes hands until sequence numbers and fencing tokens reach two digits. */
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

/**
 * Builds a scenario in which a lock holder with a fast clock crashes. The clock skew can make the lease several minutes
 * too long. The crash exposes that bug by preventing the holder from releasing the lock.
 */
export function crashWithClockAhead(lock: LockSetup): Scenario {
  return {
    id: 'crash-with-clock-ahead',
    description: text(
      'A’s clock is several minutes fast, and A crashes while holding the lock.',
      'A 的时钟快了几分钟，它拿着锁宕机了。',
    ),
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        await stage.fault('clock-ahead', 'A');
        await stage.client('A').invoke('acquire', lock.key, lock.lease).done;
        await stage.fault('kill', 'A');
        await takeTurn(stage, lock, 'B');
      }),
  };
}

/** Drops a release request. The client must stop renewing the lease so that the lock expires. */
export function releaseLost(lock: LockSetup, services: readonly string[]): Scenario {
  const { key, lease } = lock;
  const links = services.map((service) => `A>${service}`);
  return {
    id: 'release-lost',
    description: text('A’s release request is lost, and A keeps running.', 'A 释放锁的请求丢失了，而 A 仍在运行。'),
    run: (stage) =>
      runUntilStalled(stage, lock, async () => {
        const a = stage.client('A');
        if ((await a.invoke('acquire', key, lease).done).type !== 'ok') return;
        for (const link of links) await stage.fault('cut', link);
        const releasing = a.invoke('release', key).done;
        await Promise.race([releasing, ...links.map((link) => stage.held(link, 'requests'))]);
        for (const link of links) {
          await stage.fault('sever', link);
          await stage.heal('cut', link);
        }
        await Promise.all([releasing, takeTurn(stage, lock, 'B')]);
      }),
  };
}

/**
 * Builds a scenario that leaves the lock idle. The scenario detects state that wrongly expires while the lock is free,
 * such as a fencing token counter.
 */
export function idleLock(lock: LockSetup): Scenario {
  return {
    id: 'idle-lock',
    description: text(
      'The lock is idle for several seconds, and then A acquires it.',
      '锁空闲了好几秒，然后 A 来加锁。',
    ),
    async run(stage) {
      for (const name of ['B', 'C']) await runUntilStalled(stage, lock, () => takeTurn(stage, lock, name));
      await longDelay(stage);
      await runUntilStalled(stage, lock, () => takeTurn(stage, lock, 'A'));
    },
  };
}

/**
 * Builds three scenarios in which client A's work takes longer than its lease. Client A writes before and after the
 * work, while client B waits for the lock. The first scenario has no faults. In the second scenario, one lease renewal
 * fails. In the third scenario, client A has already lost the lock once.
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
      // If a lease renewal fails, the client may give up the lock as long as it also aborts its work. Skip the second
      // write if the work was aborted for that reason.
      if ((await working).value !== false || !fails) await a.invoke('write', key, 'A’s 2').done;
      await Promise.all([a.invoke('release', key).done, other]);
    });
  const check: Scenario['check'] = (events) => checkWrites(events, key, { ...options, slow: 'A' });
  return [
    {
      id: 'work-outlasts-lease',
      description: text('A’s work takes many times longer than its lease.', 'A 的任务耗时是租约的好多倍。'),
      run: (stage) => run(stage, false, longDelayMs),
      check,
    },
    {
      id: 'renewal-reply-lost',
      description: text(
        'A works for longer than its lease, and the response to one renewal is lost.',
        'A 的任务耗时超过租约，其间有一次续租的响应丢失了。',
      ),
      run: (stage) => run(stage, true),
      check,
    },
    {
      id: 'reacquire-after-expiry',
      description: text(
        'A freezes until its lease expires. Then it acquires the lock again and works for longer than the new lease.',
        'A 一直卡到租约过期。之后它重新拿到锁，这次任务的耗时超过了租约。',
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

/**
 * Builds two scenarios in which the server grants the lock to client A, but the response is delayed. The delay is 40%
 * of the lease duration. After the delay, one scenario delivers the response and the other drops the connection.
 */
export function lateGrants(lock: LockSetup): Scenario[] {
  const { key, service, lease } = lock;
  const link = `A>${service}`;
  const run = (stage: Stage, isLost: boolean): Promise<void> =>
    runUntilStalled(stage, lock, async () => {
      const a = stage.client('A');
      const acquiring = a.invoke('acquire', key, lease);
      await stage.atGrant(acquiring, service, key, async () => {
        await delay(0.4 * lease);
        if (isLost) await stage.fault('sever', link);
      });
      if ((await acquiring.done).type !== 'ok') return;
      await stage.refreshState();
      await a.invoke('release', key).done;
    });
  return [
    {
      id: 'grant-reply-delayed',
      description: text('The response that grants A the lock is delayed.', 'A 加锁成功的响应延迟到达。'),
      run: (stage) => run(stage, false),
    },
    {
      id: 'grant-reply-lost',
      description: text(
        'The response that grants A the lock is lost, and A gets the error only after a delay.',
        'A 加锁成功的响应丢失了，A 过了一阵才收到错误。',
      ),
      run: (stage) => run(stage, true),
    },
  ];
}
