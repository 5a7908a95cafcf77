import assert from 'node:assert/strict';
import { hasSource, stackText } from '../../../src/common/verdicts/call-stack.ts';

describe('call stacks on Windows', () => {
  it('are relative to a folder, whatever the case of its drive letter', () => {
    const stack = ['C:/shop/db.js', 'c:/shop/db.js', 'D:/shop/db.js'].map((file) => ({ file, line: 3 }));
    for (const folder of ['c:\\shop', 'C:\\shop\\'])
      assert.deepEqual(stackText({ stack }, folder), ['at db.js:3', 'at db.js:3', 'at D:/shop/db.js:3']);
  });

  it("link to a library's source under the editor's path", () => {
    const files = ['c:\\shop\\node_modules\\redlock\\index.js', 'RedissonLock.java'];
    assert.deepEqual(
      files.map((file) => hasSource({ file, line: 1, library: true })),
      [true, false],
    );
  });
});
