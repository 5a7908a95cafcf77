import assert from 'node:assert/strict';
import { resultsByLine } from '../../../../src/host/search/line-results.ts';
import type { PointResult } from '../../../../src/protocol/injection-results.ts';

function place(
  line: number,
  outcomes: Partial<Record<'dies' | 'stands-still', 'holds' | 'broke' | 'untried'>>,
): PointResult {
  const trials = Object.entries(outcomes).map(([name, outcome]) => ({ name: name as 'dies', outcome }));
  return { process: 'A', during: 'release', side: 'after', command: 'GET', line: { file: '/own.ts', line }, trials };
}

describe('the marks of a search on a file', () => {
  it('are one a line, with all places of that line, and say what broke first', () => {
    const marks = resultsByLine('/own.ts', [
      place(4, { dies: 'holds' }),
      place(9, { dies: 'holds', 'stands-still': 'broke' }),
      place(4, { dies: 'holds' }),
      place(9, { dies: 'broke' }),
    ]);
    assert.deepEqual(
      marks.map(({ line, state, places }) => [line, state, places.map((one) => one.place)]),
      [
        [3, 'held', [0, 2]],
        [8, 'broke', [1, 3]],
      ],
    );
    assert.equal(marks[0]?.short, undefined);
    assert.equal(marks[1]?.short?.en, 'breaks when A stands still for long (release, after GET) and 1 more');
    assert.equal(marks[1]?.short?.['zh-cn'], 'A 长时间停顿时出错（release：GET 之后），另有 1 处');
  });

  it('do not say that a line holds where not all was tried', () => {
    const [mark] = resultsByLine('/own.ts', [place(4, { dies: 'holds' }), place(4, { 'stands-still': 'untried' })]);
    assert.deepEqual([mark?.state, mark?.short], ['open', undefined]);
  });

  it('do not say that the line holds which the verdict blames, though the fault struck at another', () => {
    const places = [place(4, { dies: 'holds' }), place(8, { 'stands-still': 'broke' }), place(9, { dies: 'holds' })];
    const states = (file: string): string[] =>
      resultsByLine('/own.ts', places, { file, line: 9 }).map(({ state }) => state);
    assert.deepEqual(states('/own.ts'), ['held', 'broke', 'broke']);
    assert.deepEqual(states('/other.ts'), ['held', 'broke', 'held']);
  });

  it('are none in another file', () => {
    assert.deepEqual(resultsByLine('/other.ts', [place(4, { dies: 'broke' })]), []);
  });
});
