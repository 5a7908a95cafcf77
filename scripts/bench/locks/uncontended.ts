/** Nobody waits: how fast each lock is taken and given back, against the raw pair of round trips. */
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { digits, median, printTable } from '../statistics.ts';
import { type Acquire, type Contender, connect, raw, rawFenced } from './contenders.ts';

/** Pairs of acquire and release in one go of one contender, and goes of each in a round: short ones, so that a machine whose speed changes does so to all. */
const pairs = 100;
const goes = 12;

/** Prints the time of a pair, and the ratio of the raw pair's to it: 1 is the limit. */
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
    for (let go = 0; go < goes; go++) {
      for (const { name, acquire } of opened) spent.set(name, (spent.get(name) ?? 0) + (await time(acquire, pairs)));
    }
    for (const [name, ms] of spent) {
      pair.get(name)?.push(ms / (goes * pairs));
      ratio.get(name)?.push((spent.get(raw.name) ?? Number.NaN) / ms);
    }
  }
  process.stdout.write('Nobody waits: acquire and release, by one process\n');
  const rows = all.map(({ name }) => [
    name,
    `${digits(median(pair.get(name) ?? []) * 1000, 0)} µs`,
    digits(median(ratio.get(name) ?? []), 3),
  ]);
  printTable(['', 'a pair', 'of raw'], rows);
}

/** How long so many pairs take, ms. */
async function time(acquire: Acquire, count: number): Promise<number> {
  const began = performance.now();
  for (let i = 0; i < count; i++) {
    const release = await acquire();
    await release();
  }
  return performance.now() - began;
}
