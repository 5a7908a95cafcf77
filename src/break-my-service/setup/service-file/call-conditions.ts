/** Finds the calls that a scenario's invariants count. */

import type { AppConfig } from './config.ts';
import { routesOverlap } from './route-patterns.ts';
import type { Route, Routes } from './route-schema.ts';
import type { AppFile } from './schema.ts';
import { type CallFilter, parseCallFilter } from './syntax.ts';
import { variablesUnder } from './variables.ts';

/** Returns the variables such as `calls.POST /charges` in the strings of a value. */
export function callVariablesIn(value: unknown): [name: string, filter: CallFilter][] {
  return variablesUnder(value).flatMap((name): [string, CallFilter][] => {
    const filter = name.startsWith('calls.') && parseCallFilter(name.slice('calls.'.length));
    return filter ? [[name, filter]] : [];
  });
}

/** Returns the routes that can answer the calls of a filter. In a valid file, they belong to one test double. */
export function routesFor(
  { services = {} }: AppFile | AppConfig,
  filter: CallFilter,
): { service: string; route: Route }[] {
  return Object.entries<{ routes?: Routes }>(services)
    .filter(([service]) => service === (filter.service ?? service))
    .flatMap(([service, { routes = {} }]) =>
      Object.entries(routes).flatMap(([name, route]) => (routesOverlap(name, filter.route) ? { service, route } : [])),
    );
}
