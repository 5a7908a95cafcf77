/** Describes the steps that several faults apply to. */

import type { Execution } from '../execution.ts';
import type { Trace } from '../trace.ts';

/** A program usually does not wait for its commands to the broker, so holding one would not pause it. */
export const isAwaited = ({ command }: Execution): boolean => !command.amqp && !command.arrival;

const isWrite = ({ command }: Execution): boolean => command.statement.role === 'write';

/**
 * Returns the commands that led to a write. Returns none unless the request has not yet locked any row by writing, because
 * only then is a slow pause worth its time.
 */
export function stepsBeforeWrite(step: Execution, { steps }: Trace): Execution[] {
  const { command } = step;
  if (!isAwaited(step) || !isWrite(step)) return [];
  const earlier = steps.slice(0, steps.indexOf(step)).filter(({ after, parent }) => after && parent === step.parent);
  const hasLocked = earlier.some((one) => one.transaction === command.transaction && isWrite(one));
  return command.transaction && hasLocked ? [] : earlier;
}
