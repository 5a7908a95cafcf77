import assert from 'node:assert/strict';
import { faultCases as definitions } from '../../../src/common/faults/faults.ts';
import type { PublishedCaseName } from '../../../src/common/faults/published-faults.ts';
import type { Lab } from '../../../src/course/lab.ts';
import type { FaultCasePlan } from '../../../src/engine/search/fault-case-plan.ts';
import type { InjectionPoint } from '../../../src/engine/search/injection-points.ts';
import type { Scenario } from '../../../src/engine/search/scenario.ts';

/** A fault case, or another systematic phase of a search. */
export type SearchPart = PublishedCaseName | 'scripts' | 'race' | 'partitions' | 'scenarios' | 'situations';

/** Restricts the systematic runs of a lab's search to the fault-free run and the named parts. */
export function narrowSearch(lab: Lab, ...parts: readonly SearchPart[]): Lab {
  assert.ok(lab.search?.faultCases);
  const { faultCases, race, scenarios, partitions, ...search } = lab.search;
  const workload = parts.includes('situations') ? search.workload : { ...search.workload, situations: {} };
  const each = faultCases.each.filter(({ id }) => parts.includes(definitions[id].name));
  const phases = {
    ...(parts.includes('race') && race && { race }),
    ...(parts.includes('partitions') && partitions && { partitions }),
    ...(parts.includes('scenarios') && scenarios?.[0] && { scenarios }),
  };
  const known = ['scripts', 'situations', ...Object.keys(phases), ...each.map(({ id }) => definitions[id].name)];
  for (const part of parts) assert.ok(known.includes(part), `The search of ${lab.id} has no '${part}'.`);
  const generateScripts = parts.includes('scripts');
  return { ...lab, search: { ...search, ...phases, workload, generateScripts, faultCases: { ...faultCases, each } } };
}

type PointPattern = { readonly [Field in keyof InjectionPoint]?: InjectionPoint[Field] | RegExp };

function matches(point: InjectionPoint, pattern: PointPattern): boolean {
  return Object.entries(pattern).every(([field, expected]) => {
    const actual = point[field as keyof InjectionPoint];
    return expected instanceof RegExp ? expected.test(String(actual)) : actual === expected;
  });
}

/** Restricts a lab's fault cases to the injection points that match one of the patterns. */
export function onlyWhere(lab: Lab, ...patterns: readonly PointPattern[]): Lab {
  assert.ok(lab.search?.faultCases);
  const each = lab.search.faultCases.each.map((one) => ({
    ...one,
    appliesAt: (point: InjectionPoint) =>
      one.appliesAt?.(point) !== false && patterns.some((pattern) => matches(point, pattern)),
  }));
  return { ...lab, search: { ...lab.search, faultCases: { ...lab.search.faultCases, each } } };
}

/** Restricts a lab's search to the injection points of the given processes. */
export function onlyAt(lab: Lab, ...visited: FaultCasePlan['visited']): Lab {
  assert.ok(lab.search?.faultCases);
  return { ...lab, search: { ...lab.search, faultCases: { ...lab.search.faultCases, visited } } };
}

/** Looks up a scripted scenario by ID. Fails if the lab has no such scenario. */
export function scenarioOf(lab: Lab, id: string): Scenario {
  return (
    lab.search?.scenarios?.find((scenario) => scenario.id === id) ??
    assert.fail(`Lab ${lab.id} has no scenario '${id}'.`)
  );
}
