import assert from 'node:assert/strict';
import { join } from 'node:path';
import { sourceDigest } from '../../support/histories/source-digest.ts';

let projects = 0;

function digestOf(files) {
  const folder = join('/project', String(projects++), 'src', 'labs');
  const sources = new Map(Object.entries(files).map(([path, code]) => [join(folder, path), code]));
  return sourceDigest([join(folder, 'lab.ts')], (file) => sources.get(file));
}

describe("a recording's digest", () => {
  const body = 'export const run = () => wait(lease);';
  const original = {
    'lab.ts': `import { lease } from './lease.ts';\nimport { type Clock, wait } from './wait.ts';\n${body}`,
    'lease.ts': "import { ms } from '../common/ms.ts';\nexport const lease = ms(500);",
    'wait.ts': 'export const wait = (length) => length;',
  };

  it('stays the same when files move and their imports are sorted again', () => {
    const moved = {
      'lab.ts': `import type { Clock } from './a/clock.ts';\nimport { wait } from './a/wait.ts';\nimport { lease } from './b/lease.ts';\n${body}`,
      'b/lease.ts': "import { ms } from '../../common/time/ms.ts';\nexport const lease = ms(500);",
      'a/wait.ts': original['wait.ts'],
    };
    assert.equal(digestOf(moved), digestOf(original));
  });

  it('changes with an imported file, an imported name, or the file that an import refers to', () => {
    const lab = (from, to) => ({ 'lab.ts': original['lab.ts'].replace(from, to) });
    for (const change of [
      { 'lease.ts': original['lease.ts'].replace('500', '600') },
      lab('{ lease }', '{ timeout as lease }'),
      { ...lab('./lease.ts', './other.ts'), 'other.ts': 'export const lease = 1;' },
    ])
      assert.notEqual(digestOf({ ...original, ...change }), digestOf(original));
  });
});
