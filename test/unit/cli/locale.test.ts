import assert from 'node:assert/strict';
import { takeLocale } from '../../../src/cli/arguments/locale.ts';

describe('the --locale option', () => {
  it('is extracted from any position in the arguments', () => {
    const expected = { locale: 'zh-cn', rest: ['run', 'redis-lock', '--json'] };
    assert.deepEqual(takeLocale(['run', 'redis-lock', '--json', '--locale', 'zh-cn']), expected);
    assert.deepEqual(takeLocale(['run', '--locale', 'zh-cn', 'redis-lock', '--json']), expected);
    assert.deepEqual(takeLocale(['--locale=zh-cn', 'run', 'redis-lock', '--json']), expected);
  });

  it('leaves the arguments unchanged when it is absent or has no value', () => {
    for (const rest of [[], ['list'], ['list', '--locale'], ['--locale', '--json'], ['list', '--locale=']]) {
      assert.deepEqual(takeLocale(rest), { locale: undefined, rest });
    }
  });
});
