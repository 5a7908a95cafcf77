/** Attributes a violation to an operation and a source line. */
import type { HistoryEvent, ServerState, SourceLine } from '../../../common/protocol/history.ts';
import type { Interval } from '../../../common/run-model/fault-intervals.ts';
import { lastCommandOf, lineOf, type Operation, type Operations } from '../../../common/run-model/operations.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import type { Text } from '../../../common/text/text.ts';
import type { Proof, Subjects } from './check-result.ts';

/** The cause of a violation and, if known, the operation responsible for it. */
export interface Explanation extends Subjects {
  readonly cause: Text;
  /** The ID of the operation that caused the violation. */
  readonly guilty?: number;
  readonly line?: SourceLine;
  readonly advice?: Text | undefined;
}

/** Attributes a violation to an operation. The result includes the operation's source line, if known. */
export function blame(operations: Operations, op: number | undefined): Omit<Explanation, 'cause'> {
  if (op === undefined) return {};
  const line = lineOf(operations, op);
  return line === undefined ? { guilty: op } : { guilty: op, line };
}

/**
 * Attributes a violation to the last command in `commands`, and lists the operations that sent the commands. Pass
 * undefined for a command that could not be identified.
 */
export function blameCommands(run: RunModel, ...commands: readonly (Operation | undefined)[]): Proof {
  const senders = new Set(commands.flatMap((command) => command?.invoke.parent ?? []));
  return { operations: [...senders], ...blame(run.operations, commands.at(-1)?.invoke.op) };
}

/** Like {@link blameCommands}, for the statements that wrote the given rows. */
export function blameWrites(run: RunModel, ...states: readonly ServerState[]): Proof {
  const keys = [...new Set(states.map(({ key }) => key))];
  return { ...blameCommands(run, ...states.map((state) => run.writeOf(state))), keys };
}

/** Attributes a violation to an operation's last command, or to the operation itself if it sent none. */
export function blameLastCommand(run: RunModel, op: number): Proof {
  return blame(run.operations, lastCommandOf(run.operations, op));
}

/** Cites an operation as the evidence, and blames one of its commands, by default the last. */
export function blameOperation(run: RunModel, op: number, command = lastCommandOf(run.operations, op)): Proof {
  return { operations: [op], ...blame(run.operations, command) };
}

/**
 * Blames the last recovery pass that returned without resolving what `opening` left behind. The command that prepared a
 * transaction is correct, so it is blamed only if no pass began after it.
 */
export function blameRecovery(run: RunModel, opening: Operation | undefined): Proof {
  const proof = blameCommands(run, opening);
  const since = opening?.invoke.time ?? Number.POSITIVE_INFINITY;
  const pass = run.requests.findLast(
    ({ name, from, outcome }) => name === 'recover' && outcome === 'ok' && from > since,
  );
  return pass ? { operations: [...(proof.operations ?? []), pass.op], ...blameLastCommand(run, pass.op) } : proof;
}

/** Returns the time that an operation took. The interval of a pending operation is empty. */
export function intervalOf({ invoke, completion }: Operation): Interval {
  return { from: invoke.time, to: (completion ?? invoke).time };
}

export interface OperationLine {
  readonly op: number;
  readonly process: string;
  readonly line: SourceLine;
}

/** Returns each operation's source line, preferring the line of the last command that it sent. */
export function sourceLinesOf(events: readonly HistoryEvent[], ops: readonly number[]): OperationLine[] {
  if (ops.length === 0) return [];
  const run = runModelOf(events);
  return ops.flatMap((op) => {
    const operation = run.operations.get(op);
    const line =
      run.childrenOf(op).findLast((one) => one.line)?.line ?? operation?.completion?.line ?? operation?.invoke.line;
    return operation && line ? [{ op, process: operation.process, line }] : [];
  });
}
