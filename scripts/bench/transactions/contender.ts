/** An implementation to benchmark, which transfers money from the north database to the south database. */
import type { Bank, Transfer } from './bank.ts';

export interface Contender {
  readonly name: string;
  /** Target throughput, as a fraction of the plain-commit baseline. */
  readonly goal?: number;
  /** Creates any additional tables and starts background tasks. */
  open(world: Bank): Promise<Mover>;
}

/** A running contender. Supports concurrent transfers. */
export interface Mover {
  /** Resolves once the transfer has completed or is guaranteed to complete. */
  move(transfer: Transfer): Promise<void>;
  /**
   * Resolves once every transfer has been credited. The measured time includes this wait. Omit this method if `move`
   * already waits until the account is credited.
   */
  arrived?(): Promise<void>;
  /** Describes any unfinished work, such as prepared transactions, pending TCC branches and unsent messages. */
  open(): Promise<readonly string[]>;
  /** Stops background tasks. */
  close?(): Promise<void>;
}

/** Repeats a transaction for as long as it fails with the given error. */
export async function retryOn(aborted: new (...args: never[]) => Error, run: () => Promise<unknown>): Promise<void> {
  await run().catch((error) => (error instanceof aborted ? retryOn(aborted, run) : Promise.reject(error)));
}
