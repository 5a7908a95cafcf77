import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { commentsIn } from '../../../../src/course/exercises/comment-language.ts';
import { labs } from '../../../../src/labs/index.ts';
import { labsFolder } from '../../../../src/platform/package-paths.ts';

const both = `import 'x';

// Gives it back.
// All of it.
//zh-cn 还回去。
const url = 'http://zh-cn';

export const part = {
  /** Waits. */
  /**zh-cn 等。 */
  wait() {
    // As it is.
    return 1; // one
  },
};
`;

/** Comments that stand on lines of their own, block by block. */
const blocks = (source: string): string[] => source.match(/(?:^[ \t]*(?:\/\/|\/\*\*).*\n)+/gm) ?? [];

describe('the comments of an exercise', () => {
  it('are those of one language; what has no other stays', () => {
    assert.equal(commentsIn(both, 'en'), both.replace('//zh-cn 还回去。\n', '').replace('  /**zh-cn 等。 */\n', ''));
    const chinese = both
      .replace('// Gives it back.\n// All of it.\n//zh-cn', '//')
      .replace('/** Waits. */\n  /**zh-cn', '/**');
    assert.equal(commentsIn(both, 'zh-cn'), chinese);
    assert.equal(commentsIn(commentsIn(both, 'zh-cn'), 'zh-cn'), chinese);
  });

  for (const { id, exercise } of labs) {
    it(`of ${id} are all in both languages, over the same code`, () => {
      const source = readFileSync(join(labsFolder, exercise.file), 'utf8');
      const [english, chinese] = [commentsIn(source, 'en'), commentsIn(source, 'zh-cn')];
      assert.doesNotMatch(english, /zh-cn|\p{Script=Han}/u);
      assert.doesNotMatch(chinese, /zh-cn/);
      assert.ok(blocks(chinese).length > 0);
      for (const block of blocks(chinese)) assert.match(block, /\p{Script=Han}/u);
      const code = (text: string): string => blocks(text).reduce((rest, block) => rest.replace(block, ''), text);
      assert.equal(code(chinese), code(english));
    });
  }
});
