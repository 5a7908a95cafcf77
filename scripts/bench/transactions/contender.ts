/** What takes part in the comparison: a way to move money from an account in the north to one in the south. */
import type { Bank, Transfer } from './bank.ts';

export interface Contender {
  readonly name: string;
  /** The least throughput that it should have, as a share of the plain commits'. */
  readonly goal?: number;
  /** Makes the tables that it needs beside the accounts, and whatever works in the background. */
  open(world: Bank): Promise<Mover>;
}

/** A contender at work. Several transfers at a time. */
export interface Mover {
  /** Resolves when whoever has asked for it may be told that it is done, or will be. */
  move(transfer: Transfer): Promise<void>;
  /** Resolves when all that was moved has arrived; part of the time that is measured. Absent: it has when `move` resolves. */
  arrived?(): Promise<void>;
  /** What is not finished, in words: prepared transactions, open fences, unsent rows. */
  open(): Promise<readonly string[]>;
  /** Ends what works in the background. */
  close?(): Promise<void>;
}
