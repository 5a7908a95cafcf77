/** Tests that are interrupted cannot end the servers that they have started. */
import { sweep } from '../../src/runtimes/cleanup/sweep.ts';
import { interrupted, onExit } from '../setup/cleanup-on-exit.ts';

/** Three suites have some ten servers and containers between them, ms. */
const limit = 30_000;

/** To be called before any suite is run: what is undone last finds all of them dead. */
export function sweepWhenInterrupted(): void {
  onExit(async () => {
    if (interrupted.aborted) await sweep();
  }, limit);
}
