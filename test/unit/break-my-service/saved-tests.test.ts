import assert from 'node:assert/strict';
import {
  listTests,
  readTest,
  saveTest,
  testsFolder,
} from '../../../src/break-my-service/setup/service-file/saved-tests.ts';
import type { AppTest } from '../../../src/common/protocol/app/cases.ts';
import { text } from '../../../src/common/text/text.ts';
import { scratchFolder } from '../../support/scratch-folder.ts';

const test: AppTest = {
  format: 1,
  app: 'app.json',
  invariant: 'stock',
  description: text('A is paused.', 'A 被暂停。'),
  scenario: 'sale',
  order: [1, 2],
  faults: [
    { occurrence: 1, statement: 'UPDATE', server: 'postgres', side: 'before', queue: undefined, fault: 'pause' },
  ],
};

describe('saving a regression test', () => {
  const folder = scratchFolder();

  it('gives each invariant its own test', async () => {
    const root = folder.path('.');
    await saveTest(root, test);
    const file = await saveTest(root, { ...test, invariant: 'orders' });
    assert.equal((await readTest(root, file)).invariant, 'orders');
    assert.equal((await listTests(root)).length, 2);
  });

  it('does not duplicate a test that has another file name, as those of earlier releases do', async () => {
    const file = await folder.write(`${testsFolder}/sale-0123abcd.json`, JSON.stringify(test));
    assert.equal(await saveTest(folder.path('.'), test), file);
    assert.deepEqual(await listTests(folder.path('.')), [file]);
  });

  it('replaces a test whose invariant is gone only with a test of the same run', async () => {
    const root = folder.path('.');
    await saveTest(root, test);
    const kept = await saveTest(root, { ...test, order: [2, 1] });
    const file = await saveTest(root, { ...test, invariant: 'orders' }, ({ invariant }) => invariant === 'orders');
    assert.deepEqual(await listTests(root), [kept, file].sort());
  });
});
