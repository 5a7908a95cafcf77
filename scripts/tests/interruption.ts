/** Cleans up the servers that interrupted tests leave running. */
import { sweep } from '../../src/servers/runtimes/cleanup/sweep.ts';
import { interrupted, onExit } from '../setup/cleanup-on-exit.ts';

/** Cleanup timeout in milliseconds. Three concurrent suites can leave about ten servers and containers behind. */
const limit = 30_000;

/**
 * Registers the server cleanup. Call this function before starting any suite. Cleanup tasks run in reverse order, so
 * the servers are then cleaned up after all suites have been killed.
 */
export function sweepWhenInterrupted(): void {
  onExit(async () => {
    if (interrupted.aborted) await sweep();
  }, limit);
}
