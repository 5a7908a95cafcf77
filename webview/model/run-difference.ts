/** Finds the first point at which two runs of a scene diverge. */
import type { HistoryEvent } from '../../src/protocol/history.ts';
import { replyState } from './format.ts';
import type { RunModel } from './run-model.ts';
import type { Operation } from './run-types.ts';

/**
 * The first pair of events that differ between two runs. An event is undefined if the process had no further operations
 * or calls to compare in that run.
 */
export interface Difference {
  readonly here: HistoryEvent | undefined;
  readonly there: HistoryEvent | undefined;
}

/**
 * Compares each process's top-level operations and outgoing calls, including their results. Processes are compared
 * separately, because their interleaving varies between runs. Server commands are ignored, because different
 * implementations send different commands.
 */
export function firstDifference(here: RunModel, there: RunModel): Difference | undefined {
  const before = known.get(here);
  if (before?.there === there) return before.difference;
  const difference = compare(here, there);
  known.set(here, { there, difference });
  return difference;
}

/** Caches comparison results, which are needed in every frame. A result never changes, because both runs have ended. */
const known = new WeakMap<RunModel, { readonly there: RunModel; readonly difference: Difference | undefined }>();

function compare(here: RunModel, there: RunModel): Difference | undefined {
  const [ours, theirs] = [stepsOf(here), stepsOf(there)];
  const differences = here.header.processes.flatMap((process): Difference[] => {
    const [own, other] = [ours.get(process) ?? [], theirs.get(process) ?? []];
    const at = Array.from({ length: Math.max(own.length, other.length) }).findIndex(
      (_, i) => own[i]?.name !== other[i]?.name,
    );
    return at < 0 ? [] : [{ here: own[at]?.event, there: other[at]?.event }];
  });
  return differences.sort((a, b) => timeOf(a) - timeOf(b))[0];
}

interface Step {
  readonly name: string;
  readonly event: HistoryEvent;
}

function stepsOf(model: RunModel): Map<string, Step[]> {
  const steps = model.events.flatMap((event): (Step & { process: string })[] => {
    if (event.type !== 'ok' && event.type !== 'fail' && event.type !== 'info') return [];
    const isCall = event.operation.startsWith('call ');
    if (event.parent !== undefined && !isCall) return [];
    const result = resultOf(model.operations.get(event.op));
    return [{ process: event.process, name: `${event.type} ${event.operation} ${result}`, event }];
  });
  return Map.groupBy(steps, ({ process }) => process);
}

/** Returns the result in a response, without the IDs and times that vary between runs. */
function resultOf(operation: Operation | undefined): string {
  const reply = operation?.reply;
  if (!operation || typeof reply === 'boolean') return String(reply);
  const { status } = (reply ?? {}) as { readonly status?: unknown };
  return replyState(operation) ?? String(status ?? '');
}

function timeOf({ here, there }: Difference): number {
  return Math.min(here?.time ?? Number.POSITIVE_INFINITY, there?.time ?? Number.POSITIVE_INFINITY);
}
