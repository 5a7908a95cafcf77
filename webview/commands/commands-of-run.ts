import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { memoizeByRun } from '../model/memoize.ts';
import type { RunModel } from '../model/run-model.ts';

/** Returns every command sent to a server and every call to another process, in the order they were sent. */
export const commandsOf: (model: RunModel) => readonly RunOperation[] = memoizeByRun((model) =>
  model.commands.toSorted((a, b) => a.from - b.from),
);
