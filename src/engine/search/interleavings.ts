/** Pure functions that enumerate the orders in which two concurrent clients' commands can reach the servers. */

import type { CommandBoundary } from '../../common/protocol/history.ts';
import { effectOf } from '../../common/run-model/command-classification.ts';
import type { CrashPointFilter } from '../stage/crash-point.ts';
import type { Stage } from '../stage/stage.ts';
import type { Requests } from './workload/script.ts';

export interface Contender {
  readonly process: string;
  /** An operation name. If set, only commands sent by that operation are interleaved. */
  readonly during?: string;
  /** If set, only commands to this server are interleaved. */
  readonly service?: string;
}

export interface Race {
  readonly contenders: readonly [Contender, Contender];
  /** The number of commands to interleave per contender. The order of later commands is not controlled. */
  readonly commands: number;
  /** Whether both contenders do the same work, so that it does not matter which goes first. */
  readonly symmetric?: boolean;
  /**
   * The crash point where interleaving begins. The first contender runs alone until it reaches this crash point,
   * because its earlier commands cannot affect the second contender.
   */
  readonly start?: CrashPointFilter;
  /**
   * Starts both contenders. The workload is already running, and settles afterward.
   * @param started Resolves when the second contender is allowed to start. If the first contender never reaches the
   * `start` crash point, this promise can remain pending forever.
   */
  run(stage: Stage, started: Promise<void>, requests: Requests): Promise<unknown>;
}

/** The order in which the contenders send commands, as indexes into `contenders`. */
export type Interleaving = readonly (0 | 1)[];

/** A command sent as part of an interleaving. */
export interface Turn extends Pick<CommandBoundary, 'operation' | 'service' | 'words'> {
  readonly contender: 0 | 1;
}

/**
 * Returns all interleavings for a race. Interleavings that switch between clients least often come first, because they
 * are the easiest to understand.
 */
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
 * Returns interleavings beyond the bound for a race with a `start`. The first contender's next command decides such a
 * race, so it is also placed between later commands of the second contender, which may begin with many reads.
 */
export function lateSwitches({ commands, start }: Pick<Race, 'commands' | 'start'>): Interleaving[] {
  return Array.from({ length: start ? 2 * commands : 0 }, (_, i) => [
    ...Array<1>(i + 1).fill(1),
    0,
    ...Array<1>(2 * commands).fill(1),
    ...Array<0>(commands - 1).fill(0),
  ]);
}

/** Returns the race with a bound that includes every command of the interleaving. */
export function extendedFor(race: Race, order: Interleaving): Race {
  return { ...race, commands: Math.max(race.commands, order.length - race.commands) };
}

/**
 * Returns whether an interleaving is equivalent to a sequence of steps that has already run. The two are equivalent if
 * they differ only in the order of independent commands.
 * Source: P. Godefroid, "Partial-Order Methods for the Verification of Concurrent Systems", LNCS 1032, chapter 3.
 */
export function isCovered(order: Interleaving, steps: readonly Turn[]): boolean {
  const turns = [0, 1].map((contender) => order.flatMap((one, turn) => (one === contender ? turn : [])));
  const placed = steps.map((step) => ({ ...step, turn: turns[step.contender]?.shift() ?? 0 }));
  return placed.every((a, i) => placed.slice(i + 1).every((b) => a.turn < b.turn || !conflict(a, b)));
}

function conflict(a: Turn, b: Turn): boolean {
  const effects = [a, b].map(({ operation, words }) => effectOf(operation, words));
  return a.service === b.service && effects.includes('writes') && !effects.includes('none');
}
