import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readRevision } from '../../../../src/course/exercises/revision.ts';
import { encodedVariants } from '../../../support/text-encodings.ts';

describe('the revision of an exercise', () => {
  const code = "import { ttl } from './ttl.ts';\n// 释放自己的锁\n";
  let folder: string;
  const write = (name: string, content: string | Buffer): void => writeFileSync(join(folder, name), content);
  const revision = async (unsaved?: string): Promise<string> =>
    (await readRevision(join(folder, 'lock.ts'), (path) => (path.endsWith('lock.ts') ? unsaved : undefined))).id;

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'distributed-lab-revision-'));
    write('lock.ts', code);
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('depends on the text in the editor, but not on line endings or the encoding', async () => {
    const original = await revision(code);
    assert.notEqual(await revision(`${code};`), original);
    for (const content of [code.replaceAll('\n', '\r\n'), ...encodedVariants(code).map(([, bytes]) => bytes)]) {
      write('lock.ts', content);
      assert.equal(await revision(), original);
    }
  });

  it('covers imported files, including missing and circular imports', async () => {
    const original = await revision();
    write('unrelated.ts', ';');
    assert.equal(await revision(), original);
    write('ttl.ts', "import './lock.ts';");
    assert.notEqual(await revision(), original);
  });
});
