import assert from 'node:assert/strict';
import fc from 'fast-check';
import { placeLabels } from '../../../webview/sequence/label-placement.ts';

describe('label placement in the sequence diagram', () => {
  const box = fc
    .record({ width: fc.integer({ min: 10, max: 400 }), x: fc.integer({ min: 20, max: 420 }) })
    .map(({ width, x }) => ({ width, left: x - width / 2, anchor: [x - 8, x + 8] as const }));

  it('keeps every label whole, inside the diagram, next to its lifeline and clear of the others', () => {
    const property = fc.property(fc.array(box, { maxLength: 8 }), (boxes) => {
      const lines = placeLabels(boxes, 20, 420);
      const widths = (some) => some.map(({ width }) => width).sort();
      assert.deepEqual(widths(lines.flat()), widths(boxes));
      for (const line of lines) {
        let edge = 20;
        for (const { left, width, anchor } of line) {
          assert.ok(left >= edge && left <= anchor[1] && left + width >= anchor[0]);
          edge = left + width;
        }
        assert.ok(edge <= 420);
      }
    });
    fc.assert(property, { seed: 48 });
  });
});
