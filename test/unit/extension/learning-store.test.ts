import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LearningStore } from '../../../src/extension/labs/learning-store.ts';

describe('The saved lesson progress', () => {
  it("keeps another window's changes, and the valid labs of a damaged file", async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'learning-'));
    await writeFile(join(folder.path, 'learning.json'), '{"labs":{"xa":{"done":7},"tcc":{"card":"known"}}}');
    const [a, b] = [1, 2].map(() => new LearningStore(folder.path, assert.ifError));
    await a.read();
    await b.changeLab('saga', () => ({ step: 'recap' }));
    await a.changeLab('tcc', () => ({ step: 'idea' }));
    assert.deepEqual((await b.read()).labs, { xa: {}, tcc: { card: 'known', step: 'idea' }, saga: { step: 'recap' } });
  });

  it('lasts for the window if it cannot be written', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'learning-'));
    await writeFile(join(folder.path, 'file'), '');
    const errors = [];
    const store = new LearningStore(join(folder.path, 'file'), (error) => errors.push(error));
    await store.changeLab('saga', () => ({ step: 'recap' }));
    assert.deepEqual((await store.read()).labs, { saga: { step: 'recap' } });
    assert.notEqual(errors.length, 0);
  });
});
