import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { extraScenesOf } from '../../../scripts/libraries/long-lease-scene.ts';
import { searchCell } from '../../../scripts/libraries/result-tables.ts';
import { librariesIn } from '../../../src/common/course/library-list.ts';
import { versionOf } from '../../../src/engine/toolchains/library-files.ts';
import { labs } from '../../../src/labs/index.ts';
import { publishedResults } from '../../fixtures/library-results.ts';

describe('the expected results of libraries', () => {
  for (const page of ['docs/reference/libraries.md', 'docs/reference/libraries.zh-cn.md']) {
    it(`match the versions and marks in ${page}`, () => {
      const lines = readFileSync(page, 'utf8').split('\n');
      for (const lab of labs) {
        for (const library of librariesIn(lab.id)) {
          const result = publishedResults[library.id];
          assert.ok(result, library.id);
          const scenes = [...lab.scenes, ...extraScenesOf(lab.id)];
          const failures = [...scenes.map(({ id }) => id in result.violations), result.failedFaultCases.length > 0];
          const row = lines.find((line) => line.startsWith(`| ${library.title} | ${versionOf(library)} |`));
          assert.deepEqual(
            row?.match(/[✓✗]/g),
            failures.map((fails) => (fails ? '✗' : '✓')),
            library.id,
          );
        }
      }
    });
  }
});

describe("a library's search result", () => {
  it('is a failure if a run failed before the first fault case', () => {
    assert.match(searchCell({ found: true }, 'en'), /^✗/);
  });

  it('is inconclusive if the search is incomplete or injected no fault', () => {
    assert.match(searchCell({ found: false, places: [] }, 'en'), /^\?/);
    assert.match(searchCell({ found: false }, 'en'), /^\?/);
  });
});
