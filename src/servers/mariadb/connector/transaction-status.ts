/**
 * Follows a session's transaction. MariaDB reports only whether a transaction is open, and only after a statement that
 * succeeds, so the rest is inferred from the statements and errors.
 */
import { analyze } from '../../../common/sql/analyze.ts';
import { endsTransaction } from '../../../common/sql/predicates.ts';
import { type ServerError, statusFlags } from './packets.ts';

/** ER_LOCK_DEADLOCK. */
export const deadlockError = '1213';
/** The errors that roll back the whole transaction: a deadlock, a snapshot conflict and a closed connection. */
const rollsBack: ReadonlySet<string> = new Set([deadlockError, '1020', '1927', '1053']);

export class TransactionStatus {
  #flags: number = statusFlags.autocommit;
  /** The server counts a prepared XA branch as an open transaction until its session resolves it. */
  #isPrepared = false;

  get isOpen(): boolean {
    return (this.#flags & statusFlags.inTransaction) !== 0 && !this.#isPrepared;
  }

  get isAutocommit(): boolean {
    return (this.#flags & statusFlags.autocommit) !== 0;
  }

  /** Handles a statement that succeeded, and returns tags for the transaction boundaries that it crossed. */
  completed(flags: number, verb = ''): string[] {
    const wasOpen = this.isOpen;
    this.#flags = flags;
    this.#isPrepared = (this.#isPrepared || verb === 'XA PREPARE') && (flags & statusFlags.inTransaction) !== 0;
    // BEGIN implicitly commits an open transaction, as do statements such as CREATE TABLE.
    if (verb === 'BEGIN' && wasOpen) return ['COMMIT', 'BEGIN'];
    if (verb === 'BEGIN' || endsTransaction(analyze(verb, 'mariadb'))) return [verb];
    if (wasOpen === this.isOpen) return [];
    return [wasOpen ? 'COMMIT' : 'BEGIN'];
  }

  failed({ code }: Pick<ServerError, 'code'>): void {
    if (rollsBack.has(code)) this.#flags &= ~statusFlags.inTransaction;
  }
}
