/**
 * Checks that each lab's two guides have the same structure and render correctly. `describeLab` validates the scene
 * sections.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { labsFolder } from '../../src/common/platform/package-paths.ts';
import { labs } from '../../src/labs/index.ts';

const [punctuation, space] = [/[\p{P}\p{S}]/u, /\s/];

/**
 * Finds each `**` that would render as literal asterisks. Bold text cannot start or end with a space. If it starts or
 * ends with punctuation, the character just outside the `**` must be a space or punctuation (CommonMark 0.31, section
 * 6.2). Chinese text easily breaks this rule because it has no spaces. For example, `**好。**再` is not bold.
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

/** Returns the code blocks without their comments. */
const code = (markdown: string): string[] =>
  (markdown.match(/```\w+\n.*?```/gs) ?? []).map((block) => block.replace(/(?:\/\/|--) .*/g, '').replace(/ +$/gm, ''));

const ids = (markdown: string): string[] => markdown.replace(/ look=[^}]+/g, '').match(/^#+ |\{[^}]+\}$/gm) ?? [];

describe('lab guides', () => {
  it('detects bold markers that would render as asterisks', () => {
    assert.deepEqual(plainAsterisks('很**好。**再见。'), ['很**好。**再见。']);
    assert.deepEqual(plainAsterisks('很**好**。再见，**“好”**。Very **good.** Bye.'), []);
  });

  for (const { id } of labs) {
    const [english = '', chinese = ''] = ['guide.md', 'guide.zh-cn.md'].map((name) =>
      readFileSync(join(labsFolder, id, name), 'utf8'),
    );

    it(`${id}: both languages have the same headings and code`, () => {
      assert.ok(ids(english).length > 10);
      assert.deepEqual(ids(chinese), ids(english));
      assert.deepEqual(code(chinese), code(english));
    });

    it(`${id}: no bold marker renders as asterisks`, () => {
      assert.deepEqual([...plainAsterisks(english), ...plainAsterisks(chinese)], []);
    });
  }
});
