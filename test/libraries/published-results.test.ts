/**
 * Checks third-party libraries against the results in docs/reference/libraries.md, in every scene and at every injection point.
 */
import assert from 'node:assert/strict';
import { librariesIn } from '../../src/common/course/library-list.ts';
import { versionOf } from '../../src/engine/toolchains/library-files.ts';
import { labs } from '../../src/labs/index.ts';
import { runLibrary, unexpectedResults } from '../support/labs/library-runs.ts';

for (const lab of labs) {
  describe(`libraries in ${lab.id}`, function () {
    this.timeout(30 * 60_000);

    for (const library of librariesIn(lab.id)) {
      it(`${library.id}-${versionOf(library)} matches its published results`, async () => {
        const runs = await runLibrary(lab, library, { times: 1, seconds: 1 });
        assert.deepEqual(unexpectedResults(library, runs), []);
      });
    }
  });
}
