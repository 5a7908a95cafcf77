import assert from 'node:assert/strict';
import { selectStages, titlePattern } from '../../../scripts/tests/stages.ts';
import { isFullSuite } from '../../support/full-suite.ts';

function selected(...names: string[]): string[] {
  const stages = selectStages(names);
  assert.ok(typeof stages !== 'string', String(stages));
  return stages.map(({ name }) => name);
}

describe('selecting tests by name', () => {
  it('looks for a lab in every suite, without lint and type checks', () => {
    assert.deepEqual(
      selected('redis-lock'),
      selected().filter((name) => !/^(lint|types)/.test(name)),
    );
  });

  it('runs the MySQL suite only on request or in the full suite', () => {
    assert.equal(selected().includes('mysql'), isFullSuite);
    assert.deepEqual(new Set(selected('all')), new Set([...selected(), ...selected('mysql')]));
  });

  it('combines labs with suites', () => {
    assert.deepEqual(selected('search', 'redis-lock', 'saga'), ['search']);
  });

  it('lists the suites and labs after an unknown name', () => {
    assert.match(String(selectStages(['search', 'redis'])), /'redis'.*\n.*search.*\n.*redis-lock/);
  });

  it('matches only whole lab IDs in titles', () => {
    const pattern = new RegExp(titlePattern(['cap', 'xa']));
    for (const title of ['cap passes', 'runs of cap', 'xa: tables']) assert.match(title, pattern);
    for (const title of ['cap-consul passes', 'an example', 'no-cap']) assert.doesNotMatch(title, pattern);
  });
});
