import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { readFiles } from '../../../../src/course/sharing/source-files.ts';

describe('the files exported with a run', () => {
  it('include source code but not compiled programs', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'dlab-files-'));
    try {
      const files = ['lock.py', 'lock.jar', 'lock'].map((name) => join(folder, name));
      for (const file of files) await writeFile(file, 'PK');
      const locations = { package: folder, isOwn: () => true };
      const read = await readFiles(files, new Date().toISOString(), locations);
      assert.deepEqual(
        read.map(({ file }) => basename(file)),
        ['lock.py'],
      );
    } finally {
      await rm(folder, { recursive: true });
    }
  });
});
