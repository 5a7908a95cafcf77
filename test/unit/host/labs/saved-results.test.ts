import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SavedResults } from '../../../../src/host/labs/saved-results.ts';

const results = { saga: [{ scene: 'one', client: 'naive', outcome: 'holds', expected: true }] } as const;

describe('the results that are kept', () => {
  let folder: string;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'dlab-results-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('are the last that were written, in the next window of that workspace alone', async () => {
    const kept = new SavedResults(join(folder, 'new'), '/我的 项目');
    await Promise.all([kept.write({ saga: [] }), kept.write(results)]);
    assert.deepEqual(new SavedResults(join(folder, 'new'), '/我的 项目').read(), results);
    assert.deepEqual(new SavedResults(join(folder, 'new'), '/other').read(), {});
  });

  it('are none when the file is damaged', async () => {
    const kept = new SavedResults(folder, '');
    await kept.write(results);
    for (const damaged of ['{"saga":[', 'null', '{"saga":1}', '{"saga":[null]}']) {
      writeFileSync(join(folder, ...readdirSync(folder)), damaged);
      assert.deepEqual(kept.read(), {}, damaged);
    }
  });
});
