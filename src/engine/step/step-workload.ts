/** Declares what the processes do in step mode. The schedule decides the order. */
import type { Completion } from '../../common/protocol/history.ts';
import type { MoveKind } from '../../common/protocol/step/moves.ts';
import type { NextStep } from '../../common/protocol/step/step-state.ts';
import type { Text } from '../../common/text/text.ts';
import type { Stage } from '../stage/stage.ts';

/** Controls one process. A script awaits only these promises, and none of them settles after the process crashes. */
export interface ActorControls {
  ask(operation: string, request: unknown): Promise<Completion>;
  invoke(operation: string, key: string, value?: unknown): Promise<Completion>;
  /** Waits for a `run` move. Use a gate if the time of the next invocation matters, as it does for `release`. */
  gate(label: Text, id?: string): Promise<void>;
}

export type ActorScript = (controls: ActorControls) => Promise<unknown>;

export interface Actor {
  readonly process: string;
  /** Omit it for a process that only serves calls. */
  readonly script?: ActorScript;
  /** Runs after each restart. Without it, a crashed process stays down. */
  readonly restarted?: ActorScript;
  /** Set if the scripts never end, as with a consumer, so that `finish` does not wait for them. */
  readonly endless?: true;
  /** The faults that the learner may inject into this process. */
  readonly faults?: readonly Extract<MoveKind, 'drop' | 'lose' | 'crash' | 'expire-session'>[];
  /** Selects commands that need no move, in addition to BEGIN and a driver's setup commands. */
  isAutomatic?(command: NonNullable<NextStep['command']>): boolean;
}

export interface StepWorkload {
  /** The processes whose commands are held. Other processes run freely, so a call to one of them is a single move. */
  readonly actors: readonly Actor[];
  /** Prefixes of the watched keys that an `expire` move may target. */
  readonly expiring?: readonly string[];
  /** Runs before any command is held. */
  before?(stage: Stage): Promise<unknown>;
  /** Runs freely after the scripts have ended, for example to recover, drain a queue or read the final state. */
  after?(stage: Stage): Promise<unknown>;
}

/** The length of leases and sessions in step mode, in milliseconds. It far exceeds the time that the moves take. */
export const stepLease = 30_000;
