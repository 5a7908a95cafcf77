import assert from 'node:assert/strict';
import { takeLocale } from '../../../src/cli/arguments/locale.ts';

describe('the language of a call', () => {
  it('is taken out of its words, wherever it stands', () => {
    const taken = { locale: 'zh-cn', rest: ['run', 'redis-lock', '--json'] };
    assert.deepEqual(takeLocale(['run', 'redis-lock', '--json', '--locale', 'zh-cn']), taken);
    assert.deepEqual(takeLocale(['run', '--locale', 'zh-cn', 'redis-lock', '--json']), taken);
    assert.deepEqual(takeLocale(['--locale=zh-cn', 'run', 'redis-lock', '--json']), taken);
  });

  it('is not there where nobody names one, and words that are no language stay', () => {
    for (const rest of [[], ['list'], ['list', '--locale'], ['--locale', '--json'], ['list', '--locale=']]) {
      assert.deepEqual(takeLocale(rest), { locale: undefined, rest });
    }
  });
});
