/** Types and helpers for matching a server's changes to the commands that caused them. */
import type { ServerState } from '../../src/common/protocol/history.ts';
import type { Operation } from './run-types.ts';

/** A change that an observer reported. */
export interface ObservedChange {
  readonly event: ServerState;
  readonly before: string | null;
}

export interface Cause {
  /** The command that made the change visible, such as a COMMIT. */
  readonly command: Operation;
  /** The SQL statement that wrote the change. */
  readonly write?: Operation;
  /** Whether the match is reliable enough to date the change. */
  readonly isReliable: boolean;
}

/** Returns the changes that have already been attributed to a command. */
export type KnownChanges = (command: Operation) => readonly ObservedChange[];

/** The number of recent commands that are considered as a change's cause. */
export const maxCandidates = 40;
/** Maximum delay between a command's response and the report of its change, in nanoseconds. */
export const reportDelay = 1e9;

/** Returns the time by which a command had certainly taken effect, or Infinity if its outcome is unknown. */
export function confirmedAt(command: Operation | undefined): number {
  return (command?.outcome === 'ok' ? command.to : undefined) ?? Number.POSITIVE_INFINITY;
}

/** Returns the first command with the lowest finite cost. Commands that failed are ruled out. */
export function cheapest(
  commands: readonly Operation[],
  costOf: (command: Operation) => number,
): Operation | undefined {
  const costs = commands.map((command) => (command.outcome === 'fail' ? Infinity : costOf(command)));
  const lowest = Math.min(...costs);
  return Number.isFinite(lowest) ? commands[costs.indexOf(lowest)] : undefined;
}
