/** Combines the analysis of a command's SQL statements with the command's response. */
import type { Invoke } from '../protocol/history.ts';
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

const commands = new WeakMap<Analysis | Invoke, SqlCommand>();

/** Returns a command's SQL, or undefined if it is not a SQL command. */
export function sqlOf({ invoke }: Operation): SqlCommand | undefined {
  const cached = commands.get(invoke);
  if (cached) return cached;
  const { operation, value } = invoke;
  if (!isStatement(operation) || !Array.isArray(value) || typeof value[0] !== 'string') return undefined;
  const analysis = analyzeCommand(invoke);
  const command = commands.get(analysis) ?? asCommand(analysis);
  commands.set(analysis, command).set(invoke, command);
  return command;
}

export function asCommand(analysis: Analysis): SqlCommand {
  const { statements, words } = analysis;
  const ending = statements.findLast(endsTransaction);
  return {
    ...(ending ?? statements.at(-1) ?? analysis),
    statements,
    text: statements.map(({ text }) => text).join(';'),
    steps: statements.map(({ step }) => step),
    ends: ending?.step,
    writes: statements.flatMap(({ writes }) => writes),
    hasRowCount: statements.length === 1 && words[0] !== 'WITH',
  };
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
