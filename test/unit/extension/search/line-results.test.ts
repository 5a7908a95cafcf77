import assert from 'node:assert/strict';
import type { PointResult } from '../../../../src/common/protocol/injection-results.ts';
import { resultsByLine } from '../../../../src/extension/search/line-results.ts';

function point(
  line: number,
  outcomes: Partial<Record<'dies' | 'stands-still', 'holds' | 'broke' | 'untried'>>,
): PointResult {
  const trials = Object.entries(outcomes).map(([name, outcome]) => ({ name: name as 'dies', outcome }));
  return { process: 'A', during: 'release', side: 'after', command: 'GET', line: { file: '/own.ts', line }, trials };
}

describe('search result markers in a file', () => {
  it('group injection points by line and describe the first failure', () => {
    const marks = resultsByLine('/own.ts', [
      point(4, { dies: 'holds' }),
      point(9, { dies: 'holds', 'stands-still': 'broke' }),
      point(4, { dies: 'holds' }),
      point(9, { dies: 'broke' }),
    ]);
    assert.deepEqual(
      marks.map(({ line, state, places }) => [line, state, places.map((one) => one.place)]),
      [
        [3, 'held', [0, 2]],
        [8, 'broke', [1, 3]],
      ],
    );
    assert.equal(marks[0]?.short, undefined);
    assert.equal(marks[1]?.short?.en, 'fails when A has a long pause (release, after GET), plus 1 more');
    assert.equal(marks[1]?.short?.['zh-cn'], 'A 长时间停顿时出错（release：GET 之后），另有 1 处');
  });

  it('do not show a line as passed while it has untested fault cases', () => {
    const [mark] = resultsByLine('/own.ts', [point(4, { dies: 'holds' }), point(4, { 'stands-still': 'untried' })]);
    assert.deepEqual([mark?.state, mark?.short], ['open', undefined]);
  });

  it('show the blamed line as failed even if the fault was injected at another line', () => {
    const places = [point(4, { dies: 'holds' }), point(8, { 'stands-still': 'broke' }), point(9, { dies: 'holds' })];
    const states = (file: string): string[] =>
      resultsByLine('/own.ts', places, { file, line: 9 }).map(({ state }) => state);
    assert.deepEqual(states('/own.ts'), ['held', 'broke', 'broke']);
    assert.deepEqual(states('/other.ts'), ['held', 'broke', 'held']);
  });

  it('do not appear in other files', () => {
    assert.deepEqual(resultsByLine('/other.ts', [point(4, { dies: 'broke' })]), []);
  });
});
