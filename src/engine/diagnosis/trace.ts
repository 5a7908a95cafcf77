/** Labels the run model's commands for a diagnosis, and classifies their responses. */

import { commandRole, hasTrait } from '../../common/commands/traits.ts';
import type { Completion, Invoke, SourceLine } from '../../common/protocol/history.ts';
import { effectOf } from '../../common/run-model/command-classification.ts';
import { argumentsOf } from '../../common/run-model/json-rows.ts';
import type { Operation, RunOperation } from '../../common/run-model/model-types.ts';
import { endOf, wasRefused } from '../../common/run-model/operations.ts';
import type { RunModel } from '../../common/run-model/run-model.ts';
import { rowCountOf } from '../../common/run-model/sql-commands.ts';
import { type Analysis, analyzeCommand, isStatement } from '../../common/sql/analyze.ts';
import { countsRows } from '../../common/sql/predicates.ts';
import { sqlRole } from '../../common/sql/roles.ts';
import { commandPhrase } from '../../common/verdicts/display-names.ts';

/** A command without the data of a particular run. */
export interface CommandShape {
  readonly operation: string;
  /** The display name, such as 'SET', 'UPDATE account' or 'refund'. */
  readonly name: string;
  /** The SQL statement or script, if any. */
  readonly code: string;
  /** Has an empty verb unless the command is a SQL statement. */
  readonly sql: Analysis;
  /** Equal for commands that differ only in their data. */
  readonly signature: string;
  /** 'empty' is a response of nil, 0 or no rows. 'unknown' is an error that leaves the command's effect uncertain. */
  readonly outcome: 'ok' | 'empty' | 'rejected' | 'unknown' | 'pending';
  line: SourceLine | undefined;
}

export interface Command extends CommandShape, Omit<RunOperation, keyof CommandShape> {
  readonly task: Task;
  /** For a call to another process, the completion of the operation that handled it. */
  readonly handled: Completion | undefined;
}

/** An operation that a process handled, such as `acquire` or `confirm`. */
export interface Task extends RunOperation {
  readonly commands: Command[];
}

export function labeledTasks(run: RunModel): Task[] {
  return [...run.operations.values()]
    .filter(({ service }) => service === undefined)
    .map((operation) => {
      const task: Task = { ...operation, commands: [] };
      for (const child of run.childrenOf(task).filter(({ service }) => service !== undefined))
        task.commands.push({ ...child, ...shapeOf(child), task, handled: run.childrenOf(child)[0]?.completion });
      return task;
    });
}

function shapeOf(command: RunOperation): CommandShape {
  const { invoke, name: operation, service, args, line } = command;
  const sql = analyzeCommand(invoke);
  const hasCode = isStatement(operation) || hasTrait(operation, 'script');
  const code = hasCode && Array.isArray(args) ? String(args[0]).slice(0, 400) : '';
  const signature = `${operation} ${service} ${code.replace(/\d+/g, '0')}`;
  return { operation, name: nameOf(invoke), code, sql, signature, outcome: outcomeOf(command, sql), line };
}

export function nameOf({ operation, value }: Pick<Invoke, 'operation' | 'value'>): string {
  if (operation.startsWith('call ')) return operation.slice('call '.length);
  const { verb, table } = analyzeCommand({ operation, value });
  return table ? `${verb} ${table}` : commandPhrase({ operation, value });
}

function outcomeOf(command: RunOperation, sql: Analysis): CommandShape['outcome'] {
  const { invoke, completion } = command;
  if (!completion) return 'pending';
  if (completion.type !== 'ok') return completion.type === 'fail' ? 'rejected' : 'unknown';
  // These commands return no value when they succeed.
  if (/^rocketmq\.(ack|commit|rollback)$/.test(invoke.operation)) return 'ok';
  const noRows = rowCountOf(command) === 0 && countsRows(sql);
  return noRows || wasRefused(command) ? 'empty' : 'ok';
}

export const hasFailed = ({ outcome }: CommandShape): boolean => outcome === 'unknown' || outcome === 'rejected';
export const isRead = ({ operation, name, code }: CommandShape): boolean =>
  ['GET', 'XA RECOVER'].includes(name) || hasTrait(operation, 'readonly') || effectOf(operation, code) === 'reads';
export const boundaries: readonly string[] = ['BEGIN', 'COMMIT', 'ROLLBACK'];
export const isBoundary = ({ sql }: CommandShape): boolean => boundaries.includes(sql.verb);
export const isQuery = ({ sql }: CommandShape): boolean => sql.kind === 'query';
const roleOf = ({ operation, sql }: CommandShape): string =>
  isStatement(operation) ? sqlRole(sql) : commandRole(operation);
export const isChange = (one: CommandShape): boolean =>
  one.outcome === 'ok' && roleOf(one) === 'write' && !isRead(one) && !isQuery(one) && one.sql.verb !== 'DO';

/** Returns the key or table that a command acts on. */
export const subjectOf = ({ key, sql }: Command): string | undefined =>
  key ?? (countsRows(sql) ? sql.table : undefined);

/** Returns whether a timer or background thread sent the command after its operation had ended. */
export const isBackground = ({ invoke, task }: Command): boolean => invoke.time > endOf(task);

export function isSameRequest({ invoke: a }: Operation, { invoke: b }: Operation): boolean {
  return a.operation === b.operation && a.service === b.service && JSON.stringify(a.value) === JSON.stringify(b.value);
}

export const parametersOf = (command: Command): unknown[] => argumentsOf(command).slice(1);

/** Statements on one table are taken to use different rows if both have text parameters and share none. */
export function isSameData(a: Command, b: Command): boolean {
  if (subjectOf(a) === undefined || subjectOf(a) !== subjectOf(b)) return false;
  if (a.key !== undefined) return true;
  const [ours, theirs] = [rowIdsOf(a), rowIdsOf(b)];
  return (
    a.service === b.service && (ours.length === 0 || theirs.length === 0 || ours.some((id) => theirs.includes(id)))
  );
}

/** Returns the parameters that may identify the row of a SQL statement. */
export const rowIdsOf = (command: Command): string[] =>
  isStatement(command.operation) ? parametersOf(command).filter((one) => typeof one === 'string') : [];

/** Returns the commands that a command's operation sent in the same transaction. There are none in autocommit mode. */
export function transactionAround(run: RunModel, command: Command): Command[] {
  const transaction = run.transactionOf(command);
  return transaction ? command.task.commands.filter((one) => run.transactionOf(one) === transaction) : [];
}

/** Returns the commands that the same operation, or the same background work, sent after a command had ended. */
export function following(command: Command): Command[] {
  return command.task.commands.filter(
    (one) => one.from >= endOf(command) && isBackground(one) === isBackground(command),
  );
}
