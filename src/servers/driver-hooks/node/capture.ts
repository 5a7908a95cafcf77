/** Finds the line of the user's code that is calling a driver. */
import { isAbsolute } from 'node:path';
import type { Origin } from '../channel.ts';
import { safely } from './patch.ts';
import { currentTask } from './request-context.ts';
import { isLibrary, type Position, positionOf } from './source-position.ts';
import { budget } from './token-bucket.ts';

const maxFrames = 40;

/**
 * Stack captures are rate-limited per category, so lock commands still get source lines during a flood of cache reads.
 */
const budgets = {
  lock: budget(500, 2000),
  sql: budget(500, 2000),
  other: budget(200, 1000),
};

function stackFrames(): NodeJS.CallSite[] {
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    Error.prepareStackTrace = (_error, frames) => frames;
    Error.stackTraceLimit = maxFrames;
    const holder = { stack: [] };
    Error.captureStackTrace(holder, captureOrigin);
    return holder.stack;
  } finally {
    Error.prepareStackTrace = prepareStackTrace;
    Error.stackTraceLimit = stackTraceLimit;
  }
}

function callerPosition(): Position | undefined {
  for (const frame of stackFrames()) {
    const name = frame.getFileName();
    if (!name || name === __filename || !(name.startsWith('file:') || isAbsolute(name))) continue;
    if (isLibrary(name)) {
      // In `_pulseQueue`, pg-pool passes a released connection to the next waiting caller. The remaining frames belong
      // to the code that released the connection, so stop here.
      if (frame.getFunctionName() === '_pulseQueue') return undefined;
      continue;
    }
    const position = positionOf(name, frame);
    if (!position || !isLibrary(position.file)) return position;
  }
  return undefined;
}

/**
 * Returns the current call's origin. Returns undefined if the origin is unknown or the rate limit for `category` has
 * been exceeded. Never throws.
 */
export function captureOrigin(category: keyof typeof budgets): Origin | undefined {
  if (!budgets[category]()) return undefined;
  const position = safely(callerPosition);
  const task = currentTask();
  return task ? { ...position, task } : position;
}
