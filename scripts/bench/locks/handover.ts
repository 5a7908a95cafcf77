/** Measures handover latency, command count and fairness under contention, with each waiter in its own process. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { within } from '../../../src/common/platform/timeouts.ts';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { digits, fairness, median, printTable, quantile } from '../statistics.ts';
import { type Contender, connect } from './contenders.ts';
import type { Done, Task } from './worker.ts';

/**
 * Each contender runs for `length` milliseconds per round. Pending acquisitions then have `timeout` milliseconds to
 * finish.
 */
const length = 700;
const timeout = 6000;

interface Measured {
  readonly p50: number;
  readonly p99: number;
  readonly commands: number;
  readonly fairness: number;
}

/** A baseline that sends one message from each process to the next. No lock handover can be faster. */
const bare: Contender = {
  name: 'message',
  commands: ['publish'],
  open: () => Promise.reject(new Error('The message baseline is not a lock.')),
};

/**
 * Prints each lock's handover cost for the given number of waiters. For comparison, also prints the cost of passing a
 * plain message among the same number of processes.
 * Latency is also shown as a multiple of the round-trip time on an idle connection, measured in the same run. The
 * round-trip time is not a realistic lower bound, because it is measured in a single process. With many processes, each
 * process takes longer to wake up. Use the plain message as the lower bound instead.
 */
export async function handover(
  endpoint: Endpoint,
  waiters: number,
  wanted: readonly Contender[],
  rounds: number,
): Promise<void> {
  const locks = [bare, ...wanted];
  let workers = await startWorkers(endpoint, waiters);
  const measured = new Map<string, Measured[]>(locks.map(({ name }) => [name, []]));
  const hung = new Set<string>();
  const trips: number[] = [];
  try {
    for (let round = 0; round < rounds; round++) {
      const idle = await runTask(workers.slice(0, 1), { contender: 'idle', ms: 150 });
      trips.push(median((idle ?? []).flatMap((done) => done.trips)));
      for (const contender of locks) {
        if (hung.has(contender.name)) continue;
        const result = await measure(endpoint, workers, contender);
        if (result) {
          measured.get(contender.name)?.push(result);
        } else {
          hung.add(contender.name);
          killWorkers(workers);
          workers = await startWorkers(endpoint, waiters);
        }
      }
    }
  } finally {
    killWorkers(workers);
  }
  const trip = median(trips);
  process.stdout.write(
    `${waiters} waiters, each holding the lock for 1 ms (idle round trip: ${digits(trip / 1e3, 0)} µs)\n`,
  );
  const rows = locks.map(({ name }) => {
    if (hung.has(name)) return [name, `timed out after ${timeout / 1000} s`];
    const of = (field: keyof Measured): number => median((measured.get(name) ?? []).map((one) => one[field]));
    const ms = (field: keyof Measured): string => `${digits(of(field) / 1e6, 2)} ms`;
    const inTrips = digits(of('p50') / trip, 1);
    return [name, ms('p50'), inTrips, ms('p99'), digits(of('commands'), 2), digits(of('fairness'), 3)];
  });
  printTable(['', 'handover p50', 'in round trips', 'p99', 'commands', 'fairness'], rows);
}

async function startWorkers(endpoint: Endpoint, count: number): Promise<ChildProcess[]> {
  const workers = Array.from({ length: count }, () =>
    fork(join(import.meta.dirname, 'worker.ts'), [JSON.stringify(endpoint)]),
  );
  await Promise.all(workers.map((one) => new Promise((resolve) => one.once('message', resolve))));
  return workers;
}

function killWorkers(workers: readonly ChildProcess[]): void {
  for (const one of workers) one.kill('SIGKILL');
}

/** Runs a task on every worker and returns the results, or undefined if any worker times out. */
async function runTask(
  workers: readonly ChildProcess[],
  task: Pick<Task, 'contender' | 'ms'>,
): Promise<Done[] | undefined> {
  const done = workers.map((one) => new Promise<Done>((resolve) => one.once('message', resolve)));
  for (const [place, one] of workers.entries()) one.send({ ...task, place, of: workers.length } satisfies Task);
  return within(task.ms + timeout, Promise.all(done)).catch(() => undefined);
}

async function measure(
  endpoint: Endpoint,
  workers: readonly ChildProcess[],
  contender: Contender,
): Promise<Measured | undefined> {
  const redis = await connect(endpoint);
  try {
    // Delete any keys left by other contenders. Then do a warm-up run, which loads the lock's Lua scripts into Redis.
    await redis.flushall();
    if (!(await runTask(workers, { contender: contender.name, ms: 50 }))) return undefined;
    await redis.config('RESETSTAT');
    const done = await runTask(workers, { contender: contender.name, ms: length });
    if (!done) return undefined;
    const commandCount = await commands(await redis.info('commandstats'), contender.commands);
    const acquisitions = done.reduce((sum, one) => sum + one.acquired.length, 0);
    const latencies = handovers(done);
    return {
      p50: quantile(latencies, 0.5),
      p99: quantile(latencies, 0.99),
      commands: commandCount / acquisitions,
      fairness: fairness(done.map((one) => one.acquired.length)),
    };
  } finally {
    redis.disconnect();
  }
}

/** Sums the call counts of the named commands in Redis's statistics. */
function commands(stats: string, names: readonly string[]): number {
  return names.reduce(
    (sum, name) => sum + Number(stats.match(new RegExp(`cmdstat_${name}:calls=(\\d+)`))?.[1] ?? 0),
    0,
  );
}

/** Returns the time from the start of each release to the next acquisition by another process, in nanoseconds. */
function handovers(done: readonly Done[]): number[] {
  const holds = done
    .flatMap(({ acquired, released }, process) =>
      acquired.map((from, i) => ({ process, from, to: released[i] ?? from })),
    )
    .sort((a, b) => a.from - b.from);
  return holds.flatMap((hold, i) => {
    const before = holds[i - 1];
    return before && before.process !== hold.process ? [hold.from - before.to] : [];
  });
}
