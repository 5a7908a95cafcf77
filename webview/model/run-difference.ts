/** Finds the point at which two runs of a scene diverge. */

import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { fieldOf } from '../../src/common/run-model/json-rows.ts';
import type { RunOperation } from '../../src/common/run-model/model-types.ts';
import { endOf, isCall } from '../../src/common/run-model/operations.ts';
import { replyState } from './format.ts';
import { lockEffect } from './lock-effects.ts';
import type { RunModel } from './run-model.ts';

/**
 * A pair of events that differ between two runs. An event is undefined if the process had no further operations
 * or calls to compare in that run.
 */
export interface Difference {
  readonly here: HistoryEvent | undefined;
  readonly there: HistoryEvent | undefined;
  /** Set if the events decided the runs' outcomes. The runs may also differ earlier. */
  readonly isDecisive?: true;
}

/** Returns the events that made one run fail and the other pass or, failing that, the first operations that differ. */
export function firstDifference(here: RunModel, there: RunModel): Difference | undefined {
  const before = known.get(here);
  if (before?.there === there) return before.difference;
  const difference = decisiveDifference(here, there) ?? compare(here, there);
  known.set(here, { there, difference });
  return difference;
}

/** Caches comparison results, which are needed in every frame. A result never changes, because both runs have ended. */
const known = new WeakMap<RunModel, { readonly there: RunModel; readonly difference: Difference | undefined }>();

/**
 * Two implementations often differ from their first call in ways that do not matter, or return the same results while
 * storing different data. Their decisive events show why their outcomes differ.
 */
function decisiveDifference(here: RunModel, there: RunModel): Difference | undefined {
  if (here.verdict?.outcome === there.verdict?.outcome) return undefined;
  const [own, other] = [here, there].map(decisiveEvent);
  return own && other && { here: own, there: other, isDecisive: true };
}

/** If a release deleted another client's lock, returns that release instead of the overlap that it led to. */
function decisiveEvent(model: RunModel): HistoryEvent | undefined {
  const blamed = model.parentOf(model.operations.get(model.verdict?.guilty ?? -1));
  return blamed && lockEffect(model, blamed)?.victim
    ? blamed.completion
    : model.eventAt(model.verdict?.summary?.decisive);
}

/**
 * Compares each process's top-level operations and outgoing calls, including their results. Processes are compared
 * separately, because their interleaving varies between runs. Server commands are ignored, because different
 * implementations send different commands.
 */
function compare(here: RunModel, there: RunModel): Difference | undefined {
  const [ours, theirs] = [completedByProcess(here), completedByProcess(there)];
  const differences = here.header.processes.flatMap((process): Difference[] => {
    const [own, other] = [ours.get(process) ?? [], theirs.get(process) ?? []];
    const at = Array.from({ length: Math.max(own.length, other.length) }).findIndex(
      (_, i) => resultOf(own[i]) !== resultOf(other[i]),
    );
    return at < 0 ? [] : [{ here: own[at]?.completion, there: other[at]?.completion }];
  });
  return differences.sort((a, b) => timeOf(a) - timeOf(b))[0];
}

/** Returns each process's completed requests and calls, in order of completion. */
function completedByProcess({ requests, commands }: RunModel): Map<string, RunOperation[]> {
  const completed = [...requests, ...commands.filter(isCall)].filter(({ completion }) => completion);
  completed.sort((a, b) => endOf(a) - endOf(b));
  return Map.groupBy(completed, ({ process }) => process);
}

/** Describes an operation and its result, without the IDs and times that vary between runs. */
function resultOf(operation: RunOperation | undefined): string {
  if (!operation) return '';
  const { outcome, name, reply } = operation;
  return `${outcome} ${name} ${typeof reply === 'boolean' ? reply : (replyState(operation) ?? fieldOf(reply, 'status'))}`;
}

function timeOf({ here, there }: Difference): number {
  return Math.min(here?.time ?? Number.POSITIVE_INFINITY, there?.time ?? Number.POSITIVE_INFINITY);
}
