import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { sep } from 'node:path';
import { root } from '../../../scripts/setup/project-paths.ts';
import { omittedSuites, omittedTests, selectStages, titlePattern } from '../../../scripts/tests/stages.ts';
import { suites } from '../../../scripts/tests/suites.ts';
import { isFullSuite, itInFullSuite } from '../../support/full-suite.ts';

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

  it('needs a container engine only on request or in the full suite', () => {
    for (const names of [[], ['redis-lock']]) {
      const needs = selectStages(names).flatMap(({ needs }) => needs);
      assert.equal(needs.includes('engine') || needs.includes('mysql'), isFullSuite);
    }
  });

  it('names every suite that only `all` runs', () => {
    const omitted = selected('all').filter((name) => !selected().includes(name));
    assert.deepEqual(omitted, isFullSuite ? [] : ['containers', 'mysql', 'rabbitmq', 'search']);
    for (const name of [...omitted, 'e2e', 'labs']) assert.match(omittedSuites(), new RegExp(` ${name}\\b`));
  });

  it('runs every test file with `all`, and only those files by default', () => {
    const filesOf = (patterns) => globSync(patterns, { cwd: root });
    const all = selectStages(['all']).flatMap(({ files = [] }) => filesOf(files));
    const expected = filesOf(`test/${isFullSuite ? '*' : '!(apps|libraries)'}/**/*.test.ts`);
    assert.deepEqual(new Set(all), new Set(expected.filter((file) => !file.includes('fixtures'))));
    for (const { byDefault } of suites) {
      for (const name of /\{(.*)\}/.exec(byDefault?.files?.[0] ?? '')?.[1].split(',') ?? [])
        assert.ok(
          all.some((file) => file.endsWith(`${sep}${name}.test.ts`)),
          name,
        );
    }
  });

  itInFullSuite('counts the tests that only the full suite runs', async function () {
    this.timeout(600_000);
    const [omitted, all] = (await omittedTests()).match(/\d+/g).map(Number);
    // Each file of these suites has at least one test.
    const files = globSync('test/{apps,libraries}/**/*.test.ts', { cwd: root });
    assert.ok(files.length < omitted && omitted < all, `${omitted} of ${all}`);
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
