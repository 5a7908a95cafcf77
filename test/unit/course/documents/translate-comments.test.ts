import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { catalogueOf } from '../../../../src/course/catalogue.ts';
import { readTranslations, translateComments } from '../../../../src/course/documents/translate-comments.ts';
import { labs } from '../../../../src/labs/index.ts';

/**
 * The client source files that the learner sees. Files in src/patterns are excluded because they are never translated.
 */
const filesOf = ({ clients, scenes }): string[] =>
  [
    ...[...clients, ...scenes.flatMap(({ lesson }) => lesson.marks)].map(({ file }) => file),
    ...scenes.flatMap(({ lesson }) => lesson.fix?.diffs.map(({ after }) => after) ?? []),
  ].filter((file) => file.endsWith('.ts') && !file.startsWith('..'));
const files = (await catalogueOf(labs)).flatMap(filesOf);
const comment = /^[ \t]*(?:\/\*\*|\/\/| \*) (.+?)(?: \*\/)?$/gm;
const comments = (code: string): string[] => [...code.matchAll(comment)].map(([, content = '']) => content);

describe('comment translations for lab clients', () => {
  it('cover every comment without changing the code or line numbers', async () => {
    assert.ok(files.length > 30);
    for (const file of files) {
      const code = readFileSync(join(labsFolder, file), 'utf8');
      const shown = translateComments(code, readTranslations(join(labsFolder, dirname(file))));
      assert.deepEqual(
        comments(shown).filter((comment) => !/\p{Script=Han}/u.test(comment)),
        [],
        file,
      );
      const bare = (text: string): string => text.replace(comment, '');
      assert.equal(bare(shown), bare(code), file);
    }
  });

  it('have no unused entries', async () => {
    for (const { id } of labs) {
      const own = files.filter((file) => dirname(file) === id || dirname(file).startsWith(`${id}-fix-`));
      const known = own.flatMap((file) => comments(readFileSync(join(labsFolder, file), 'utf8')));
      const translated = [...readTranslations(join(labsFolder, id)).keys()];
      assert.deepEqual(
        translated.filter((comment) => !known.includes(comment)),
        [],
        id,
      );
    }
  });
});
