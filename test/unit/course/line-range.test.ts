import assert from 'node:assert/strict';
import { rangeOf } from '../../../src/course/lessons/line-range.ts';

describe("A lesson's marked lines", () => {
  const source = 'try() {\n  save();\n}\ncancel() {\n  // cancel() must save too.\n  save();\n  done();\n}';

  it('are selected after a context, and are never a comment', () => {
    assert.deepEqual(rangeOf(source, ['cancel(', 'save', 'done'], 'a.ts'), [6, 7]);
  });

  it('reject a missing or ambiguous line', () => {
    assert.throws(() => rangeOf(source, ['save'], 'a.ts'), /a\.ts: 'save' matches 2 lines/);
    assert.throws(() => rangeOf(source, ['done', 'try'], 'a.ts'), /'try' matches 0 lines/);
  });
});
