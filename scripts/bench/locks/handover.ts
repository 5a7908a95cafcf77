/** Waiters in processes of their own: how long the lock is on its way from one to the next, what that costs, and who gets it. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { digits, fairness, median, printTable, quantile } from '../statistics.ts';
import { type Contender, connect } from './contenders.ts';
import type { Done, Task } from './worker.ts';

/** How long each contender is used in a round, ms, and how much longer a wait that was begun may take. */
const length = 700;
const timeout = 6000;

interface Measured {
  readonly p50: number;
  readonly p99: number;
  readonly commands: number;
  readonly fairness: number;
}

/** What no handover can be faster than: a message from one process to the next. */
const bare: Contender = { name: 'message', commands: ['publish'], open: () => Promise.reject(new Error('no lock')) };

/**
 * Prints, for so many waiters, what the handover costs with each lock, and what a bare message costs among as many processes;
 * times also in idle round trips of the same run. A process that has slept while many others ran wakes slowly, so the message
 * is the limit and the trip, of one process alone, only a unit.
 */
export async function handover(
  endpoint: Endpoint,
  waiters: number,
  wanted: readonly Contender[],
  rounds: number,
): Promise<void> {
  const locks = [bare, ...wanted];
  let crew = await hire(endpoint, waiters);
  const measured = new Map<string, Measured[]>(locks.map(({ name }) => [name, []]));
  const hung = new Set<string>();
  const trips: number[] = [];
  try {
    for (let round = 0; round < rounds; round++) {
      const idle = await ask(crew.slice(0, 1), { contender: 'idle', ms: 150 });
      trips.push(median((idle ?? []).flatMap((done) => done.trips)));
      for (const contender of locks) {
        if (hung.has(contender.name)) continue;
        const result = await measure(endpoint, crew, contender);
        if (result) {
          measured.get(contender.name)?.push(result);
        } else {
          hung.add(contender.name);
          dismiss(crew);
          crew = await hire(endpoint, waiters);
        }
      }
    }
  } finally {
    dismiss(crew);
  }
  const trip = median(trips);
  process.stdout.write(
    `${waiters} waiters, each holds it for 1 ms; an idle round trip takes ${digits(trip / 1e3, 0)} µs\n`,
  );
  const rows = locks.map(({ name }) => {
    if (hung.has(name)) return [name, `cut off after ${timeout / 1000} s`];
    const of = (field: keyof Measured): number => median((measured.get(name) ?? []).map((one) => one[field]));
    const ms = (field: keyof Measured): string => `${digits(of(field) / 1e6, 2)} ms`;
    const inTrips = digits(of('p50') / trip, 1);
    return [name, ms('p50'), inTrips, ms('p99'), digits(of('commands'), 2), digits(of('fairness'), 3)];
  });
  printTable(['', 'handover p50', 'in trips', 'p99', 'commands', 'fairness'], rows);
}

async function hire(endpoint: Endpoint, count: number): Promise<ChildProcess[]> {
  const crew = Array.from({ length: count }, () =>
    fork(join(import.meta.dirname, 'worker.ts'), [JSON.stringify(endpoint)]),
  );
  await Promise.all(crew.map((one) => new Promise((resolve) => one.once('message', resolve))));
  return crew;
}

function dismiss(crew: readonly ChildProcess[]): void {
  for (const one of crew) one.kill('SIGKILL');
}

/** What each has done; undefined: one of them did not come to its end. */
async function ask(crew: readonly ChildProcess[], task: Pick<Task, 'contender' | 'ms'>): Promise<Done[] | undefined> {
  const done = crew.map((one) => new Promise<Done>((resolve) => one.once('message', resolve)));
  for (const [place, one] of crew.entries()) one.send({ ...task, place, of: crew.length } satisfies Task);
  const over = new AbortController();
  const late = pause(task.ms + timeout, undefined, { signal: over.signal }).catch(() => undefined);
  const all = await Promise.race([Promise.all(done), late]);
  over.abort();
  return all ?? undefined;
}

async function measure(
  endpoint: Endpoint,
  crew: readonly ChildProcess[],
  contender: Contender,
): Promise<Measured | undefined> {
  const redis = await connect(endpoint);
  try {
    // A lock of its own begins without what its rivals left, and the first use loads its scripts.
    await redis.flushall();
    if (!(await ask(crew, { contender: contender.name, ms: 50 }))) return undefined;
    await redis.config('RESETSTAT');
    const done = await ask(crew, { contender: contender.name, ms: length });
    if (!done) return undefined;
    const asked = await commands(await redis.info('commandstats'), contender.commands);
    const acquisitions = done.reduce((sum, one) => sum + one.acquired.length, 0);
    const ways = handovers(done);
    return {
      p50: quantile(ways, 0.5),
      p99: quantile(ways, 0.99),
      commands: asked / acquisitions,
      fairness: fairness(done.map((one) => one.acquired.length)),
    };
  } finally {
    redis.disconnect();
  }
}

/** Calls of these commands, by Redis's own count. */
function commands(stats: string, names: readonly string[]): number {
  return names.reduce(
    (sum, name) => sum + Number(stats.match(new RegExp(`cmdstat_${name}:calls=(\\d+)`))?.[1] ?? 0),
    0,
  );
}

/** From the beginning of each release to the next acquisition by another process, ns. */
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
