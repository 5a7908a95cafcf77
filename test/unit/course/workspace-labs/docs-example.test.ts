import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { labJsonSchema } from '../../../../scripts/generate/json-schemas.ts';
import { findLabs } from '../../../../src/course/workspace-labs/find.ts';
import { writeDocumentLab } from '../../../support/labs/authoring-example-lab.ts';

describe('the manual for workspace labs', () => {
  it('shows a lab that can be read and compiled', async () => {
    const workspace = await mkdtemp(join(tmpdir(), 'dlab-document-'));
    try {
      await writeDocumentLab(workspace);
      const { labs, broken } = await findLabs([workspace], []);
      assert.deepEqual(broken, []);
      assert.deepEqual(
        labs.map(({ lab }) => [lab.id, lab.scenes.map(({ id }) => id), lab.clients.map(({ id }) => id)]),
        [['sleepy-lock', ['late-release'], ['naive', 'careful']]],
      );
    } finally {
      await rm(workspace, { recursive: true });
    }
  });

  it('names every field, every step and every check', async () => {
    const page = await readFile(join(import.meta.dirname, '../../../../docs/reference/lab-file.md'), 'utf8');
    const schema = labJsonSchema('en');
    const words = new Set<string>();
    const visit = (value: unknown): void => {
      if (typeof value !== 'object' || value === null) return;
      for (const [key, inner] of Object.entries(value)) {
        if (key === 'properties') for (const name of Object.keys(inner as object)) words.add(name);
        if (key === 'const') words.add(String(inner));
        visit(inner);
      }
    };
    visit(schema);
    assert.ok(words.has('together') && words.has('self-wait'));
    words.delete('$schema');
    assert.deepEqual(
      [...words].filter((word) => !new RegExp(`["\`]${word}["\`]`).test(page)),
      [],
    );
  });
});
