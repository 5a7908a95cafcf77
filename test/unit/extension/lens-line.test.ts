import assert from 'node:assert/strict';
import { lensLine } from '../../../src/extension/exercises/lens-line.ts';

describe('the line of the default export', () => {
  for (const [code, line] of [
    ['const lock = 1;\n\nexport default lock;\n', 2],
    ['\nexport default ({ redis }) => ({})', 1],
    ['const lock = 1;\r\nexport  {\tlock as default };\r\n', 1],
    ['// export default later\nexport const lock = 1;', 0],
    ['', 0],
  ] as const) {
    it(`is ${line} in ${JSON.stringify(code)}`, () => assert.equal(lensLine(code), line));
  }
});
