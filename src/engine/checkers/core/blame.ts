/** Attributes a violation to an operation and a source line. */
import type { HistoryEvent, SourceLine } from '../../../common/protocol/history.ts';
import type { Text } from '../../../common/protocol/text.ts';
import { lineOf, type Operation, type Operations, operationsOf } from '../../../common/run-model/operations.ts';
import type { CheckResult } from './check-result.ts';

/** The cause of a violation and, if known, the operation responsible for it. */
export interface Explanation {
  readonly cause: Text;
  /** The ID of the operation that caused the violation. */
  readonly guilty?: number;
  readonly line?: SourceLine;
}

/** Attributes a violation to an operation. The result includes the operation's source line, if known. */
export function blame(operations: Operations, op: number): Omit<Explanation, 'cause'> {
  const line = lineOf(operations, op);
  return line === undefined ? { guilty: op } : { guilty: op, line };
}

/**
 * Attributes a violation to the last command in `commands`, and lists the operations that sent the commands. Pass
 * undefined for a command that could not be identified.
 */
export function blameCommands(
  operations: Operations,
  ...commands: readonly (Operation | undefined)[]
): Pick<CheckResult, 'operations' | 'guilty' | 'line'> {
  const last = commands.at(-1);
  const senders = new Set(commands.flatMap((command) => command?.invoke.parent ?? []));
  return { operations: [...senders], ...(last && blame(operations, last.invoke.op)) };
}

export interface OperationLine {
  readonly op: number;
  readonly process: string;
  readonly line: SourceLine;
}

/** Returns each operation's source line, preferring the line of the last command that it sent. */
export function sourceLinesOf(events: readonly HistoryEvent[], ops: readonly number[]): OperationLine[] {
  if (ops.length === 0) return [];
  const operations = operationsOf(events);
  const last = new Map<number, SourceLine>();
  for (const { invoke } of operations.values()) {
    if (invoke.parent !== undefined && invoke.line) last.set(invoke.parent, invoke.line);
  }
  return ops.flatMap((op) => {
    const operation = operations.get(op);
    const line = last.get(op) ?? operation?.completion?.line ?? operation?.invoke.line;
    return operation && line ? [{ op, process: operation.invoke.process, line }] : [];
  });
}
