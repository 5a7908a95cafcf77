/**
 * Compares the throughput of several variants in short alternating batches, so that changes in machine load affect them
 * equally.
 */
import { digits, median, printTable, quantile, timed } from './statistics.ts';

export const batchSize = 500;

export interface Variant {
  readonly name: string;
  /** The target throughput, as a fraction of the first variant's throughput. */
  readonly goal?: number | undefined;
  request(): Promise<void>;
  /** Waits for background work to finish at the end of a batch. The measured time includes this wait. */
  drain?(): Promise<void> | undefined;
}

interface Batch {
  readonly perSecond: number;
  /** Request latencies in milliseconds. */
  readonly latencies: readonly number[];
}

type Result = Variant & { readonly batches: Batch[] };

async function runBatch({ request, drain }: Variant, count: number, workers: number): Promise<Batch> {
  const latencies: number[] = [];
  let started = 0;
  const work = async (): Promise<void> => {
    while (started++ < count) latencies.push(await timed(request));
  };
  const ms = await timed(() => Promise.all(Array.from({ length: workers }, work)).then(drain));
  return { perSecond: (count / ms) * 1000, latencies };
}

/** Sends `count` requests to each variant, after one warm-up batch. */
export async function compareThroughput(
  variants: readonly Variant[],
  count: number,
  workers: number,
): Promise<Result[]> {
  const results = variants.map((variant): Result => ({ ...variant, batches: [] }));
  for (const variant of variants) await runBatch(variant, batchSize, workers);
  for (let left = count; left > 0; left -= batchSize) {
    for (const result of results) result.batches.push(await runBatch(result, Math.min(left, batchSize), workers));
  }
  return results;
}

/** Prints each variant's latency, median throughput and throughput relative to the first variant. */
export function printThroughput(results: readonly Result[], baseline: string, latencyDecimals: number): void {
  const rows = results.map(({ name, goal, batches }) => {
    const rates = batches.map(({ perSecond }) => perSecond);
    const latencies = batches.flatMap((batch) => batch.latencies);
    return [
      name,
      `${digits(median(rates), 0)}/s`,
      digits(median(rates.map((rate, i) => rate / Number(results[0]?.batches[i]?.perSecond))), 3),
      goal === undefined ? '' : `≥ ${goal}`,
      ...[0.5, 0.99].map((share) => `${digits(quantile(latencies, share), latencyDecimals)} ms`),
    ];
  });
  printTable(['', 'throughput', `vs. ${baseline}`, 'goal', 'median', 'p99'], rows);
}
