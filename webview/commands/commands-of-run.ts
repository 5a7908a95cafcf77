import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { cachedIndex } from '../../src/common/run-model/operations.ts';
import type { RunModel } from '../model/run-model.ts';

/** Returns every command sent to a server and every call to another process, in the order they were sent. */
export const commandsOf: (model: RunModel) => readonly RunOperation[] = cachedIndex((model: RunModel) =>
  model.commands.toSorted((a, b) => a.from - b.from),
);
