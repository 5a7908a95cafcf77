/** Lists the faults that are worth injecting at a step. */
import { type AppFault, type AppPoint, isSolePause } from '../../common/protocol/app/cases.ts';
import { distinctErrors } from '../../common/servers/server-errors.ts';
import { callEffects } from '../run/call-faults.ts';
import type { Execution } from '../run/execution.ts';
import { readsAndCommits } from '../run/slow-commit.ts';
import type { Follower } from './second-faults.ts';

export type Variant = Omit<AppFault, keyof AppPoint>;
export type Variants = Readonly<Record<AppPoint['side'], readonly Variant[]>>;

export interface Situation {
  /** Whether anything can run while the step's request or handler is paused. */
  readonly canBeOvertaken: boolean;
  /** The lengths of the time skips, in milliseconds. */
  readonly skips: readonly number[];
  /** Whether a call's callee keeps its data in the sandbox. A crash would erase the memory of a test double. */
  readonly isVisible: boolean;
  /** Whether the step's message is unacknowledged, and another process consumes its queue. */
  readonly canBeRedelivered: boolean;
  /** Whether the step's request or handler sends nothing afterward. */
  readonly isLast: boolean;
  /** Whether the step publishes a message that waits in one queue before it moves to its consumer's. */
  readonly isDelayed: boolean;
  /** The longest pause, in milliseconds. */
  readonly longestPause: number;
  /** Whether an instance's startup uses the scenario's data. */
  readonly hasStartupWork: boolean;
  /** All steps of the run. */
  readonly steps: readonly Execution[];
}

const when = (condition: unknown, ...variants: Variant[]): Variant[] => (condition ? variants : []);
const callFaults = Object.keys(callEffects).map((fault) => ({ fault }) as Variant);

export function variantsAt(step: Execution, situation: Situation): Variants {
  const { isDurable, command, handling } = step;
  const { call, possibleErrors } = command;
  const { canBeOvertaken, skips, isVisible, canBeRedelivered } = situation;
  // Reconnecting is slow, so only a request's first messages in each queue meet a restart.
  const restart = when(handling && !handling.previous && handling.ordinal <= 2, { fault: 'restart-broker' });
  if (command.arrival) return { before: [{ fault: 'late-message' }, ...restart], after: [] };
  if (command.amqp) return variantsAtBroker(step, situation);
  const pause = when(canBeOvertaken, { fault: 'pause' });
  // Between two durable writes, every crash leaves the same data. The first and last moments differ only in what
  // the service has told its callers and outside services, so both are tested.
  const crash = when(isDurable || (call && !isVisible), { fault: 'crash' });
  const errors = distinctErrors(possibleErrors?.() ?? [], isDurable === true).map(
    (error) => ({ fault: 'server-error', error }) as const,
  );
  return {
    before: [
      ...pause,
      ...when(canBeOvertaken && isDurable && readsAndCommits(command), { fault: 'slow-commit' }),
      ...crash,
      ...errors,
      ...when(call, ...callFaults.filter(({ fault }) => isDurable || fault !== 'bad-gateway')),
      ...slowPausesBefore(step, situation),
    ],
    after: [
      ...pause,
      ...when(canBeOvertaken, { fault: 'long-pause', ms: situation.longestPause }),
      { fault: 'drop-reply' },
      ...crash,
      ...when(call && isDurable && isVisible, { fault: 'crash', callee: true }),
      ...skips.map((ms) => ({ fault: 'skip-time', ms }) as const),
      ...when(canBeRedelivered, { fault: 'redeliver' }),
    ],
  };
}

/** These come where a request has decided to write, and has not yet locked any row by writing. */
function slowPausesBefore(step: Execution, { steps, hasStartupWork }: Situation): Variant[] {
  const { command, attempt, within, before } = step;
  const isWrite = (one: Execution): boolean => one.command.statement.role === 'write';
  if (!isWrite(step) || (before?.occurrence ?? 1) > 2) return [];
  const earlier = steps.slice(0, steps.indexOf(step)).filter(({ after, parent }) => after && parent === step.parent);
  if (command.transaction && earlier.some((one) => one.transaction === command.transaction && isWrite(one))) return [];
  if (within) return when(earlier.length > 0, { fault: 'slow-callee' });
  return when(attempt && hasStartupWork && earlier.some(({ isDurable }) => isDurable), { fault: 'restart-peer' });
}

/** A program usually does not wait for these commands, so holding one would not pause it. */
function variantsAtBroker({ command: { amqp } }: Execution, { isLast, isDelayed }: Situation): Variants {
  const isSettlement = amqp?.delivery !== undefined;
  const isAnswered = !isSettlement && (amqp?.mode === 'confirmed' || !amqp?.message);
  return {
    // A crash before an acknowledgment is the same as one after the handler's previous write.
    before: [{ fault: 'drop-request' }, ...when(!isSettlement, { fault: 'crash' })],
    after: [
      ...when(isAnswered, { fault: 'drop-reply' }),
      ...when(!isSettlement || !isLast, { fault: 'crash' }),
      ...when(isDelayed, { fault: 'restart-broker' }),
    ],
  };
}

/** Leaves out the faults that take long, or that would only repeat a case with one fault. */
export function isSecondFault({ fault, callee, side }: AppFault, follower: Follower): boolean {
  const { isRepeat, isReaction, hasEffects } = follower;
  if (fault === 'pause') return !isRepeat && (side === 'after' || isReaction);
  if (fault === 'crash') return !callee && (!isRepeat || (hasEffects && side === 'after'));
  return (
    !isSolePause(fault) && !['late-request', 'bad-gateway', 'skip-time', 'redeliver', 'restart-broker'].includes(fault)
  );
}
