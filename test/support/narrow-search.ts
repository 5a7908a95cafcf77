import assert from 'node:assert/strict';
import type { Lab } from '../../src/course/lab.ts';
import type { FaultCasePlan } from '../../src/engine/search/fault-case-plan.ts';
import type { Scenario } from '../../src/engine/search/scenario.ts';
import type { PublishedCaseName } from '../../src/protocol/published-faults.ts';
import { publishedNames } from '../../src/protocol/published-faults.ts';

/** Restricts a lab's search to the named fault cases, without any other systematic runs. */
export function narrowSearch(lab: Lab, ...names: readonly PublishedCaseName[]): Lab {
  assert.ok(lab.search?.faultCases);
  const { faultCases, race: _, scenarios: __, partitions: ___, ...search } = lab.search;
  const each = faultCases.each.filter(({ id }) => names.includes(publishedNames[id]));
  const unknown = names.filter((name) => !each.some(({ id }) => publishedNames[id] === name));
  assert.deepEqual(unknown, [], `Lab ${lab.id} has no fault case '${unknown[0]}'.`);
  return { ...lab, search: { ...search, generateScripts: false, faultCases: { ...faultCases, each } } };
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
