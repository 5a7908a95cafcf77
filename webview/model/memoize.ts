/** What the events of a run come to, for the pictures that tell it at any moment. */
import type { RunModel } from './run-model.ts';

/** `compute`, which goes through all events of a run, but asked again only when the run has more of them. */
export function memoizeByRun<T>(compute: (model: RunModel) => T): (model: RunModel) => T {
  const known = new WeakMap<RunModel, { readonly size: number; readonly told: T }>();
  return (model) => {
    const before = known.get(model);
    if (before?.size === model.size) return before.told;
    const told = compute(model);
    known.set(model, { size: model.size, told });
    return told;
  };
}
