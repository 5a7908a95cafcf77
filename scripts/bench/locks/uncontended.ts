/** Measures each lock's acquire and release time without contention, relative to two raw round trips. */
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { digits, median, printTable } from '../statistics.ts';
import { type Acquire, type Contender, connect, raw, rawFenced } from './contenders.ts';

/**
 * Number of acquire/release pairs per batch. Batches are short so that changes in machine load affect all contenders
 * equally.
 */
const pairs = 100;
const batchesPerRound = 12;

/**
 * Prints each lock's time per acquire/release pair and its speed relative to raw commands. The best possible relative
 * speed is 1.
 */
export async function uncontended(endpoint: Endpoint, locks: readonly Contender[], rounds: number): Promise<void> {
  const all = [raw, rawFenced, ...locks];
  const opened = await Promise.all(
    all.map(async ({ name, open }) => ({ name, acquire: await open(await connect(endpoint)) })),
  );
  for (const { acquire } of opened) await time(acquire, 3 * pairs);
  const pair = new Map(all.map(({ name }) => [name, [] as number[]]));
  const ratio = new Map(all.map(({ name }) => [name, [] as number[]]));
  for (let round = 0; round < rounds; round++) {
    const spent = new Map<string, number>();
    for (let batch = 0; batch < batchesPerRound; batch++) {
      for (const { name, acquire } of opened) spent.set(name, (spent.get(name) ?? 0) + (await time(acquire, pairs)));
    }
    for (const [name, ms] of spent) {
      pair.get(name)?.push(ms / (batchesPerRound * pairs));
      ratio.get(name)?.push((spent.get(raw.name) ?? Number.NaN) / ms);
    }
  }
  process.stdout.write('Uncontended acquire and release in one process\n');
  const rows = all.map(({ name }) => [
    name,
    `${digits(median(pair.get(name) ?? []) * 1000, 0)} µs`,
    digits(median(ratio.get(name) ?? []), 3),
  ]);
  printTable(['', 'time per pair', 'speed vs. raw'], rows);
}

/** Returns the total time for `count` acquire/release pairs, in milliseconds. */
async function time(acquire: Acquire, count: number): Promise<number> {
  const began = performance.now();
  for (let i = 0; i < count; i++) {
    const release = await acquire();
    await release();
  }
  return performance.now() - began;
}
