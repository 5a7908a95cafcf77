/** Measures each lock's acquire and release time without contention, relative to two raw round trips. */
import type { Endpoint } from '../../../src/servers/core/admin.ts';
import { digits, median, printTable, timed } from '../statistics.ts';
import { type Contender, connect, raw, rawFenced } from './contenders.ts';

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
  const variants = new Map<string, () => Promise<unknown>>();
  for (const { name, open } of [raw, rawFenced, ...locks]) {
    const acquire = await open(await connect(endpoint));
    variants.set(name, () => acquire().then((release) => release()));
  }
  process.stdout.write('Uncontended acquire and release in one process\n');
  await comparePairs(variants, rounds);
}

/** Times functions that acquire and release a lock once, in alternating batches. The first one is the baseline. */
export async function comparePairs(
  variants: Iterable<[string, () => Promise<unknown>]>,
  rounds: number,
): Promise<void> {
  const results = Array.from(variants, ([name, pair]) => ({ name, pair, spent: [] as number[] }));
  // The first batches are a warm-up.
  for (const { pair } of results) await timed(pair, 3 * pairs);
  for (let round = 0; round < rounds; round++) {
    for (let batch = 0; batch < batchesPerRound; batch++) {
      for (const { pair, spent } of results) spent[round] = (spent[round] ?? 0) + (await timed(pair, pairs));
    }
  }
  const rows = results.map(({ name, spent }) => [
    name,
    `${digits((median(spent) * 1000) / (batchesPerRound * pairs), 0)} µs`,
    digits(median(spent.map((ms, round) => Number(results[0]?.spent[round]) / ms)), 3),
  ]);
  printTable(['', 'time per pair', 'speed vs. raw'], rows);
}
