/** Finds the point at which two runs of a scene diverge. */
import type { HistoryEvent } from '../../src/common/protocol/history.ts';
import { replyState } from './format.ts';
import { lockEffect } from './lock-effects.ts';
import type { RunModel } from './run-model.ts';
import type { Operation } from './run-types.ts';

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
  const { verdict, operations, events } = model;
  const blamed = operations.get(operations.get(verdict?.guilty ?? -1)?.parent ?? -1);
  return blamed && lockEffect(model, blamed)?.kind === 'deleted-other'
    ? events.find((event) => event.type === 'ok' && event.op === blamed.op)
    : events.find(({ index }) => index === verdict?.summary?.decisive);
}

/**
 * Compares each process's top-level operations and outgoing calls, including their results. Processes are compared
 * separately, because their interleaving varies between runs. Server commands are ignored, because different
 * implementations send different commands.
 */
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
