/** Groups the statements sent to one database by their transaction, and follows prepared transactions across connections. */
import { dialectOf } from '../sql/analyze.ts';
import type { Operation, RunOperation } from './model-types.ts';
import { appendTo, insertSorted, startTime } from './sorted-lists.ts';
import { gidOf, sqlOf } from './sql-commands.ts';

export interface Transaction {
  readonly statements: RunOperation[];
  prepare?: RunOperation;
  /** Every attempt to commit or roll back, including those that failed or have no response. */
  readonly endings: { readonly command: RunOperation; readonly commits: boolean }[];
}

export interface Branch {
  readonly gid: string;
  readonly prepare: RunOperation;
  readonly transaction: Transaction;
}

/** Returns whether an error aborted a transaction. Postgres then treats COMMIT and PREPARE as a rollback. */
export function isAborted({ statements }: Transaction): boolean {
  const last = statements.findLast((one) =>
    one.outcome === 'fail' ? !sqlOf(one)?.ends : sqlOf(one)?.steps.includes('rollback-to-savepoint'),
  );
  return last?.outcome === 'fail' && dialectOf(last.name) === 'postgres';
}

/** Returns the commands that may have committed a transaction. */
export function commitsOf(transaction: Transaction): RunOperation[] {
  if (isAborted(transaction)) return [];
  return transaction.endings
    .filter(({ command, commits }) => commits && command.outcome !== 'fail')
    .map(({ command }) => command);
}

/** Returns the ending that succeeded, or else the last one whose outcome is unknown. */
export function endingOf({ endings }: Transaction): Transaction['endings'][number] | undefined {
  return (
    endings.find(({ command }) => command.outcome === 'ok') ??
    endings.findLast(({ command }) => command.outcome !== 'fail')
  );
}

/** Returns whether a transaction has been neither ended nor prepared. */
export const isOpen = ({ endings, prepare }: Transaction): boolean => endings.length === 0 && !prepare;

const mayBePrepared = ({ prepare, transaction }: Branch): boolean =>
  prepare.outcome !== 'fail' && !isAborted(transaction);

export class SqlTransactions {
  readonly #byId = new Map<number, Transaction>();
  readonly #byStatement = new Map<number, Transaction>();
  readonly #byConnection = new Map<number | undefined, Transaction>();
  /** An ID can be used again after its transaction has ended. */
  readonly #branches = new Map<string | undefined, Branch[]>();

  of({ invoke }: Operation): Transaction | undefined {
    return this.#byStatement.get(invoke.op);
  }

  /** The transactions that may have been prepared. */
  get branches(): Branch[] {
    return [...this.#branches.values()].flat().filter(mayBePrepared);
  }

  /** Adds commands in the order in which they were sent. A command may still be pending. */
  sent(command: RunOperation): void {
    const { ends, verb = '' } = sqlOf(command) ?? {};
    // XA START may have been sent outside any operation, and is then not recorded.
    const { transaction: id = verb === 'XA PREPARE' ? command.op : undefined, connection } = command.invoke;
    const gid = gidOf(command);
    // MySQL commits at BEGIN.
    const previous = id === command.op ? this.#byConnection.get(connection) : undefined;
    if (previous && isOpen(previous) && dialectOf(command.name) === 'mariadb')
      previous.endings.push({ command, commits: true });
    const resolves = ends === 'commit' || ends === 'rollback';
    const own = id === undefined || verb.endsWith('PREPARED') ? undefined : this.#withId(id);
    const transaction = own ?? (resolves ? this.#branches.get(gid)?.findLast(mayBePrepared)?.transaction : undefined);
    if (!transaction) return;
    this.#join(transaction, command);
    if (resolves) transaction.endings.push({ command, commits: ends === 'commit' });
    if (ends !== 'prepare') return;
    transaction.prepare = command;
    if (gid !== undefined) appendTo(this.#branches, gid, { gid, prepare: command, transaction });
  }

  /** MySQL begins a transaction when autocommit is off, commits at a schema change, and rolls back after some errors. */
  completed(command: RunOperation): void {
    const [before, after] = [command.invoke.transaction, command.completion?.transaction];
    if (!sqlOf(command) || sqlOf(command)?.ends || before === after) return;
    if (before !== undefined) this.#withId(before).endings.push({ command, commits: command.outcome !== 'fail' });
    else if (after !== undefined) this.#join(this.#withId(after), command);
  }

  #withId(id: number): Transaction {
    const transaction = this.#byId.get(id) ?? { statements: [], endings: [] };
    this.#byId.set(id, transaction);
    return transaction;
  }

  #join(transaction: Transaction, statement: RunOperation): void {
    insertSorted(transaction.statements, statement, startTime);
    this.#byStatement.set(statement.op, transaction);
    this.#byConnection.set(statement.invoke.connection, transaction);
  }
}
