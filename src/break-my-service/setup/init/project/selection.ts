/** Narrows candidates by the evidence in a project. */
import type { Evidence } from './notes.ts';

export interface Selection<T> {
  readonly all: readonly T[];
  /** The candidates that the evidence leaves. */
  readonly fitting: readonly T[];
  /** The last evidence that ruled out a candidate. */
  readonly evidence?: Evidence | undefined;
}

export type Criterion<T> = readonly [evidence: Evidence, fits: (one: T, remaining: readonly T[]) => boolean];

/** Applies the criteria in order. One that no remaining candidate meets is skipped. */
export function narrow<T>(all: readonly T[], ...criteria: readonly Criterion<T>[]): Selection<T> {
  let selection: Selection<T> = { all, fitting: all };
  for (const [evidence, fits] of criteria) {
    const remaining = selection.fitting;
    const fitting = remaining.length > 1 ? remaining.filter((one) => fits(one, remaining)) : [];
    if (fitting.length > 0 && fitting.length < remaining.length) selection = { all, fitting, evidence };
  }
  return selection;
}
