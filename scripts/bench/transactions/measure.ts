/** Measures the transaction patterns and verifies that every transfer completed. */
import { setTimeout as pause } from 'node:timers/promises';
import { compareThroughput, printThroughput } from '../compare-throughput.ts';
import type { Bank } from './bank.ts';
import type { Contender, Mover } from './contender.ts';

export interface Load {
  /** Number of transfers per contender. */
  readonly transfers: number;
  /** Number of concurrent transfers. */
  readonly workers: number;
}

interface Measured {
  readonly contender: Contender;
  readonly mover: Mover;
}

/**
 * Prints each contender's latency and throughput. Throughput is the median over all batches and is shown relative to
 * the first contender.
 * @throws Error if the balances do not match or any work is still unfinished after 10 s.
 */
export async function measure(world: Bank, contenders: readonly Contender[], load: Load): Promise<void> {
  const all: Measured[] = [];
  for (const contender of contenders) all.push({ contender, mover: await contender.open(world) });
  const variants = all.map(({ contender, mover }) => ({
    ...contender,
    request: () => mover.move(world.nextTransfer()),
    drain: () => mover.arrived?.(),
  }));
  try {
    const results = await compareThroughput(variants, load.transfers, load.workers);
    await untilNothingIsOpen(all);
    await world.audit();
    process.stdout.write(
      `${load.transfers} transfers each, ${load.workers} at a time; all completed and balances match\n`,
    );
    printThroughput(results, contenders[0]?.name ?? '', 1);
  } finally {
    await Promise.all(all.map(({ mover }) => mover.close?.()));
  }
}

async function untilNothingIsOpen(all: readonly Measured[]): Promise<void> {
  const until = performance.now() + 10_000;
  for (const { contender, mover } of all) {
    for (;;) {
      const open = await mover.open();
      if (open.length === 0) break;
      if (performance.now() > until)
        throw new Error(`${contender.name} has not finished: ${open.slice(0, 5).join(', ')}`);
      await pause(50);
    }
  }
}
