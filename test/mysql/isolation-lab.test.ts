import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { readHistory } from '../../src/common/history/read.ts';
import { isolation } from '../../src/labs/isolation/lab.ts';
import { guidePath, resultsTable, tableInGuide } from '../support/histories/isolation-results.ts';
import { assertExpected } from '../support/labs/lab-tests.ts';
import { withLabs } from '../support/labs/with-labs.ts';

describe('isolation on MySQL', () => {
  it("measures the results in the guide's table", () =>
    withLabs([isolation], async ({ session }) => {
      const measured = await resultsTable('en', async (client, scene) => {
        const [file] = await assertExpected(session, isolation, [{ scene, client }]);
        return (await readHistory(file)).history;
      });
      assert.equal(measured, tableInGuide.exec(readFileSync(guidePath('en'), 'utf8'))?.[0]);
    }));
});
