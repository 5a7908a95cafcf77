/** Caches data derived from a run's events, which diagrams read at every playhead position. */
import type { RunModel } from './run-model.ts';

/** Wraps `compute`, which scans all events of a run, so that it runs again only after new events arrive. */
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
