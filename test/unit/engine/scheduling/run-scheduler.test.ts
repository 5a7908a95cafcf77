/** Tests parallel scheduling with stub servers and runs that finish immediately. */
import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { mock } from 'node:test';
import { unlessAborted } from '../../../../src/common/platform/timeouts.ts';
import {
  ConcurrencyLimit,
  type Machine,
  maxLag,
  thisMachine,
} from '../../../../src/engine/scheduling/concurrency-limit.ts';
import { RunScheduler, type RunTiming } from '../../../../src/engine/scheduling/run-scheduler.ts';
import { ServerSet } from '../../../../src/engine/servers/server-set.ts';
import { redisLock } from '../../../../src/labs/redis-lock/lab.ts';
import type { ServerAdmin } from '../../../../src/servers/core/admin.ts';
import type { Runtime, ServerNode } from '../../../../src/servers/runtimes/runtime.ts';

const never = new AbortController().signal;
const good: RunTiming = { late: 0, starved: false };
const starved: RunTiming = { late: 2 * maxLag, starved: true };
const noop = (): Promise<void> => Promise.resolve();

const machine: Machine = { processors: 2, memory: () => 2 ** 40, idle: () => () => 2 };

/**
 * Creates a scheduler with stub servers.
 * @param most The maximum number of servers that can be started.
 * @param starting A hook that is awaited when a server starts. The first server skips this hook.
 */
function setUp(
  most = Number.POSITIVE_INFINITY,
  kind: Runtime['kind'] = 'processes',
  starting: (signal: AbortSignal) => Promise<void> = noop,
  { host = machine, engineSize = undefined as Runtime['engineSize'] } = {},
) {
  let count = 0;
  const runtime = (): Runtime => ({
    kind,
    engineSize,
    start: async (id, service, { signal }): Promise<ServerNode> => {
      if (++count > most) throw new Error('server limit reached');
      if (count > 1) await starting(signal);
      const fields = {
        id,
        kind: service,
        version: '1',
        endpoint: { host: '127.0.0.1', port: count },
        peers: undefined,
      };
      const methods = { kill: noop, restart: noop, pause: noop, resume: noop, stop: noop };
      return { ...fields, ...methods, onDown: () => {} };
    },
    close: noop,
  });
  const more = (): ServerSet =>
    new ServerSet({ serviceOf: () => ({}) as ServerAdmin, changed: () => {}, log: () => {} });
  const first = more();
  const scheduler = new RunScheduler({ machine: host, first, more, another: async () => runtime(), log: () => {} });
  return { sideBySide: scheduler, open: () => first.start(runtime(), redisLock.services, never, () => {}) };
}

/** Schedules overlapping runs, and returns the peak concurrency and the number of server sets used. */
async function runConcurrently(
  scheduler: RunScheduler,
  runs: number,
  specs = redisLock.services,
): Promise<{ most: number; servers: number }> {
  const inUse = new Set<ServerSet>();
  const used = new Set<ServerSet>();
  let most = 0;
  const run = async (services: ServerSet): Promise<RunTiming> => {
    assert.ok(!inUse.has(services), 'two concurrent runs share servers');
    inUse.add(services);
    used.add(services);
    most = Math.max(most, inUse.size);
    await new Promise(setImmediate);
    inUse.delete(services);
    return good;
  };
  await Promise.all(Array.from({ length: runs }, () => scheduler.schedule(specs, never, run)));
  return { most, servers: used.size };
}

describe('the run scheduler', () => {
  it('starts separate servers for each run while CPUs are idle, without waiting for a run to finish', async () => {
    const { sideBySide: scheduler, open } = setUp();
    await open();
    const used = new Set<ServerSet>();
    const { promise: allBegun, resolve } = Promise.withResolvers<RunTiming>();
    const run = (services: ServerSet): Promise<RunTiming> => {
      if (used.add(services).size === 5) resolve(good);
      return allBegun;
    };
    await Promise.all(Array.from({ length: 5 }, () => scheduler.schedule(redisLock.services, never, run)));
    assert.equal(used.size, 5);
    await scheduler.close();
  });

  it("reuses a finished run's servers while others are starting, and cancels the unneeded startup", async () => {
    const starts: AbortSignal[] = [];
    const { sideBySide: scheduler, open } = setUp(undefined, undefined, async (signal) => {
      starts.push(signal);
      await unlessAborted(signal, new Promise(() => {}));
    });
    await open();
    assert.deepEqual(await runConcurrently(scheduler, 20), { most: 1, servers: 1 });
    assert.deepEqual(
      starts.map(({ aborted }) => aborted),
      [true],
    );
  });

  it('limits concurrency to the number of servers that it can start', async () => {
    const { sideBySide: scheduler, open } = setUp(1);
    await open();
    assert.deepEqual(await runConcurrently(scheduler, 20), { most: 1, servers: 1 });
    assert.equal(scheduler.width, 1);
    await scheduler.close();
  });

  for (const [processors, gibibytes, servers, sets] of [
    [2, 16, 1, 2],
    [10, 2, 1, 5],
    [10, 2, 3, 1],
    [10, 0.25, 1, 1],
  ]) {
    it(`starts ${sets} sets of ${servers} servers on a ten-core host whose engine has ${processors} CPUs and ${gibibytes} GiB`, async () => {
      const host = { ...machine, processors: 10, idle: () => () => 10 };
      const engineSize = { processors, memory: gibibytes * 2 ** 30 };
      const { sideBySide: scheduler, open } = setUp(undefined, 'containers', noop, { host, engineSize });
      await open();
      const specs = Array.from({ length: servers }, (_, i) => ({ ...redisLock.services[0], id: `redis-${i}` }));
      assert.equal((await runConcurrently(scheduler, 40, specs)).servers, sets);
      assert.equal(scheduler.width, sets);
      await scheduler.close();
    });
  }

  it('distrusts the available memory that an older Node reports on macOS', () => {
    const real = { platform: process.platform, versions: process.versions };
    const admitted = (platform: string, uv: string): number => {
      Object.defineProperties(process, { platform: { value: platform }, versions: { value: { uv } } });
      const limit = new ConcurrencyLimit({ ...thisMachine, processors: 10 });
      return [0, 1, 2, 3, 4, 5, 6, 7].filter((running) => limit.admits({ running, idle: 10, hasServers: true })).length;
    };
    mock.method(process, 'availableMemory', () => 0.2 * 2 ** 30);
    mock.method(os, 'totalmem', () => 8 * 2 ** 30);
    syncBuiltinESMExports();
    try {
      assert.deepEqual(
        [admitted('darwin', '1.51.0'), admitted('darwin', '1.52.0'), admitted('linux', '1.46.0')],
        [3, 1, 1],
      );
    } finally {
      Object.defineProperties(process, { platform: { value: real.platform }, versions: { value: real.versions } });
      mock.restoreAll();
      syncBuiltinESMExports();
    }
  });

  it('runs sequentially on external servers', async () => {
    const { sideBySide: scheduler, open } = setUp(1, 'external');
    await open();
    assert.deepEqual(await runConcurrently(scheduler, 5), { most: 1, servers: 1 });
  });

  it('retries a starved run, and makes the last attempt alone', async () => {
    const { sideBySide: scheduler, open } = setUp();
    await open();
    const ranAlone: boolean[] = [];
    const others = runConcurrently(scheduler, 10);
    const ended = await scheduler.schedule(redisLock.services, never, async (_, alone) => {
      ranAlone.push(alone);
      return alone ? good : starved;
    });
    assert.deepEqual(ended, good);
    assert.deepEqual(ranAlone, [false, false, true]);
    await others;
    await scheduler.close();
  });

  it('gives a run exclusive use of the machine on request', async () => {
    const { sideBySide: scheduler, open } = setUp();
    await open();
    const ranAlone: boolean[] = [];
    const run = async (_: ServerSet, alone: boolean): Promise<RunTiming> => {
      ranAlone.push(alone);
      return good;
    };
    await Promise.all([runConcurrently(scheduler, 10), scheduler.schedule(redisLock.services, never, run, 'alone')]);
    assert.deepEqual(ranAlone, [true]);
    await scheduler.close();
  });

  it('gives up on a starved run when the machine stays busy', async () => {
    const { sideBySide: scheduler, open } = setUp();
    await open();
    assert.deepEqual(await scheduler.schedule(redisLock.services, never, async () => starved), starved);
    await scheduler.close();
  });

  it('cancels active and queued runs when their signal is aborted', async () => {
    const { sideBySide: scheduler, open } = setUp();
    await open();
    const abort = new AbortController();
    const reason = new Error('enough');
    const run = (): Promise<RunTiming> =>
      new Promise((_, reject) => abort.signal.addEventListener('abort', () => reject(reason)));
    const runs = Array.from({ length: 50 }, () => scheduler.schedule(redisLock.services, abort.signal, run));
    setImmediate(() => abort.abort(reason));
    for (const { status } of await Promise.allSettled(runs)) assert.equal(status, 'rejected');
    assert.ok((await runConcurrently(scheduler, 1)).most === 1, 'the scheduler still accepts new runs');
    await scheduler.close();
  });
});

describe('the concurrency limit', () => {
  /** Returns the maximum number of concurrent runs that `limit` allows. */
  function width(limit: ConcurrencyLimit, idle: number, hasServers = true): number {
    let running = 0;
    while (running < 100 && limit.admits({ running, idle, hasServers })) running += 1;
    return running;
  }

  it('allows one run per CPU on a busy machine, and more on an idle one, up to a cap', () => {
    assert.deepEqual([width(new ConcurrencyLimit(machine), 0), width(new ConcurrencyLimit(machine), 2)], [2, 16]);
  });

  it('requires more idle CPU for a run that has to start servers', () => {
    assert.deepEqual(
      [width(new ConcurrencyLimit(machine), 0.5, false), width(new ConcurrencyLimit(machine), 0.5)],
      [2, 16],
    );
  });

  it('allows only one run when memory is low', () => {
    assert.equal(width(new ConcurrencyLimit({ ...machine, memory: () => 2 ** 20 }), 2), 1);
  });

  it('drops after a run is starved, even if the machine looks idle, and recovers later', () => {
    const limit = new ConcurrencyLimit(machine);
    limit.ended(maxLag * 2, 5);
    assert.equal(width(limit, 2), 5);
    for (let i = 0; i < 100; i++) limit.ended(maxLag * 2, 5);
    assert.equal(width(limit, 2), 1);
    for (let i = 0; i < 100; i++) limit.ended(0, 0);
    assert.equal(width(limit, 2), 16);
  });
});
