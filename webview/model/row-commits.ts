/** Finds the SQL command that committed a change to a database. */
import type { ServerState } from '../../src/common/protocol/history.ts';
import type { TableWrite } from '../../src/common/protocol/sql-statements.ts';
import {
  type Cause,
  cheapest,
  confirmedAt,
  type KnownChanges,
  maxCandidates,
  type ObservedChange,
  reportDelay,
} from './cause-matching.ts';
import { argumentsOf, parseRow, rowIdOf, tableOf } from './json-rows.ts';
import { gidOf, isWrite, sqlOf, writesOf } from './parsed-sql.ts';
import type { Operation } from './run-types.ts';
import { insertInto, recentAt, startTime } from './sorted-lists.ts';
import { commitsOf, SqlTransactions } from './sql-transactions.ts';

/** How much later than the write a journal's timestamp usually is at most, in nanoseconds. */
const journalSkew = 30e6;
/** A write that ended more than this many nanoseconds before the journal's timestamp is only a guess. */
const maxJournalSkew = 250e6;
/** The cost of each mismatch, expressed as a distance in nanoseconds from the journal's timestamp. */
const costs = {
  noRowCount: 2e6,
  otherValues: 5e6,
  unconfirmed: 10e6,
  otherRow: 20e6,
  otherTable: 150e6,
  noCommit: 300e6,
  taken: 500e6,
} as const;

export class RowCommits {
  readonly transactions = new SqlTransactions();
  /** The statements that may write, by process. */
  readonly #statements = new Map<string | undefined, Operation[]>();
  /** The steps of two-phase commit, by the key of their prepared transaction. */
  readonly #steps = new Map<string, Operation[]>();

  add(command: Operation): void {
    const sql = sqlOf(command);
    if (!sql) return;
    this.transactions.add(command, sql);
    if (sql.isTwoPhase) insertInto(this.#steps, `prepared/${gidOf(command)}`, command, startTime);
    if (sql.writes.length > 0 || sql.steps.every((step) => step === 'none'))
      insertInto(this.#statements, command.process, command, startTime);
  }

  /** @param group all the changes of the transaction that `event` belongs to */
  find({ event }: ObservedChange, known: KnownChanges, group: readonly ServerState[]): Cause | undefined {
    const { by, key, value, cause, time } = event;
    if (by) return this.#findCommit(event, known, group);
    const step = value !== null ? 'prepare' : cause === 'committed' ? 'commit' : 'rollback';
    const command = this.#steps
      .get(key)
      ?.findLast((one) => one.from <= time && one.outcome !== 'fail' && sqlOf(one)?.ends === step);
    return command && { command, isReliable: false };
  }

  #findCommit(event: ServerState, known: KnownChanges, group: readonly ServerState[]): Cause | undefined {
    const { by, key, time, since = time } = event;
    const isTaken = (command: Operation): boolean =>
      known(command).some((other) => (other.event.by && event.transaction !== undefined) || other.event.key === key);
    const commitOf = (statement: Operation): Operation | undefined => {
      const transaction = this.transactions.of(statement);
      // Among concurrent transactions, a lone change cannot be told from a statement that committed by itself.
      if (!transaction || (group.length === 1 && transaction.begun > 1)) return statement;
      const commits = commitsOf(transaction).filter(({ from }) => from >= statement.from && from <= time);
      return commits.find((commit) => commit.outcome === 'ok' && !isTaken(commit)) ?? commits.at(-1);
    };
    // No statement names a table that a trigger writes to, but the change shares its transaction with one that does.
    const writesTable = (statement: Operation): boolean =>
      writesOf(statement).some((write) => group.some((state) => canCause(write, state)));
    const ids = new Set(group.map((state) => rowIdOf(state.key).split(',')[0]));
    // An inserted row can have a generated ID, so it is also recognized by its other columns.
    const inserted = event.cause === 'insert' ? Object.values(parseRow(event.value ?? '') ?? {}) : [];
    const latest = Math.min(time, (group.at(-1)?.since ?? time) + journalSkew);
    const write = cheapest(recentAt(this.#statements.get(by) ?? [], latest, maxCandidates), (one) => {
      if (since - confirmedAt(one) > reportDelay) return Infinity;
      const [commit, writes, values] = [commitOf(one), writesTable(one), valuesIn(one)];
      const early = (this.transactions.of(one)?.statements[0] ?? one).from - since;
      const late = since - (one.to ?? one.from) - (writes ? journalSkew : 0);
      return (
        Math.max(0, early * 10, late) +
        (writes ? 0 : costs.otherTable) +
        (values.some((value) => ids.has(value)) ? 0 : costs.otherRow) +
        (values.some((value) => inserted.includes(value)) ? 0 : costs.otherValues) +
        (commit ? 0 : costs.noCommit) +
        ((writes ? isWrite(one) : one.outcome === 'ok') ? 0 : costs.unconfirmed) +
        (sqlOf(one)?.hasRowCount ? 0 : costs.noRowCount) +
        (isTaken(commit ?? one) ? costs.taken : 0)
      );
    });
    if (!write) return undefined;
    const commit = commitOf(write);
    const isRecent = since - confirmedAt(event.since === undefined ? commit : write) <= maxJournalSkew;
    const { begun = 1, prepare, endings = [] } = this.transactions.of(write) ?? {};
    // A write that is visible while its transaction is still open must have run on another connection.
    const isOutside = !prepare && endings.every(({ command }) => command.from > time);
    return {
      command: commit ?? write,
      write,
      isReliable: (!!commit || isOutside) && isRecent && begun === 1 && writesTable(write),
    };
  }
}

const statementValues = new WeakMap<Operation, string[]>();

/** Returns a statement's string parameters and literals. */
function valuesIn(statement: Operation): string[] {
  const cached = statementValues.get(statement);
  if (cached) return cached;
  const [sql = '', ...parameters] = argumentsOf(statement).filter((value) => typeof value === 'string');
  const values = [...parameters, ...sql.split("'").filter((_, i) => i % 2 === 1)];
  statementValues.set(statement, values);
  return values;
}

function canCause({ action, table }: TableWrite, { key, cause }: ServerState): boolean {
  if (table !== tableOf(key)) return false;
  const mayUpsert = action === 'INSERT INTO' && cause === 'update';
  return mayUpsert || action === 'MERGE INTO' || action.startsWith(cause.toUpperCase());
}
