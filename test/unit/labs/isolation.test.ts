import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { keepGolden, sameAsGolden } from '../../support/golden.ts';
import { guidePath, resultsTable, tableInGuide } from '../../support/histories/isolation-results.ts';
import { recorded } from '../../support/histories/read-recording.ts';

describe("the isolation lab's table of results", () => {
  for (const language of ['en', 'zh-cn'] as const) {
    it(`matches the recordings (${language})`, async () => {
      const table = await resultsTable(language, (client, scene) => recorded(`isolation/${client}/${scene}`));
      assert.doesNotMatch(table, /MariaDB/, 'Record this lab with MySQL on the PATH.');
      const file = guidePath(language);
      const guide = readFileSync(file, 'utf8');
      keepGolden(file, guide.replace(tableInGuide, table));
      sameAsGolden(file, table, tableInGuide.exec(guide)?.[0]);
    });
  }
});
