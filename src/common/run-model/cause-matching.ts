/** Types and helpers for matching a server's changes to the commands that caused them. */
import type { Change, FaultInterval, RunOperation } from './model-types.ts';

/** The parts of the run model that matching depends on. */
export interface MatchedRun {
  readonly start: number;
  faultsOf(kind: FaultInterval['kind']): readonly FaultInterval[];
  parentOf(command: RunOperation): RunOperation | undefined;
}

export interface Cause {
  /** The command that made the change visible, such as a COMMIT. */
  readonly command: RunOperation;
  /** The SQL statement that wrote the transaction's first change. */
  readonly write?: RunOperation;
  /** Whether the match is reliable enough to date the change. */
  readonly isReliable: boolean;
}

/** Returns the changes that have already been attributed to a command. */
export type KnownChanges = (command: RunOperation) => readonly Change[];

/** The number of recent commands that are considered as a change's cause. */
export const maxCandidates = 40;
/** Maximum delay between a command's response and the report of its change, in nanoseconds. */
export const reportDelay = 1e9;

/** Returns the time by which a command had certainly taken effect, or Infinity if its outcome is unknown. */
export function confirmedAt(command: RunOperation | undefined): number {
  return (command?.outcome === 'ok' ? command.to : undefined) ?? Number.POSITIVE_INFINITY;
}

/** Returns the first command with the lowest finite cost. Commands that failed are ruled out. */
export function cheapest(
  commands: readonly RunOperation[],
  costOf: (command: RunOperation) => number,
): RunOperation | undefined {
  let best: RunOperation | undefined;
  let lowest = Infinity;
  for (const command of commands) {
    const cost = command.outcome === 'fail' ? Infinity : costOf(command);
    if (cost === 0) return command;
    if (cost < lowest) [best, lowest] = [command, cost];
  }
  return best;
}
