/** Lists invariants and replies by their standing. */

import type { JsonPath } from '../../../common/history/json-position.ts';
import type { Invariants, Scenario } from './config.ts';
import type { Route, Routes } from './route-schema.ts';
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
  return (['noRows', 'responses', 'calls', 'serial'] as const).flatMap((kind) =>
    Object.keys(proposed?.[kind] ?? {}).map((name) => ({ kind, name })),
  );
}

/** Returns whether a scenario's runs are compared with its serial orders. */
export const hasSerial = ({ serial, proposed }: Scenario): boolean =>
  Object.keys({ ...serial, ...proposed?.serial }).length > 0;

export interface Guess {
  /** Such as 'POST /charges to payments'. */
  readonly label: string;
  readonly path: JsonPath;
  readonly route: Route;
}

/** Returns the routes whose replies the user has not accepted. */
export function guessesOf({
  services = {},
}: {
  readonly services?: Readonly<Record<string, { readonly routes?: Routes | undefined }>> | undefined;
}): Guess[] {
  return Object.entries(services).flatMap(([service, { routes = {} }]) =>
    Object.entries(routes).flatMap(([name, route]) =>
      route.proposed ? { label: `${name} to ${service}`, path: ['services', service, 'routes', name], route } : [],
    ),
  );
}

/** Returns whether a query uses a value that an `after` step has saved, and so can depend on any data. */
export function usesLaterRead({ after }: Scenario, query: string): boolean {
  return variablesIn(query).some((name) => after.some(({ save }) => name in save));
}
