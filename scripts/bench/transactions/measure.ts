/** Measures the transaction patterns and verifies that every transfer completed. */
import { setTimeout as pause } from 'node:timers/promises';
import { compareThroughput, printThroughput } from '../compare-throughput.ts';
import type { Bank } from './bank.ts';
import type { Contender, Mover } from './contender.ts';

export interface Load {
  /** Of each contender. */
  readonly transfers: number;
  /** Transfers at a time. */
  readonly workers: number;
}

interface Measured {
  readonly contender: Contender;
  readonly mover: Mover;
}

/**
 * Prints for each contender its throughput as a share of the first one's, the median over all goes, and its latency.
 * @throws Error when a cent is lost, or anything is open 10 s later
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
    process.stdout.write(`${load.transfers} transfers each, ${load.workers} at a time; no cent lost, nothing open\n`);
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
