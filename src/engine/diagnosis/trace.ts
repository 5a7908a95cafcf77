/** Groups a history into the operations that processes handled and the commands that each operation sent. */

import { effectOf, isStatement } from '../../common/protocol/command-classification.ts';
import type { Completion, HistoryEvent, Invoke, SourceLine } from '../../common/protocol/history.ts';
import { childrenOf, type Operation, operationsOf, wasRefused } from '../../common/run-model/operations.ts';
import { commandPhrase } from '../checkers/core/message-formatting.ts';

/** A command without the data of a particular run. */
export interface Step {
  readonly operation: string;
  /** The display name, such as 'SET', 'UPDATE account' or 'refund'. */
  readonly name: string;
  /** The SQL statement or script, if any. */
  readonly code: string;
  /** Equal for commands that differ only in their data. */
  readonly signature: string;
  /** 'empty' is a response of nil, 0 or no rows. 'unknown' is an error that leaves the command's effect uncertain. */
  readonly outcome: 'ok' | 'empty' | 'rejected' | 'unknown' | 'pending';
  line: SourceLine | undefined;
}

export interface Command extends Step, Operation {
  readonly task: Task;
  /** For a call to another process, the completion of the operation that handled it. */
  readonly handled: Completion | undefined;
}

/** An operation that a process handled, such as `acquire` or `confirm`. */
export interface Task extends Operation {
  readonly commands: Command[];
}

export function tasksOf(events: readonly HistoryEvent[]): Task[] {
  const operations = operationsOf(events);
  return [...operations.values()]
    .filter(({ invoke }) => invoke.service === undefined)
    .map((operation) => {
      const task: Task = { ...operation, commands: [] };
      for (const child of childrenOf(operations, task.invoke.op)) {
        if (child.invoke.service === undefined) continue;
        const handled = childrenOf(operations, child.invoke.op)[0]?.completion;
        task.commands.push({ ...child, ...stepOf(child), task, handled });
      }
      return task;
    });
}

function stepOf(command: Operation): Step {
  const { operation, service, value, line } = command.invoke;
  const hasCode = isStatement(operation) || /\.eval(sha)?$/.test(operation);
  const code = hasCode && Array.isArray(value) ? String(value[0]).slice(0, 400) : '';
  const signature = `${operation} ${service} ${code.replace(/\d+/g, '0')}`;
  return { operation, name: nameOf(command.invoke), code, signature, outcome: outcomeOf(command), line };
}

export function nameOf({ operation, value }: Pick<Invoke, 'operation' | 'value'>): string {
  if (operation.startsWith('call ')) return operation.slice('call '.length);
  const verb = commandPhrase({ operation, value });
  if (!isStatement(operation) || !Array.isArray(value)) return verb;
  const table = /\b(?:from|into|update)\s+["`]?([\w.]+)/i.exec(String(value[0]))?.[1];
  return table ? `${verb} ${table}` : verb;
}

function outcomeOf(command: Operation): Step['outcome'] {
  const { invoke, completion } = command;
  if (!completion) return 'pending';
  if (completion.type !== 'ok') return completion.type === 'fail' ? 'rejected' : 'unknown';
  // These commands return no value when they succeed.
  if (/^rocketmq\.(ack|commit|rollback)$/.test(invoke.operation)) return 'ok';
  const noRows = rowCountOf(completion.value) === 0 && returnsRows(commandPhrase(invoke));
  return noRows || wasRefused(command) ? 'empty' : 'ok';
}

export const rowCountOf = (value: unknown): number | undefined => (value as { rowCount?: number } | null)?.rowCount;
export const returnsRows = (name: string): boolean => /^(SELECT|INSERT|UPDATE|DELETE|WITH|XA RECOVER)\b/.test(name);
export const endOf = ({ completion }: Operation): number => completion?.time ?? Number.POSITIVE_INFINITY;
export const hasFailed = ({ outcome }: Step): boolean => outcome === 'unknown' || outcome === 'rejected';
export const isRead = ({ operation, name, code }: Step): boolean =>
  /^(GET|SYNC|XA RECOVER)$/.test(name) || effectOf(operation, code) === 'reads';
export const isBoundary = ({ operation, name }: Step): boolean =>
  isStatement(operation) && /^(BEGIN|START|COMMIT|ROLLBACK)$/.test(name);
export const isQuery = ({ name }: Step): boolean => /^(SELECT|XA RECOVER)/.test(name);
export const isChange = (step: Step): boolean =>
  step.outcome === 'ok' &&
  !isRead(step) &&
  !isBoundary(step) &&
  !isQuery(step) &&
  !(isStatement(step.operation) && /^(SET|DO)$/.test(step.name));

/** Returns the key or table that a command acts on. */
export const subjectOf = ({ invoke, name }: Command): string | undefined =>
  invoke.key ?? (returnsRows(name) && !name.startsWith('XA ') ? name.split(' ')[1] : undefined);

/** Returns whether a timer or background thread sent the command after its operation had ended. */
export const isBackground = ({ invoke, task }: Command): boolean => invoke.time > endOf(task);

export function isSameRequest({ invoke: a }: Operation, { invoke: b }: Operation): boolean {
  return a.operation === b.operation && a.service === b.service && JSON.stringify(a.value) === JSON.stringify(b.value);
}

export const parametersOf = ({ invoke: { value } }: Command): unknown[] => (Array.isArray(value) ? value.slice(1) : []);

/** Statements on one table are taken to use different rows if both have text parameters and share none. */
export function isSameData(a: Command, b: Command): boolean {
  if (subjectOf(a) === undefined || subjectOf(a) !== subjectOf(b)) return false;
  if (a.invoke.key !== undefined) return true;
  const [ours, theirs] = [rowIdsOf(a), rowIdsOf(b)];
  return (
    a.invoke.service === b.invoke.service &&
    (ours.length === 0 || theirs.length === 0 || ours.some((id) => theirs.includes(id)))
  );
}

/** Returns the parameters that may identify the row of a SQL statement. */
export const rowIdsOf = (command: Command): string[] =>
  isStatement(command.operation) ? parametersOf(command).filter((one) => typeof one === 'string') : [];

/** Returns the time by which other clients could see a write. In a transaction, that is the time of the commit. */
export function visibleAt(write: Command): number {
  const ending = write.task.commands.find(
    (one) => one.invoke.time > write.invoke.time && one.invoke.service === write.invoke.service && isBoundary(one),
  );
  return endOf(ending?.name === 'COMMIT' ? ending : write);
}
