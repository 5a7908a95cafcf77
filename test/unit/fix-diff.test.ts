import assert from 'node:assert/strict';
import fc from 'fast-check';
import { excerptOf, hunkOf } from '../../src/course/lessons/fix-diff.ts';

describe("A fix's diff", () => {
  const source = 'try() {\n  save();\n}\ncancel() {\n  // cancel() must save too.\n  save();\n  done();\n}';

  it('selects lines after a context, with their comment and without their indentation', () => {
    assert.deepEqual(excerptOf(source, ['cancel(', 'save', 'done'], 'a.ts'), {
      line: 5,
      lines: ['// cancel() must save too.', 'save();', 'done();'],
    });
  });

  it('rejects a missing or ambiguous line', () => {
    assert.throws(() => excerptOf(source, ['save'], 'a.ts'), /a\.ts: 'save' matches 2 lines/);
    assert.throws(() => excerptOf(source, ['done', 'try'], 'a.ts'), /'try' matches 0 lines/);
  });

  it('contains exactly the code of both sides', () => {
    const code = fc.array(fc.constantFrom('a();', '-b;', '+c;', '}', ''));
    const property = fc.property(code, code, (before, after) => {
      const { lines } = hunkOf({ line: 1, lines: before }, { line: 1, lines: after });
      const without = (sign) => lines.filter((line) => line[0] !== sign).map((line) => line.slice(1));
      assert.deepEqual([without('+'), without('-')], [before, after]);
    });
    fc.assert(property, { seed: 1 });
  });
});
