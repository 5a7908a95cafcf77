/** Tests that the generated scripts of a fault search detect code that mixes up concurrent requests. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labsFolder } from '../../../src/common/platform/package-paths.ts';
import { mine } from '../../../src/common/protocol/client-ids.ts';
import { saga } from '../../../src/labs/saga/lab.ts';
import { itInFullSuite } from '../../support/full-suite.ts';
import { testLabSession } from '../../support/labs/lab-session.ts';
import { narrowSearch } from '../../support/search/narrow-search.ts';

const never = new AbortController().signal;

describe('a coordinator that stores the current order in a module variable', function () {
  this.timeout(180_000);

  itInFullSuite('fails without any faults, while the solution passes', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'dlab-twice-'));
    const [solution, mixed] = [join(labsFolder, 'saga', 'solution.ts'), join(folder, 'saga.ts')];
    const code = (await readFile(solution, 'utf8'))
      .replace('async order(order: Order) {', '$& current = order;')
      .replaceAll("', order)", "', current ?? order)");
    await writeFile(mixed, `let current: unknown;\n${code}`);
    const session = await testLabSession([narrowSearch(saga, 'scripts')], {
      runtime: 'processes',
      historyFolder: folder,
    });
    try {
      await session.open('saga', never, () => {});
      const limits = { seconds: 3600, seed: 1, extent: 'brief' } as const;
      const broken = await session.search({ client: mine, mine: mixed }, limits, never, () => {});
      assert.equal(broken.found && broken.verdict.outcome, 'violated');
      assert.equal((await session.search({ client: mine, mine: solution }, limits, never, () => {})).found, false);
    } finally {
      await session.close();
      await rm(folder, { recursive: true });
    }
  });
});
