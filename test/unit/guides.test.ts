/** Both guides of a lab: made alike, and drawn as they are meant. What a scene needs is checked by `describeLab`. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labs } from '../../src/labs/index.ts';
import { labsFolder } from '../../src/platform/package-paths.ts';

const [punctuation, space] = [/[\p{P}\p{S}]/u, /\s/];

/**
 * Places where `**` stays two asterisks on the page: Markdown wants it beside a letter, or a space or a mark on its other side
 * (CommonMark 0.31, 6.2). In Chinese there is no space, so `**好。**再` is not bold.
 */
function plainAsterisks(markdown: string): string[] {
  const text = markdown.replace(/```.*?```/gs, '').replace(/`[^`\n]*`/g, (code) => '`'.padEnd(code.length, 'x'));
  return text.split(/\n\s*\n|\n(?=[-|#])/).flatMap((block) =>
    [...block.matchAll(/\*\*/g)].flatMap(({ index }, i) => {
      const [before, after] = [block[index - 1] ?? ' ', block[index + 2] ?? ' '];
      const [inside, outside] = i % 2 === 0 ? [after, before] : [before, after];
      const bold =
        !space.test(inside) && (!punctuation.test(inside) || space.test(outside) || punctuation.test(outside));
      return bold ? [] : [block.slice(Math.max(0, index - 10), index + 10)];
    }),
  );
}

/** Code blocks without their comments. */
const code = (markdown: string): string[] =>
  (markdown.match(/```\w+\n.*?```/gs) ?? []).map((block) => block.replace(/(?:\/\/|--) .*/g, '').replace(/ +$/gm, ''));

const ids = (markdown: string): string[] => markdown.replace(/ look=[^}]+/g, '').match(/^#+ |\{[^}]+\}$/gm) ?? [];

describe('the guides', () => {
  it('would be caught with asterisks on the page', () => {
    assert.deepEqual(plainAsterisks('很**好。**再见。'), ['很**好。**再见。']);
    assert.deepEqual(plainAsterisks('很**好**。再见，**“好”**。Very **good.** Bye.'), []);
  });

  for (const { id } of labs) {
    const [english = '', chinese = ''] = ['guide.md', 'guide.zh-cn.md'].map((name) =>
      readFileSync(join(labsFolder, id, name), 'utf8'),
    );

    it(`of ${id} have the same headings and the same code`, () => {
      assert.ok(ids(english).length > 10);
      assert.deepEqual(ids(chinese), ids(english));
      assert.deepEqual(code(chinese), code(english));
    });

    it(`of ${id} have no asterisk on the page`, () => {
      assert.deepEqual([...plainAsterisks(english), ...plainAsterisks(chinese)], []);
    });
  }
});
