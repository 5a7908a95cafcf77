/** Lists a scenario's invariants by their standing. */

import type { Invariants, Scenario } from './config.ts';
import { variablesIn } from './variables.ts';

export interface Proposal {
  readonly kind: keyof Invariants;
  readonly name: string;
}

export function proposalsOf({
  proposed,
}: {
  readonly proposed?: Partial<Record<Proposal['kind'], object>>;
}): Proposal[] {
  return (['noRows', 'responses', 'calls'] as const).flatMap((kind) =>
    Object.keys(proposed?.[kind] ?? {}).map((name) => ({ kind, name })),
  );
}

/** Returns whether a query uses a value that an `after` step has saved, and so can depend on any data. */
export function usesLaterRead({ after }: Scenario, query: string): boolean {
  return variablesIn(query).some((name) => after.some(({ save }) => name in save));
}
