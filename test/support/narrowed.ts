import assert from 'node:assert/strict';
import type { Lab } from '../../src/engine/lab.ts';
import type { Trials } from '../../src/engine/search/trial.ts';
import type { TrialName } from '../../src/protocol/places.ts';

/** The lab with a search that tries only this at each place, and no situation or order: for tests whose subject is not the whole map. */
export function narrowed(lab: Lab, ...names: readonly TrialName[]): Lab {
  assert.ok(lab.search?.trials);
  const { trials, race: _, situations: __, ...search } = lab.search;
  const each = trials.each.filter(({ name }) => names.includes(name));
  return { ...lab, search: { ...search, trials: { ...trials, each } } };
}

/** The lab with a search that tries the places of these alone. */
export function onlyAt(lab: Lab, ...visited: Trials['visited']): Lab {
  assert.ok(lab.search?.trials);
  return { ...lab, search: { ...lab.search, trials: { ...lab.search.trials, visited } } };
}
