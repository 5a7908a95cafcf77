import assert from 'node:assert/strict';
import { join } from 'node:path';
import { labsFolder } from '../../../../src/common/platform/package-paths.ts';
import { commentsIn } from '../../../../src/course/exercises/comment-language.ts';
import { withClientCode } from '../../../../src/course/exercises/starter-client.ts';
import { labs } from '../../../../src/labs/index.ts';

const both = `import 'x';

// Releases the lock.
// Second line.
//zh-cn 释放锁。
const url = 'http://zh-cn';

export const part = {
  /** Waits. */
  /**zh-cn 等。 */
  wait() {
    // Untranslated.
    return 1; // one
  },
};
`;

/** Returns each block of consecutive full-line comments. */
const blocks = (source: string): string[] => source.match(/(?:^[ \t]*(?:\/\/|\/\*\*).*\n)+/gm) ?? [];

describe('exercise comments', () => {
  it('are reduced to one language, and are kept if they have no translation', () => {
    assert.equal(commentsIn(both, 'en'), both.replace('//zh-cn 释放锁。\n', '').replace('  /**zh-cn 等。 */\n', ''));
    const chinese = both
      .replace('// Releases the lock.\n// Second line.\n//zh-cn', '//')
      .replace('/** Waits. */\n  /**zh-cn', '/**');
    assert.equal(commentsIn(both, 'zh-cn'), chinese);
    assert.equal(commentsIn(commentsIn(both, 'zh-cn'), 'zh-cn'), chinese);
  });

  it('are selected in the syntax of each file type, as are tagged strings', () => {
    for (const [file, en, zh, source] of [
      ['a.yml', '# Lock\n', '# 锁\n', '# Lock\n# zh-cn 锁\n'],
      ['a.sql', '-- Lock\n', '-- 锁\n', '-- Lock\n-- zh-cn 锁\n'],
      ['a.xml', '<!-- Lock -->\n', '<!-- 锁 -->\n', '<!-- Lock -->\n<!-- zh-cn 锁 -->\n'],
      ['a.mjs', "x = f('a') + 'lock';", "x = f('a') + '锁';", "x = f('a') + 'lock'; // zh-cn '锁'"],
    ] as const)
      assert.deepEqual([commentsIn(source, 'en', file), commentsIn(source, 'zh-cn', file)], [en, zh]);
  });

  for (const { id, exercise } of labs) {
    it(`exist in both languages for ${id}, with identical code`, () => {
      const source = withClientCode(join(labsFolder, exercise.file));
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
