/** Caches data derived from a run's events, which diagrams read at every playhead position. */
import type { RunModel } from './run-model.ts';

/** Caches the result of `compute` for each run. The result is recomputed only when the run has new events. */
export function memoizeByRun<T>(compute: (model: RunModel) => T): (model: RunModel) => T {
  const known = new WeakMap<RunModel, { readonly size: number; readonly result: T }>();
  return (model) => {
    const before = known.get(model);
    if (before?.size === model.size) return before.result;
    const result = compute(model);
    known.set(model, { size: model.size, result });
    return result;
  };
}
