/** The definition of a service's fault: where it applies, what it does and how a report words it. */
import type { TargetNames } from '../../../common/faults/fault-definition.ts';
import type { FaultCaseId } from '../../../common/faults/faults.ts';
import type { AppFault, AppPoint } from '../../../common/protocol/app/cases.ts';
import type { Text } from '../../../common/text/text.ts';
import type { Execution } from '../execution.ts';
import type { AppStage, Injected } from '../stage.ts';
import type { Trace } from '../trace.ts';

export interface ServiceFault {
  /** The case under which results list the fault. Labs use the same names. */
  case(fault: AppFault): FaultCaseId;
  /** Returns the ways in which the fault is worth injecting before a step of an earlier run. */
  before?(step: Execution, situation: Situation): readonly Variant[];
  after?(step: Execution, situation: Situation): readonly Variant[];
  /** Set if the fault can be a run's second. The others take long, or would only repeat a case with one fault. */
  canFollow?(follower: Follower, fault: AppFault): boolean;
  /** The command or its reply waits for the returned promise. */
  inject(stage: AppStage, injected: Injected): Promise<void> | undefined;
  describe(names: Names): Text;
}

/** A fault's parameters. */
export type Variant = Omit<AppFault, keyof AppPoint | 'fault'>;

/** Returns the variants if a condition holds. By default, there is one, without parameters. */
export const when = (condition: unknown, variants: readonly Variant[] = [{}]): readonly Variant[] =>
  condition ? variants : [];

/** What a search knows about a step. */
export interface Situation {
  /** Whether anything can run while the step's request or handler is paused. */
  readonly canBeOvertaken: boolean;
  /** The lengths of the time skips that the service file sets, in milliseconds. */
  readonly skipTime: readonly number[] | undefined;
  /** The time skip that ends the lease that is held after the step, in milliseconds. */
  readonly lease: number | undefined;
  /** Whether a call's callee keeps its data in the sandbox. */
  readonly isVisible: boolean;
  /** Whether an instance's startup uses the scenario's data. */
  readonly hasStartupWork: boolean;
  /** The step's run. */
  readonly trace: Trace;
}

/** A step that only a fault leads to, such as a retry or a compensation. */
export interface Follower {
  readonly step: Execution;
  /** Whether a run without faults has an earlier execution of the same command. */
  readonly isRepeat: boolean;
  /** Whether it is the first reaction to a failed call. */
  readonly isReaction: boolean;
  /** Whether its request or message had changed anything before. */
  readonly hasEffects: boolean;
  /** Is equal for runs in which the same work had taken effect by then, whichever fault led there. */
  readonly state: string;
}

/** The parts of a sentence about a fault. */
export interface Names extends Pick<TargetNames, 'who' | 'length' | 'error'> {
  readonly command: string;
  /** The called service, if the command is an HTTP call. */
  readonly callee?: string | undefined;
  /** Whether the fault hits the called service instead of the caller. */
  readonly hitsCallee: boolean;
  /** The queue or exchange, if the command is a delivery or goes to the broker. */
  readonly queue?: string | undefined;
  /** The command's request, such as 'while handling POST /orders'. */
  readonly within: Text;
  /** The injection point, such as 'before COMMIT while handling POST /orders'. */
  readonly where: Text;
}
