/**
 * Groups the statements sent to one database into transactions. A history does not identify connections, so statements
 * with the same parent operation are assumed to share one, unless the caller has observed the connections.
 */
import { dialectOf } from '../sql/analyze.ts';
import type { Operation, RunOperation } from './model-types.ts';
import { gidOf, type SqlCommand, sqlOf } from './sql-commands.ts';

/** Transactions that one operation runs concurrently cannot be told apart, so they form one with several endings. */
export interface Transaction {
  readonly statements: RunOperation[];
  /** The number of overlapping transactions that this object represents, and how many of them have ended. */
  begun: number;
  ended: number;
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
export function isAborted({ statements, begun }: Transaction): boolean {
  if (begun > 1) return false;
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

const mayBePrepared = ({ prepare, transaction }: Branch): boolean =>
  prepare.outcome !== 'fail' && !isAborted(transaction);
const newTransaction = (): Transaction => ({ statements: [], endings: [], begun: 1, ended: 0 });

/** What the server reported about a connection in its response to a command. */
export interface ConnectionStatus {
  readonly connection: object;
  /** Whether a transaction is open after the command. */
  readonly isOpen: boolean;
}

interface Session {
  open?: Transaction | undefined;
  /** Writes without a BEGIN. They commit immediately, unless a later COMMIT shows that autocommit was off. */
  implicit: RunOperation[];
}

export class SqlTransactions {
  readonly #transactions = new Map<number, Transaction>();
  readonly #sessions = new Map<object | number | undefined, Session>();
  /** An ID can be used again after its transaction has ended. */
  readonly #branches = new Map<string | undefined, Branch[]>();

  of({ invoke }: Operation): Transaction | undefined {
    return this.#transactions.get(invoke.op);
  }

  /** The transactions that may have been prepared. */
  get branches(): Branch[] {
    return [...this.#branches.values()].flat().filter(mayBePrepared);
  }

  /** Adds commands in the order in which they were sent. A command may still be pending. */
  add(command: RunOperation, sql: SqlCommand, status?: ConnectionStatus): void {
    const owner = status?.connection ?? command.parent;
    const session = this.#sessions.get(owner) ?? { implicit: [] };
    this.#sessions.set(owner, session);
    if (status && sql.statements[0]?.verb === 'BEGIN' && dialectOf(command.name) === 'mariadb')
      endImplicitly(session, command);
    const gid = gidOf(command);
    for (const step of sql.steps) {
      const resolves = step === 'commit' || step === 'rollback';
      if (status && (status.isOpen || step === 'begin')) session.open ??= newTransaction();
      else if (step === 'begin') this.#begin(session, command, sql);
      if (step === 'prepare' && sql.verb === 'XA PREPARE') session.open ??= newTransaction();
      if (step === 'commit' && !sql.isTwoPhase && !session.open && session.implicit.length > 0) {
        session.open = newTransaction();
        for (const write of session.implicit.splice(0)) this.#join(session.open, write);
      }
      const prepared = resolves ? this.#branches.get(gid)?.findLast(mayBePrepared)?.transaction : undefined;
      const isInDoubt = prepared?.endings.every((one) => outcomeAt(one.command, command.from) !== 'ok');
      const own = resolves && sql.verb.endsWith('PREPARED') ? undefined : session.open;
      const transaction = isInDoubt ? prepared : (own ?? prepared);
      if (!transaction) continue;
      this.#join(transaction, command);
      if (resolves) transaction.endings.push({ command, commits: step === 'commit' });
      else if (step === 'prepare') this.#prepare(transaction, command, gid);
      else continue;
      if (transaction === session.open && ++transaction.ended === transaction.begun) session.open = undefined;
    }
    if (status?.isOpen === false) endImplicitly(session, command);
    if (!status && sql.writes.length > 0 && !this.of(command)) session.implicit.push(command);
  }

  /** A BEGIN after an error starts a retry. Otherwise, it starts a transaction in parallel with the open one. */
  #begin(session: Session, { from }: RunOperation, { verb }: SqlCommand): void {
    const { open } = session;
    const isHealthy = open?.statements
      .slice(-open.begun)
      .every((one) => ['ok', 'pending'].includes(outcomeAt(one, from)));
    if (open && isHealthy && verb === 'BEGIN') open.begun++;
    else session.open = newTransaction();
    session.implicit = [];
  }

  #prepare(transaction: Transaction, prepare: RunOperation, gid: string | undefined): void {
    transaction.prepare = prepare;
    if (gid !== undefined) this.#branches.set(gid, [...(this.#branches.get(gid) ?? []), { gid, prepare, transaction }]);
  }

  #join(transaction: Transaction, statement: RunOperation): void {
    if (this.of(statement) !== transaction) transaction.statements.push(statement);
    this.#transactions.set(statement.op, transaction);
  }
}

/** MySQL commits before BEGIN, a schema change or a return to autocommit mode, and rolls back after some errors. */
function endImplicitly(session: Session, command: RunOperation): void {
  session.open?.endings.push({ command, commits: command.outcome !== 'fail' });
  session.open = undefined;
}

function outcomeAt({ outcome, to = Infinity }: RunOperation, time: number): RunOperation['outcome'] {
  return to <= time ? outcome : 'pending';
}
