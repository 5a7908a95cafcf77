/** Finds the SQL command that committed a change to a database. */
import type { ServerState } from '../protocol/history.ts';
import type { TableWrite } from '../sql/tables.ts';
import { type Cause, cheapest, confirmedAt, type KnownChanges, maxCandidates, reportDelay } from './cause-matching.ts';
import { argumentsOf, parseRow, rowIdOf, tableOf } from './json-rows.ts';
import type { Change, RunOperation } from './model-types.ts';
import { insertInto, recentAt, startTime } from './sorted-lists.ts';
import { gidOf, rowCountOf, sqlOf, writesOf, wroteRows } from './sql-commands.ts';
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
  moreRows: 20e6,
  otherTable: 150e6,
  noCommit: 300e6,
  taken: 500e6,
} as const;

export class RowCommits {
  readonly transactions = new SqlTransactions();
  /** The statements that may write, by process. */
  readonly #statements = new Map<string | undefined, RunOperation[]>();
  /** The writes, by their process and each of their values. */
  readonly #writesByValue = new Map<string, RunOperation[]>();
  /** The steps of two-phase commit, by the key of their prepared transaction. */
  readonly #steps = new Map<string, RunOperation[]>();

  add(command: RunOperation): void {
    const sql = sqlOf(command);
    if (!sql) return;
    this.transactions.sent(command);
    if (sql.isTwoPhase) insertInto(this.#steps, `prepared/${gidOf(command)}`, command, startTime);
    if (sql.writes.length > 0 || sql.steps.every((step) => step === undefined))
      insertInto(this.#statements, command.process, command, startTime);
    for (const value of sql.writes.length > 0 ? valuesIn(command) : [])
      insertInto(this.#writesByValue, `${command.process} ${value}`, command, startTime);
  }

  /** @param group all the changes of the transaction that `state` belongs to */
  find({ state }: Change, known: KnownChanges, group: readonly ServerState[]): Cause | undefined {
    const { by, key, value, cause, time } = state;
    if (by) return this.#findCommit(state, known, group);
    const step = value !== null ? 'prepare' : cause === 'committed' ? 'commit' : 'rollback';
    const command = this.#steps
      .get(key)
      ?.findLast((one) => one.from <= time && one.outcome !== 'fail' && sqlOf(one)?.ends === step);
    return command && { command, isReliable: false };
  }

  /**
   * Finds the statement that wrote a row.
   * @param first the statement that made the first change of the row's transaction, if known
   */
  writeOf(state: ServerState, first: RunOperation | undefined): RunOperation | undefined {
    const { key, time, since = time } = state;
    const writesTable = (one: RunOperation): boolean =>
      one.outcome !== 'fail' && writesOf(one).some(({ table }) => table === tableOf(key));
    const isRecent = (one: RunOperation): boolean => since - confirmedAt(one) <= maxJournalSkew;
    const statements = first ? (this.transactions.of(first)?.statements ?? [first]) : [];
    // Scanning a long transaction for each of its rows would take quadratic time.
    const own = statements.length > maxCandidates ? [] : statements.filter(writesTable);
    const writes = own.length > 0 ? own : this.#candidates(state, since).filter(isRecent).filter(writesTable);
    const named = writes.filter(({ args }) => JSON.stringify(args).includes(rowIdOf(key)));
    const isSent = ({ from }: RunOperation): boolean => from <= since;
    return named.findLast(isSent) ?? writes.findLast(isSent) ?? named[0] ?? writes[0];
  }

  /** Returns the writer's latest statements. A write that names the row counts even if many others overtook it. */
  #candidates({ by, key, time, since = time }: ServerState, latest: number): RunOperation[] {
    const lists = [this.#writesByValue.get(`${by} ${rowIdOf(key).split(',')[0]}`), this.#statements.get(by)];
    const isRecent = (one: RunOperation): boolean => since - confirmedAt(one) <= reportDelay;
    return [...new Set(lists.flatMap((list = []) => recentAt(list, latest, maxCandidates).filter(isRecent)))].sort(
      (a, b) => a.from - b.from,
    );
  }

  #findCommit(state: ServerState, known: KnownChanges, group: readonly ServerState[]): Cause | undefined {
    const { key, time, since = time } = state;
    const isTaken = (command: RunOperation): boolean =>
      known(command).some((other) => (other.state.by && state.transaction !== undefined) || other.state.key === key);
    const commitOf = (statement: RunOperation): RunOperation | undefined => {
      const transaction = this.transactions.of(statement);
      if (!transaction) return statement;
      const commits = commitsOf(transaction).filter(({ from }) => from >= statement.from && from <= time);
      return commits.find((commit) => commit.outcome === 'ok' && !isTaken(commit)) ?? commits.at(-1);
    };
    // No statement names a table that a trigger writes to, but the change shares its transaction with one that does.
    const isObserved = (write: TableWrite): boolean => group.some((state) => canCause(write, state));
    const writesTable = (statement: RunOperation): boolean => writesOf(statement).some(isObserved);
    const ids = new Set(group.map((state) => rowIdOf(state.key).split(',')[0]));
    // An inserted row can have a generated ID, so it is also recognized by its other columns.
    const inserted = state.cause === 'insert' ? Object.values(parseRow(state.value ?? '') ?? {}) : [];
    const latest = Math.min(time, (group.at(-1)?.since ?? time) + journalSkew);
    const write = cheapest(this.#candidates(state, latest), (one) => {
      const [commit, writes, values] = [commitOf(one), writesTable(one), valuesIn(one)];
      const early = (this.transactions.of(one)?.statements[0] ?? one).from - since;
      const late = since - (one.to ?? one.from) - (writes ? journalSkew : 0);
      const namesRow = values.some((value) => ids.has(value));
      return (
        // A slow observer delays all timestamps, so lateness says less about a write that names the row.
        Math.max(0, early * 10, writes && namesRow ? late / 2 : late) +
        (writes ? 0 : costs.otherTable) +
        (namesRow ? 0 : costs.otherRow) +
        (values.some((value) => inserted.includes(value)) ? 0 : costs.otherValues) +
        (writes && sqlOf(one)?.hasRowCount && (rowCountOf(one) ?? 0) > group.length ? costs.moreRows : 0) +
        (commit ? 0 : costs.noCommit) +
        ((writes ? wroteRows(one) : one.outcome === 'ok') ? 0 : costs.unconfirmed) +
        // Without a row count, only the changes can show that each of a statement's writes took effect.
        (sqlOf(one)?.hasRowCount || (writes && writesOf(one).every(isObserved)) ? 0 : costs.noRowCount) +
        (isTaken(commit ?? one) ? costs.taken : 0)
      );
    });
    if (!write) return undefined;
    const commit = commitOf(write);
    const isRecent = since - confirmedAt(state.since === undefined ? commit : write) <= maxJournalSkew;
    return { command: commit ?? write, write, isReliable: !!commit && isRecent && writesTable(write) };
  }
}

const statementValues = new WeakMap<RunOperation, string[]>();

/** Returns a statement's string parameters and literals. */
function valuesIn(statement: RunOperation): string[] {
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
