import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { readFiles } from '../../../src/sharing/source-files.ts';

describe('the code that goes with a run', () => {
  it('is what people can read, and no compiled program', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'dlab-files-'));
    try {
      const files = ['lock.py', 'lock.jar', 'lock'].map((name) => join(folder, name));
      for (const file of files) await writeFile(file, 'PK');
      const shelves = { package: folder, isOwn: () => true };
      const read = await readFiles(files, new Date().toISOString(), shelves);
      assert.deepEqual(
        read.map(({ file }) => basename(file)),
        ['lock.py'],
      );
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});
