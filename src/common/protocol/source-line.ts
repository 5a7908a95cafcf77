/** The schemas of source locations. */
import * as v from 'valibot';

export const sourceLine = v.object({ file: v.string(), line: v.pipe(v.number(), v.integer(), v.minValue(1)) });
/**
 * A line of client code, numbered from 1. `file` uses '/' as the separator. It is absolute for the learner's code, and
 * otherwise relative to the labs folder ('redis-lock/naive.ts', '../../patterns/redis-lock.ts').
 */
export type SourceLine = v.InferOutput<typeof sourceLine>;

const stackFrame = v.object({
  ...sourceLine.entries,
  /** The function's name, such as `"OrderService.submit"`. Absent for anonymous functions and top-level code. */
  name: v.optional(v.string()),
  /** Set for a frame of an installed package. If its source is not on disk, `file` is only a file name. */
  library: v.optional(v.literal(true)),
});
export type StackFrame = v.InferOutput<typeof stackFrame>;
export const callStack = v.array(stackFrame);
