import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SavedResults } from '../../../../src/extension/labs/saved-results.ts';

const results = { saga: [{ scene: 'one', client: 'naive', outcome: 'holds', expected: true }] } as const;

describe('saved results', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'dlab-results-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('are restored from the last write, and only in the same workspace', async () => {
    const saved = new SavedResults(join(folder, 'new'), '/我的 项目');
    await Promise.all([saved.write({ saga: [] }), saved.write(results)]);
    assert.deepEqual(new SavedResults(join(folder, 'new'), '/我的 项目').read(), results);
    assert.deepEqual(new SavedResults(join(folder, 'new'), '/other').read(), {});
  });

  it('are empty when the file is damaged', async () => {
    const saved = new SavedResults(folder, '');
    await saved.write(results);
    for (const damaged of ['{"saga":[', 'null', '{"saga":1}', '{"saga":[null]}']) {
      writeFileSync(join(folder, ...readdirSync(folder)), damaged);
      assert.deepEqual(saved.read(), {}, damaged);
    }
  });
});
