/** Combines the analysis of a command's SQL statements with the command's response. */
import { type Analysis, analyzeCommand, isStatement, type Statement } from '../sql/analyze.ts';
import { endsTransaction, transactionIdOf } from '../sql/predicates.ts';
import type { TableWrite } from '../sql/tables.ts';
import type { Operation } from './model-types.ts';

/** A command can contain several statements. It is described by the last that ends a transaction, or else by the last. */
export interface SqlCommand extends Analysis {
  /** The step of each statement. */
  readonly steps: readonly Statement['step'][];
  /** The last step that ends a transaction. */
  readonly ends: Statement['step'];
  /** The writes of all statements. */
  readonly writes: readonly TableWrite[];
  /** Whether the response's row count covers all writes. It omits WITH clauses and all but one statement. */
  readonly hasRowCount: boolean;
}

const commands = new WeakMap<Analysis, SqlCommand>();

/** Returns a command's SQL, or undefined if it is not a SQL command. */
export function sqlOf({ invoke }: Operation): SqlCommand | undefined {
  const { operation, value } = invoke;
  const hasSql = isStatement(operation) && Array.isArray(value) && typeof value[0] === 'string';
  return hasSql ? asCommand(analyzeCommand(invoke)) : undefined;
}

export function asCommand(analysis: Analysis): SqlCommand {
  const cached = commands.get(analysis);
  if (cached) return cached;
  const { statements, words } = analysis;
  const ending = statements.findLast(endsTransaction);
  const command: SqlCommand = {
    ...(ending ?? statements.at(-1) ?? analysis),
    statements,
    text: statements.map(({ text }) => text).join(';'),
    steps: statements.map(({ step }) => step),
    ends: ending?.step,
    writes: statements.flatMap(({ writes }) => writes),
    hasRowCount: statements.length === 1 && words[0] !== 'WITH',
  };
  commands.set(analysis, command);
  return command;
}

/** Returns the number of rows that a statement returned or changed, if it has a response. */
export const rowCountOf = ({ completion }: Operation): number | undefined => Object(completion?.value).rowCount;

/** Returns the writes in a command, unless its response shows that it changed no rows. */
export function writesOf(command: Operation): readonly TableWrite[] {
  const sql = sqlOf(command);
  return !sql || (sql.hasRowCount && rowCountOf(command) === 0) ? [] : sql.writes;
}

/** Returns whether a statement is known to have written at least one row. */
export function wroteRows(statement: Operation): boolean {
  return statement.completion?.type === 'ok' && !!sqlOf(statement)?.writes.length && rowCountOf(statement) !== 0;
}

/** Returns the ID of the transaction that a step of two-phase commit names, as the observer reports it. */
export function gidOf(command: Operation): string | undefined {
  return sqlOf(command)?.isTwoPhase ? transactionIdOf(command.invoke) : undefined;
}
