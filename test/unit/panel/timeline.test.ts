import assert from 'node:assert/strict';
import fc from 'fast-check';
import { describe, it } from 'mocha';
import { eventText } from '../../../webview/descriptions/event-text.ts';
import { refs, tooltipContent } from '../../../webview/descriptions/tooltip-content.ts';
import { RunModel } from '../../../webview/model/run-model.ts';
import { stringsOf } from '../../../webview/strings/strings.ts';
import { placeLabels } from '../../../webview/timeline/labels.ts';
import { fittingEnd, scaleOf, ticksOf } from '../../../webview/timeline/scale.ts';
import { lostReply, wrongRelease } from '../../support/panel/redis-lock-histories.ts';

describe('the time axis', () => {
  it('converts between times and positions', () => {
    const scale = scaleOf(4e9, 36, 636);
    assert.equal(scale.x(1e9), 186);
    assert.equal(scale.time(186), 1e9);
    assert.deepEqual([scale.x(-1), scale.x(9e9)], [36, 636]);
  });

  it('labels ticks with round numbers in a suitable unit', () => {
    const labels = (end: number, width: number): string[] => ticksOf(scaleOf(end, 0, width)).map((tick) => tick.label);
    assert.deepEqual(labels(2.85e9, 560), ['0', '0.5 s', '1.0 s', '1.5 s', '2.0 s', '2.5 s']);
    assert.deepEqual(labels(700e6, 560), ['0', '100 ms', '200 ms', '300 ms', '400 ms', '500 ms', '600 ms', '700 ms']);
    assert.deepEqual(labels(20e9, 250), ['0', '5 s', '10 s', '15 s', '20 s']);
  });

  it('keeps a minimum distance between ticks for any duration and width', () => {
    fc.assert(
      fc.property(fc.integer({ min: 1e5, max: 1e12 }), fc.integer({ min: 120, max: 1500 }), (end, width) => {
        const scale = scaleOf(end, 0, width);
        const positions = ticksOf(scale).map((tick) => scale.x(tick.time));
        assert.ok(positions.length >= 1);
        for (const [i, x] of positions.entries()) assert.ok(i === 0 || x - (positions[i - 1] ?? 0) >= 57.9);
      }),
    );
  });

  it('grows in steps during a run, so that the timeline does not shift constantly', () => {
    const ends = new Set(Array.from({ length: 100 }, (_, i) => fittingEnd(i * 50e6, true)));
    assert.deepEqual([...ends], [1e9, 2e9, 4e9, 8e9]);
    assert.equal(fittingEnd(2e9, false), 2.03e9);
  });
});

describe('labels', () => {
  it('never overlap or leave the row, and always include a label with the highest priority', () => {
    const candidate = fc.record({
      x: fc.integer({ min: -50, max: 700 }),
      width: fc.integer({ min: 5, max: 120 }),
      priority: fc.nat(9),
      item: fc.constant('label'),
    });
    fc.assert(
      fc.property(fc.array(candidate, { minLength: 1, maxLength: 30 }), (all) => {
        const candidates = all.map((c, i) => ({ ...c, item: i }));
        const placed = placeLabels(candidates, 36, 600)
          .map(({ left, item }) => ({ left, right: left + (candidates[item]?.width ?? 0), item }))
          .sort((a, b) => a.left - b.left);
        for (const [i, label] of placed.entries()) {
          assert.ok(label.left >= 36 && label.right <= 600);
          assert.ok(i === 0 || label.left >= (placed[i - 1]?.right ?? 0) + 6);
        }
        const top = Math.max(...candidates.map((c) => c.priority));
        assert.ok(placed.some(({ item }) => candidates[item]?.priority === top));
      }),
    );
  });
});

describe('tooltips and event descriptions', () => {
  const t = stringsOf('en');
  const { header, events } = wrongRelease('naive');
  const model = new RunModel(header, events);

  it('show a command, its response and its source line', () => {
    const guilty = model.verdict?.guilty ?? -1;
    assert.deepEqual(tooltipContent(model, t, refs.operation(guilty)), {
      title: 'DEL lock:order-42',
      process: 'A',
      rows: [
        ['start', '1.904 s'],
        ['duration', '300 µs'],
        ['response', '1'],
        ['line', 'naive.ts:18'],
      ],
      line: { file: 'redis-lock/naive.ts', line: 18 },
    });
  });

  it('show how long a client kept using a lock after its lease expired', () => {
    const rows = new Map(tooltipContent(model, t, refs.hold('A', 0))?.rows);
    assert.equal(rows.get('past expiration'), '323 ms');
    assert.equal(rows.get('line'), 'naive.ts:9');
  });

  it("show which client's command deleted a key", () => {
    const tooltip = tooltipContent(model, t, refs.span('redis', 0, 1));
    assert.deepEqual([tooltip?.process, new Map(tooltip?.rows).get('ended by')], ['B', 'A: DEL lock:order-42']);
  });

  it('show an unknown outcome for a command without a response', () => {
    const lost = lostReply();
    const run = new RunModel(lost.header, lost.events);
    const op = run.client('A')?.commands[0]?.op ?? -1;
    assert.equal(new Map(tooltipContent(run, t, refs.operation(op))?.rows).get('response'), 'none (outcome unknown)');
  });

  it('are absent for invalid references', () => {
    for (const ref of [
      'op|99',
      'hold|Z|0',
      'span|redis|7|7',
      'frozen|A|9',
      'link|A|0',
      'down|redis|0',
      'nonsense',
      '',
    ]) {
      assert.equal(tooltipContent(model, t, ref), undefined, ref);
    }
  });

  it('cover every event in both languages', () => {
    for (const strings of [t, stringsOf('zh-cn')]) {
      for (const event of events) assert.match(eventText(model, strings, event), /\S/);
    }
    assert.equal(
      eventText(model, t, events.find((e) => e.type === 'state') ?? never()),
      'redis: lock:order-42 = A · 1.50 s',
    );
  });
});

function never(): never {
  throw new Error('the history has no such event');
}
