/** Lists a scenario's invariants by their standing. */

import type { AppConfig, AppScenario, Proposals, ScenarioStep } from './schema.ts';
import { variablesIn } from './variables.ts';

export interface Proposal {
  readonly kind: keyof Proposals;
  readonly name: string;
}

export function proposalsOf({ proposed }: Pick<AppScenario, 'proposed'>): Proposal[] {
  return (['noRows', 'responses', 'calls'] as const).flatMap((kind) =>
    Object.keys(proposed?.[kind] ?? {}).map((name) => ({ kind, name })),
  );
}

/** Returns the `after` steps that state a requirement. */
export function laterChecks({ after = [] }: AppScenario): ScenarioStep[] {
  return after.filter((step) => 'run' in step || Object.keys(step.expect ?? {}).length > 0);
}

/** Returns whether a scenario has a requirement other than its proposals. */
export function canFailBuild({ failOn = [] }: AppConfig, scenario: AppScenario): boolean {
  const { noRows, responses, calls, commands } = scenario;
  return (
    Object.keys({ ...noRows, ...responses, ...calls, ...commands }).length +
      laterChecks(scenario).length +
      failOn.length >
    0
  );
}

/** Returns whether a query uses a value that an `after` step has saved, and so can depend on any data. */
export function usesLaterRead({ after = [] }: Pick<AppScenario, 'after'>, query: string): boolean {
  return variablesIn(query).some((name) => after.some(({ save = {} }) => name in save));
}
