/** Runs that go side by side, with servers and runs that take no time. */
import assert from 'node:assert/strict';
import { ConcurrencyLimit, type Machine, maxLag } from '../../../../src/engine/scheduling/concurrency-limit.ts';
import { RunScheduler, type RunTiming } from '../../../../src/engine/scheduling/run-scheduler.ts';
import { ServerSet } from '../../../../src/engine/servers/server-set.ts';
import { redisLock } from '../../../../src/labs/redis-lock/lab.ts';
import { unlessAborted } from '../../../../src/platform/timeouts.ts';
import type { Runtime, ServerNode } from '../../../../src/runtimes/runtime.ts';
import type { ServerAdmin } from '../../../../src/servers/core/admin.ts';

const never = new AbortController().signal;
const good: RunTiming = { late: 0, starved: false };
const starved: RunTiming = { late: 2 * maxLag, starved: true };
const nothing = (): Promise<void> => Promise.resolve();

const machine: Machine = { processors: 2, memory: () => 2 ** 40, idle: () => () => 2 };

/**
 * @param most so many servers can be started
 * @param starting ends when a server other than the first has started
 */
function world(
  most = Number.POSITIVE_INFINITY,
  kind: Runtime['kind'] = 'processes',
  starting: (signal: AbortSignal) => Promise<void> = nothing,
) {
  let count = 0;
  const runtime = (): Runtime => ({
    kind,
    start: async (id, service, { signal }): Promise<ServerNode> => {
      if (++count > most) throw new Error('no room');
      if (count > 1) await starting(signal);
      const place = { id, kind: service, version: '1', endpoint: { host: '127.0.0.1', port: count }, peers: undefined };
      const can = { kill: nothing, restart: nothing, pause: nothing, resume: nothing, stop: nothing };
      return { ...place, ...can, onDown: () => {} };
    },
    close: nothing,
  });
  const more = (): ServerSet =>
    new ServerSet({ serviceOf: () => ({}) as ServerAdmin, changed: () => {}, log: () => {} });
  const first = more();
  const sideBySide = new RunScheduler({ machine, first, more, another: async () => runtime(), log: () => {} });
  return { sideBySide, open: () => first.start(runtime(), redisLock.services, never, () => {}) };
}

/** Plays so many runs that end when all that can be under way are; answers how many were at once, and on how many servers. */
async function together(sideBySide: RunScheduler, runs: number): Promise<{ most: number; servers: number }> {
  const underWay = new Set<ServerSet>();
  const used = new Set<ServerSet>();
  let most = 0;
  const run = async (services: ServerSet): Promise<RunTiming> => {
    assert.ok(!underWay.has(services), 'two runs have the same servers');
    underWay.add(services);
    used.add(services);
    most = Math.max(most, underWay.size);
    await new Promise(setImmediate);
    underWay.delete(services);
    return good;
  };
  await Promise.all(Array.from({ length: runs }, () => sideBySide.schedule(redisLock.services, never, run)));
  return { most, servers: used.size };
}

describe('runs side by side', () => {
  it('have servers of their own, more of them while processors are idle, before any run has ended', async () => {
    const { sideBySide, open } = world();
    await open();
    const used = new Set<ServerSet>();
    const { promise: allBegun, resolve } = Promise.withResolvers<RunTiming>();
    const run = (services: ServerSet): Promise<RunTiming> => {
      if (used.add(services).size === 5) resolve(good);
      return allBegun;
    };
    await Promise.all(Array.from({ length: 5 }, () => sideBySide.schedule(redisLock.services, never, run)));
    assert.equal(used.size, 5);
    await sideBySide.close();
  });

  it('take the servers of one that has ended while their own are starting, which are given up in the end', async () => {
    const starts: AbortSignal[] = [];
    const { sideBySide, open } = world(undefined, undefined, async (signal) => {
      starts.push(signal);
      await unlessAborted(signal, new Promise(() => {}));
    });
    await open();
    assert.deepEqual(await together(sideBySide, 20), { most: 1, servers: 1 });
    assert.deepEqual(
      starts.map(({ aborted }) => aborted),
      [true],
    );
  });

  it('are as many as servers can be had', async () => {
    const { sideBySide, open } = world(1);
    await open();
    assert.deepEqual(await together(sideBySide, 20), { most: 1, servers: 1 });
    assert.equal(sideBySide.width, 1);
    await sideBySide.close();
  });

  it('go one after the other on servers of the user’s', async () => {
    const { sideBySide, open } = world(1, 'external');
    await open();
    assert.deepEqual(await together(sideBySide, 5), { most: 1, servers: 1 });
  });

  it('are played again when they were starved, in the end with the machine to themselves', async () => {
    const { sideBySide, open } = world();
    await open();
    const told: boolean[] = [];
    const others = together(sideBySide, 10);
    const ended = await sideBySide.schedule(redisLock.services, never, async (_, alone) => {
      told.push(alone);
      return alone ? good : starved;
    });
    assert.deepEqual(ended, good);
    assert.deepEqual(told, [false, false, true]);
    await others;
    await sideBySide.close();
  });

  it('make room for one that is to be alone', async () => {
    const { sideBySide, open } = world();
    await open();
    const told: boolean[] = [];
    const run = async (_: ServerSet, alone: boolean): Promise<RunTiming> => {
      told.push(alone);
      return good;
    };
    await Promise.all([together(sideBySide, 10), sideBySide.schedule(redisLock.services, never, run, 'alone')]);
    assert.deepEqual(told, [true]);
    await sideBySide.close();
  });

  it('are given up when the machine stays busy with something else', async () => {
    const { sideBySide, open } = world();
    await open();
    assert.deepEqual(await sideBySide.schedule(redisLock.services, never, async () => starved), starved);
    await sideBySide.close();
  });

  it('end with their signal, also those that have not begun', async () => {
    const { sideBySide, open } = world();
    await open();
    const abort = new AbortController();
    const reason = new Error('enough');
    const run = (): Promise<RunTiming> =>
      new Promise((_, reject) => abort.signal.addEventListener('abort', () => reject(reason)));
    const runs = Array.from({ length: 50 }, () => sideBySide.schedule(redisLock.services, abort.signal, run));
    setImmediate(() => abort.abort(reason));
    for (const { status } of await Promise.allSettled(runs)) assert.equal(status, 'rejected');
    assert.ok((await together(sideBySide, 1)).most === 1, 'others can be played after that');
    await sideBySide.close();
  });
});

describe('the pace of runs', () => {
  /** So many begin, one after the other. */
  function width(pace: ConcurrencyLimit, idle: number, hasServers = true): number {
    let running = 0;
    while (running < 100 && pace.admits({ running, idle, hasServers })) running += 1;
    return running;
  }

  it('is one for each processor on a busy machine, and more on an idle one, to a limit', () => {
    assert.deepEqual([width(new ConcurrencyLimit(machine), 0), width(new ConcurrencyLimit(machine), 2)], [2, 16]);
  });

  it('starts servers only where there is time for that, too', () => {
    assert.deepEqual(
      [width(new ConcurrencyLimit(machine), 0.5, false), width(new ConcurrencyLimit(machine), 0.5)],
      [2, 16],
    );
  });

  it('is one where memory is short', () => {
    assert.equal(width(new ConcurrencyLimit({ ...machine, memory: () => 2 ** 20 }), 2), 1);
  });

  it('falls below what has starved a run, however idle the machine looks, and grows again', () => {
    const pace = new ConcurrencyLimit(machine);
    pace.ended(maxLag * 2, 5);
    assert.equal(width(pace, 2), 5);
    for (let i = 0; i < 100; i++) pace.ended(maxLag * 2, 5);
    assert.equal(width(pace, 2), 1);
    for (let i = 0; i < 100; i++) pace.ended(0, 0);
    assert.equal(width(pace, 2), 16);
  });
});
