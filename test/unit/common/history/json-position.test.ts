import assert from 'node:assert/strict';
import { offsetOf, repeatedKeys, syntaxErrorOffset } from '../../../../src/common/history/json-position.ts';

describe('positions in JSON', () => {
  it('point at the first invalid character', () => {
    for (const marked of ['{▸name: 1}', '[nul▸]', '[1 ▸"\\x"]', '["\\n\\u12▸"]', '[1.▸e]', '[1,▸]', '[▸/**/]', '▸'])
      assert.equal(syntaxErrorOffset(marked.replace('▸', '')), marked.indexOf('▸'), marked);
  });

  it('follow the last of two equal keys', () => {
    const json = '{"a":{"b":1},"a":{"b":2}}';
    assert.equal(json[offsetOf(json, ['a', 'b'])], '2');
    assert.deepEqual(repeatedKeys(json), [{ path: ['a'], offset: 13 }]);
  });

  it('stop at the nesting limit', () => {
    assert.equal(offsetOf('['.repeat(100_000), [0]), 1);
  });
});
