import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { labFixturesFolder } from '../../../src/common/platform/package-paths.ts';
import { labs } from '../../../src/labs/index.ts';
import { sampleOfAnswers, searchCasesOf } from '../../support/search-cases.ts';

describe('the cases of the search suite', () => {
  for (const [folder, kind] of Object.entries({ searched: 'wrong', right: 'right' })) {
    it(`include every file in answers/${folder}`, () => {
      const covered = labs.flatMap(searchCasesOf).flatMap((code) => (code.kind === kind ? code.file : []));
      const files = globSync(join(labFixturesFolder, '*', 'answers', folder, '*'));
      assert.ok(files.length >= labs.length);
      assert.deepEqual(
        files.filter((file) => !covered.includes(file)),
        [],
      );
    });
  }

  it('are sampled by commit', () => {
    const sample = sampleOfAnswers(labs, 'a');
    assert.equal(new Set(sample).size, 3);
    assert.deepEqual(sampleOfAnswers(labs.toReversed(), 'a'), sample);
    assert.notDeepEqual(sampleOfAnswers(labs, 'b'), sample);
  });

  it('are not sampled from labs whose servers start slowly', () => {
    const slow = labs.filter(({ id }) => ['eureka', 'rocketmq', 'redis-or-zookeeper'].includes(id));
    assert.deepEqual(sampleOfAnswers(slow, 'a'), []);
  });
});
