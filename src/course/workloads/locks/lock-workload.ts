/** The workload for locks. Each request is one turn by a free client. */
import { setTimeout as delay } from 'node:timers/promises';
import { sourceOf } from '../../../common/faults/faults.ts';
import { text } from '../../../common/text/text.ts';
import { probeDelays } from '../../../engine/checkers/core/contract.ts';
import { turnServed } from '../../../engine/checkers/locks/lock-refusals.ts';
import { type Driver, type RunContext, twelveHours, type Workload } from '../../../engine/search/workload/workload.ts';
import type { Stage } from '../../../engine/stage/stage.ts';
import { type LockSetup, LockTurns, longWork } from './lock-turns.ts';
import type { Request, State } from './model.ts';
import { trackMinimumWork } from './work-after-fault.ts';

interface Turn {
  /** The minimum work duration in milliseconds. */
  readonly ms?: number;
  /** The work lasts until this many milliseconds after the call to `acquire`. */
  readonly until?: number;
  readonly lease?: number;
  readonly client?: string;
  /** Set if the client's clock is ahead. Only modules have a clock that can be set. */
  readonly skewed?: true;
  /** The servers that the client cannot reach during the turn. */
  readonly cutOff?: readonly string[];
  /** Set if the client crashes as soon as it holds the lock. */
  readonly crashes?: true;
  /** Set if the client holds the lock for minutes while the others wait. */
  readonly longHold?: true;
  /** Set if the client arrives only after the previous client has finished. */
  readonly afterLull?: true;
  /** Set if the replica receives this turn's writes, even in a run where it falls behind. */
  readonly replicated?: true;
}

/** The skipped time in each of a long hold's two stages, and the lease that covers it, in milliseconds. */
const longHold = { maxSkip: 300_000, lease: 3_600_000, steps: 120 };
/** The part of a long hold that passes in real time if timers cannot be skipped, in milliseconds. */
const minimumHold = 8000;
/** A ZooKeeper driver can need several seconds to reconnect and then replace an expired session. */
const recoveryDelays = [...probeDelays, 2500];

export function lockWorkload(lock: LockSetup, leases: readonly number[]): Workload<Turn, State, Request> {
  const { services, lease, expiry, follower } = lock;
  const input = (en: string, zh: string, turn: Turn) => ({ description: text(en, zh), generate: () => turn });
  return {
    inputs: {
      ordinary: input('a short task', '一个短任务', {}),
      ...(lease > 0 && {
        slow: input('a task that outlasts the lease', '一个耗时超过租约的任务', { ms: 1.3 * lease }),
      }),
    },
    separateInputs: {
      longHold: input('a very long task with two waiting clients', '一个很长的任务，另有两个客户端在等', {
        longHold: true,
      }),
      ...(lease > 0 && { longLease: input('a task with a longer lease', '一个租约较长的任务', { lease: 2 * lease }) }),
      ...(lease === 0 && {
        afterLull: input('a task that starts when the previous one has ended', '一个在上一个任务结束后才开始的任务', {
          afterLull: true,
          ms: expiry,
        }),
      }),
      ...(follower && {
        replicated: input('a task that reaches the replica', '一个已复制到副本的任务', { replicated: true }),
      }),
    },
    boundaryInputs: {
      ...Object.fromEntries(
        [...leases, lease].map((ms) => [
          `lease-${ms}`,
          input(`a task with a lease of ${ms} ms`, `一个租约为 ${ms} ms 的任务`, { lease: ms, client: 'A' }),
        ]),
      ),
      again: input('a task on client A', '一个在客户端 A 上执行的任务', { client: 'A' }),
      usualLease: input('a task with the usual lease', '一个租约为常规长度的任务', { lease }),
      tripleLease: input('a task with three times the usual lease', '一个租约为常规三倍的任务', { lease: 3 * lease }),
      longestLease: input('a task with a very long lease', '一个租约很长的任务', { lease: 15 * lease, ms: longWork }),
      crashing: input('a task whose client crashes', '一个客户端宕机的任务', { crashes: true }),
      nearMajority: input('a task that cannot reach the last two masters', '一个连不上最后两个节点的任务', {
        lease: 3 * lease,
        until: 1.2 * lease,
        cutOff: services.slice(-2),
      }),
      farMajority: input('a task that cannot reach the first master', '一个连不上第一个节点的任务', {
        lease: 3 * lease,
        cutOff: services.slice(0, 1),
      }),
      expiring: input('a task that ends just after its lease', '一个在租约到期后随即结束的任务', {
        until: 1.35 * lease,
      }),
      long: input('a task that lasts two leases', '一个耗时两个租约的任务', { ms: 2 * lease }),
      renewed: input('a task that lasts five leases', '一个耗时五个租约的任务', { ms: 5 * lease }),
      skewed: input('a task on a client whose clock is ahead', '一个在时钟偏快的客户端上执行的任务', { skewed: true }),
    },
    steps: [['ordinary', 'ordinary', 'ordinary']],
    horizon: twelveHours,
    capacity: 12,
    contract: { served: turnServed },
    start: (context) => driverFor(lock, context),
  };
}

function driverFor(lock: LockSetup, { stage, tracker, random, faults }: RunContext): Driver<Turn> {
  const { lease, expiry, writes, renews } = lock;
  const turns = new LockTurns(stage, lock);
  const duringStall = writes ? 0.7 * expiry : longWork;
  const atLeast = trackMinimumWork(stage, { duringStall, afterNewSession: 1.6 * expiry });
  const free = new Set(stage.clients.map(({ name }) => name));
  const busy = new Set<Promise<unknown>>();
  /** A client's first task lasts long enough for a fault in its background work to take effect. */
  const firstWork = new Map([['A', faults.length === 0 || writes || lease === 0 ? longWork : 0]]);
  /** A client that derives its timeout from the lease waits for slow responses only if the lease is long. */
  const firstLease = new Map<string, number>();
  for (const { kind, from, until, also } of faults) {
    const work = (ms: number): unknown => firstWork.set(from.process, ms);
    // A holder that loses its lock must still be working at the deadline for `lost`.
    if (until?.stagger || (renews && kind === 'freeze' && from.at?.during === 'acquire')) work(expiry);
    if (from.at?.background) work(renews ? 2 * lease : 0.9 * expiry);
    if (from.when === 'succeeds' && from.operation === 'acquire') work(renews ? 2 * lease : 1.1 * expiry);
    if (kind === 'kill' && from.operation === 'work') work(longWork);
    if (kind === 'hold' && also && (until?.most ?? 0) > lease / 2) firstLease.set(from.process, 4 * lease);
  }
  /** The processes and servers that have had a fault since every client last completed a turn. */
  const faulted = new Set<string>();
  stage.listen((event) => {
    if (event.type === 'fault' && !['stop', 'time-skip'].includes(event.fault)) faulted.add(sourceOf(event.target));
  });
  let arrivals: Promise<unknown> = Promise.resolve();
  let previous: Promise<unknown> | undefined;

  /** Fires the waiters' timers to use up their retries, and then jumps past their deadlines. */
  async function holdLong(): Promise<number> {
    const began = performance.now();
    for (const _ of free) void send({});
    await arrivals;
    const skipped = await stage.fastForward(longHold);
    await delay(Math.max(0, minimumHold - skipped - (performance.now() - began)));
    if (stage.canSkipTimers) await stage.skipTime(longHold);
    return 1;
  }

  async function take(name: string, turn: Turn): Promise<boolean> {
    if (turn.skewed && stage.canSkipTimers) await stage.fault('clock-ahead', name);
    if (turn.crashes) {
      tracker.ignore([name]);
      return turns.take(name, () => stage.fault('kill', name).then(() => 0));
    }
    if (turn.longHold) {
      const covering = stage.canSkipTimers ? longHold.lease : minimumHold + 1500;
      return turns.take(name, () => turns.stall.except(holdLong()), renews || lease === 0 ? lease : covering);
    }
    const ms = Math.max(turn.ms ?? 0, firstWork.get(name) ?? 0, 60 + 100 * random());
    const length = turn.lease ?? firstLease.get(name);
    for (const first of [firstWork, firstLease]) first.delete(name);
    // Sampling the server lets the checker compare the remaining lease with `validUntil`.
    const sample = async (): Promise<unknown> => turn.lease && stage.refreshState();
    const end = performance.now() + (turn.until ?? 0);
    const work = (): Promise<number> => sample().then(() => Math.max(ms, atLeast(name), end - performance.now()));
    const links = (turn.cutOff ?? []).map((server) => `${name}>${server}`);
    for (const link of links) await stage.fault('cut', link);
    return turns.take(name, work, length).finally(() => Promise.all(links.map((link) => stage.heal('cut', link))));
  }

  /** Gives the turn to C, which has no injection points. A replica that is cut off is reconnected meanwhile. */
  async function takeReplicated(): Promise<void> {
    const replica = faults.find(({ failover }) => failover)?.failover;
    if (replica) await stage.heal('cut', replica);
    await take('C', {});
    if (!replica) return;
    await stage.owned(lock.key, null, replica);
    await stage.fault('cut', replica);
  }

  /** Clients arrive in order, and A arrives only when the lock is free, so each one reaches the same commands in every run. */
  function send(turn: Turn): Promise<unknown> {
    if (turn.replicated) return takeReplicated();
    const next = (): string | undefined =>
      [...free].find(
        (name) => (turn.client ?? name) === name && !turns.crashed.has(name) && (name !== 'A' || busy.size === 0),
      );
    let done: Promise<unknown> | undefined;
    arrivals = arrivals.then(async () => {
      if (turn.afterLull) await previous;
      while (!next() && busy.size > 0) await Promise.race(busy);
      const name = next();
      if (!name) return;
      free.delete(name);
      const taken: Promise<unknown> = take(name, turn)
        .catch(() => {})
        .then(() => busy.delete(taken) && free.add(name));
      busy.add(taken);
      [done, previous] = [taken, taken];
      await Promise.race([taken, arrival(stage, name, lease === 0)]);
    });
    return arrivals.then(() => done);
  }

  /** Returns whether the client can still complete a turn, including any lease renewals. */
  async function recovers(name: string, ms: number): Promise<boolean> {
    for (const pause of recoveryDelays) {
      if (turns.crashed.has(name) || turns.stall.isStalled) return true;
      await delay(pause, undefined, { signal: stage.signal });
      if (await turns.take(name, () => ms)) return true;
    }
    return false;
  }

  return {
    send,
    async settle() {
      await Promise.all(busy);
      const affected = new Set(faulted);
      faulted.clear();
      for (const name of affected.size > 0 ? free : [])
        if (!(await recovers(name, renews && affected.has(name) ? 1.3 * lease : 0))) return;
    },
  };
}

/** Resolves when a client has asked for the lock or joined its queue, or when a fault or a release intervenes. */
function arrival(stage: Stage, name: string, queues: boolean): Promise<void> {
  const { promise, resolve } = Promise.withResolvers<void>();
  const unlisten = stage.listen((event) => {
    // A command still reaches the server if only its response is held back, and the next client must not overtake it.
    const isStopped =
      event.type === 'fault' &&
      sourceOf(event.target) === name &&
      !['stop', 'hold', 'clock-ahead'].includes(event.fault);
    if (isStopped || (event.type === 'state' && event.owner === name)) resolve();
    if (event.type !== 'ok') return;
    const hasAsked = event.process === name && (!queues || /^(acquire|zookeeper\.(exists|get))$/.test(event.operation));
    if (hasAsked || event.operation === 'release') resolve();
  });
  return Promise.race([promise, delay(longWork, undefined, { ref: false })]).finally(unlisten);
}
