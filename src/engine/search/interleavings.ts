/** Two who are at work at the same time, and the orders in which their commands can reach the servers. Pure. */

import { effectOf } from '../../protocol/command-classification.ts';
import type { CommandBoundary } from '../../protocol/history.ts';
import type { CrashPointFilter } from '../stage/crash-point.ts';
import type { Stage } from '../stage/stage.ts';

export interface Contender {
  readonly process: string;
  /** Only the commands of this operation are its own. */
  readonly during?: string;
}

export interface Race {
  readonly contenders: readonly [Contender, Contender];
  /** The bound: so many commands of each are put in order. Those after them go as they come. */
  readonly commands: number;
  /** Both are asked for the same, so it does not matter who begins. */
  readonly symmetric?: boolean;
  /** The first goes alone up to here: before that the second has nothing to do with it. */
  readonly start?: CrashPointFilter;
  /**
   * Has both begin, and comes to its end whatever they do.
   * @param started resolves when the second may begin; never, when the first does not come to the start
   */
  run(stage: Stage, started: Promise<void>): Promise<void>;
}

/** Whose turn it is, one after the other, by their places in `contenders`. */
export type Interleaving = readonly (0 | 1)[];

/** A command that was let go in its turn. */
export interface Step extends Pick<CommandBoundary, 'operation' | 'service' | 'words'> {
  readonly contender: 0 | 1;
}

/** All orders of a race; first those in which the turn changes least often, as they are the easiest to understand. */
export function allInterleavings({ commands, symmetric }: Pick<Race, 'commands' | 'symmetric'>): Interleaving[] {
  const from = (first: number, second: number): Interleaving[] =>
    first + second === 0
      ? [[]]
      : [
          ...(first > 0 ? from(first - 1, second) : []).map((rest): Interleaving => [0, ...rest]),
          ...(second > 0 ? from(first, second - 1) : []).map((rest): Interleaving => [1, ...rest]),
        ];
  const changes = (order: Interleaving): number => order.filter((contender, i) => contender !== order[i - 1]).length;
  return from(commands, commands)
    .filter(([first]) => !symmetric || first === 0)
    .sort((a, b) => changes(a) - changes(b));
}

/**
 * Whether an order comes to the same as these steps did: it swaps only commands that cannot see each other.
 * Source: P. Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems", LNCS 1032, chapter 3.
 */
export function isCovered(order: Interleaving, steps: readonly Step[]): boolean {
  const turns = [0, 1].map((contender) => order.flatMap((one, turn) => (one === contender ? turn : [])));
  const placed = steps.map((step) => ({ ...step, turn: turns[step.contender]?.shift() ?? 0 }));
  return placed.every((a, i) => placed.slice(i + 1).every((b) => a.turn < b.turn || !conflict(a, b)));
}

function conflict(a: Step, b: Step): boolean {
  const effects = [a, b].map(({ operation, words }) => effectOf(operation, words));
  return a.service === b.service && effects.includes('writes') && !effects.includes('none');
}
