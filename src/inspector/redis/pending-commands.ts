/**
 * Counts the in-flight commands for each lock. The tracker needs this count because a sample can show a command's
 * effect before the reply arrives.
 */
import { hasTrait, isWritingScript } from '../../common/commands/traits.ts';
import { BoundedMap } from '../locks/bounded-map.ts';
import type { Command, Connection } from '../traffic.ts';
import { translations } from './command-effects.ts';
import { argsOf, databaseOf, isNx, nameOf } from './command-fields.ts';
import type { RedisLock } from './lock.ts';
import type { LockTable } from './lock-table.ts';
import { keysOfCall } from './scripts.ts';

export class PendingCommands {
  readonly #pending = new BoundedMap<Command, RedisLock[]>(10_000, (locks) => {
    for (const lock of locks) lock.pending--;
  });
  readonly #table: LockTable;

  constructor(table: LockTable) {
    this.#table = table;
  }

  add(command: Command): void {
    if (command.key === undefined || !this.#table.named(command.key)) return;
    const locks = this.#locksAtRisk(command);
    for (const lock of locks) lock.pending++;
    if (locks.length > 0) this.#pending.set(command, locks);
  }

  /**
   * Returns the locks that a command may release or renew. Samples of these locks are ignored until the reply arrives.
   * Acquisition attempts are excluded, because a contended lock nearly always has an attempt in flight.
   */
  #locksAtRisk(command: Command): RedisLock[] {
    const name = nameOf(command);
    const args = argsOf(command);
    const find = (keys: string[]): RedisLock[] =>
      keys.flatMap((key) => this.#table.get(databaseOf(command.connection), key) ?? []);
    if (isWritingScript(command.operation))
      return find(keysOfCall(args)).filter(({ holds }) => holds.some(({ owner }) => args.includes(owner.token)));
    if (!translations.has(name) || hasTrait(command.operation, 'claims') || (name === 'set' && args.some(isNx)))
      return [];
    return find(hasTrait(command.operation, 'onlyKeys') ? args : args.slice(0, 1));
  }

  /** Returns whether another connection is waiting for the reply to a command that may change the lock. */
  hasOthers(lock: RedisLock, own: Connection): boolean {
    return [...this.#pending].some(([{ connection }, locks]) => connection !== own && locks.includes(lock));
  }

  settle(command: Command): RedisLock[] | undefined {
    const locks = this.#pending.size > 0 ? this.#pending.get(command) : undefined;
    if (!locks) return undefined;
    this.#pending.delete(command);
    for (const lock of locks) lock.pending--;
    return locks;
  }

  abandon(hasNoReply: (command: Command) => boolean): void {
    for (const command of this.#pending.keys()) {
      if (!hasNoReply(command)) continue;
      for (const hold of this.settle(command)?.flatMap(({ holds }) => holds) ?? []) hold.uncertain = true;
    }
  }
}
