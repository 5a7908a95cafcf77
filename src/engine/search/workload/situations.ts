/** The situations that a search must reach, and the evidence that they occurred. */
import { type FaultCaseId, sourceOf } from '../../../common/faults/faults.ts';
import type { HistoryEvent } from '../../../common/protocol/history.ts';
import type { FaultInterval } from '../../../common/run-model/model-types.ts';
import { type RunModel, runModelOf } from '../../../common/run-model/run-model.ts';
import type { Text } from '../../../common/text/text.ts';
import { linearize, stateAt } from '../../checkers/core/model/linearize.ts';
import type { Call, Model } from '../../checkers/core/model/model.ts';
import type { FaultCase } from '../fault-case-plan.ts';
import type { InjectionPoint } from '../injection-points.ts';
import type { Activity, ScriptStep } from './script.ts';

export interface Situation<State = unknown, Request = unknown> {
  /** A sentence, such as 'A fault occurs while the last item is being sold.' */
  readonly description: Text;
  readonly before?: readonly ScriptStep[];
  /** The steps whose commands get the faults. End them with 'settle' to include background work and recovery. */
  readonly during: readonly ScriptStep[];
  /** Requests that expose the damage. They are sent only in runs with a fault. */
  readonly after?: readonly ScriptStep[];
  /**
   * An ID selects the lab's own cases: a pause wherever it applies, and any other fault after each lasting write.
   * Default: no faults.
   */
  readonly faults?: readonly (FaultCaseId | FaultCase)[];
  /** The process that gets the faults, which can be one that the lab supplies. Default: the usual processes. */
  readonly process?: string;
  /** Selects the injection points. Default: all. */
  at?(point: InjectionPoint): boolean;
  /** The inputs that arrive during a pause. They are tested in this order and in reverse. */
  readonly others?: readonly string[];
  /** Returns whether a request of any run was in this situation. It must not depend on how the code is written. */
  occurs(moment: Moment<State, Request>, run: RunModel): boolean;
}

/** A request as it happened. */
export interface Moment<State, Request> extends Call<Request> {
  /** The model's state when the request began. */
  readonly state: State;
  /** The faults and pauses that began in the request's process or on its links before the request ended. */
  readonly faults: readonly FaultInterval[];
  /** The requests that began before this one ended, in order. */
  readonly meanwhile: readonly Call<Request>[];
}

/** Returns a pause during which only these activities take place. */
export const pauseFor = (...meanwhile: Activity[]): FaultCase => ({ id: 'stop', meanwhile, until: { most: 2000 } });

/** @param process Default: any process. */
export const isPaused = (run: RunModel, time: number, process?: string): boolean =>
  run.faultsOf('stop').some(({ target, from, to }) => target === (process ?? target) && from < time && time < to);

/** Time skips do not count, because runs without faults have them too. */
export const hasFaultAfter = (run: RunModel, time: number): boolean =>
  run.faults.some(({ kind, from }) => kind !== 'time-skip' && from > time);

/** Returns the situations that occurred in a run. */
export function reachedIn(
  model: Model,
  situations: readonly Situation[],
  events: readonly HistoryEvent[],
): Situation[] {
  const run = runModelOf(events);
  const faults = run.faults.filter(({ kind }) => kind !== 'time-skip');
  const moments = model.read(run).flatMap((subject) => {
    const order = linearize(model, subject);
    return subject.calls.map((call): Moment<unknown, unknown> => {
      const { process, from, to = run.exitAfter(call.operation.invoke)?.time ?? Infinity } = call.operation;
      const isDuring = (other: { readonly from: number }): boolean => other.from >= from && other.from <= to;
      return {
        ...call,
        state: stateAt(subject.initial, order, from),
        faults: faults.filter((fault) => sourceOf(fault.target) === process && isDuring(fault)),
        meanwhile: subject.calls.filter((other) => other !== call && isDuring(other.operation)),
      };
    });
  });
  return situations.filter((situation) => moments.some((moment) => situation.occurs(moment, run)));
}
