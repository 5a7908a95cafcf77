import { memoizeByRun } from '../model/memoize.ts';
import type { RunModel } from '../model/run-model.ts';
import type { Operation } from '../model/run-types.ts';

/** Returns every command sent to a server and every call to another process, in the order they were sent. */
export const commandsOf: (model: RunModel) => readonly Operation[] = memoizeByRun((model) =>
  [...model.operations.values()].filter(({ service }) => service !== undefined).sort((a, b) => a.from - b.from),
);
