import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readTranslations, translateComments } from '../../../../src/course/documents/translate-comments.ts';
import { labs } from '../../../../src/labs/index.ts';
import { labsFolder } from '../../../../src/platform/package-paths.ts';

/** The code of clients that is shown, but for the patterns, which are to be read as they are anywhere. */
const files = labs.flatMap(({ clients }) =>
  clients.flatMap(({ file, shown }) => (shown || file.startsWith('..') ? [] : [file])),
);
const comment = /^[ \t]*(?:\/\*\*|\/\/| \*) (.+?)(?: \*\/)?$/gm;
const comments = (code: string): string[] => [...code.matchAll(comment)].map(([, words = '']) => words);

describe('the comments of the clients', () => {
  it('are all there in Chinese, over the same code on the same lines', async () => {
    assert.ok(files.length > 30);
    for (const file of files) {
      const code = readFileSync(join(labsFolder, file), 'utf8');
      const shown = translateComments(code, await readTranslations(join(labsFolder, dirname(file))));
      assert.deepEqual(
        comments(shown).filter((comment) => !/\p{Script=Han}/u.test(comment)),
        [],
        file,
      );
      const bare = (text: string): string => text.replace(comment, '');
      assert.equal(bare(shown), bare(code), file);
    }
  });

  it('have no Chinese left over', async () => {
    for (const { id } of labs) {
      const own = files.filter((file) => dirname(file) === id);
      const known = own.flatMap((file) => comments(readFileSync(join(labsFolder, file), 'utf8')));
      const translated = [...(await readTranslations(join(labsFolder, id))).keys()];
      assert.deepEqual(
        translated.filter((comment) => !known.includes(comment)),
        [],
        id,
      );
    }
  });
});
