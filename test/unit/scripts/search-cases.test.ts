import assert from 'node:assert/strict';
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { labFixturesFolder } from '../../../src/common/platform/package-paths.ts';
import { labs } from '../../../src/labs/index.ts';
import { searchCasesOf } from '../../support/search/search-cases.ts';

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
});
