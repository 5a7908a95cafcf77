/** Tests that a crash point ignores command boundaries that do not match: it neither counts them nor pauses at them. */
import assert from 'node:assert/strict';
import type { CommandBoundary } from '../../../../src/common/protocol/history.ts';
import { CrashPoints, commandText } from '../../../../src/servers/instrumentation/crash-points.ts';

const at = (side: CommandBoundary['side'], args: unknown, service = 'orders-db'): Parameters<CrashPoints['at']>[0] => ({
  op: 1,
  side,
  operation: 'postgres.query',
  service,
  words: commandText(args),
  parent: 0,
  args,
  during: 'order',
  line: { file: 'saga/naive.ts', line: 7 },
});

function armed(boundary: Parameters<CrashPoints['arm']>[1]): { points: CrashPoints; reached: CommandBoundary[] } {
  const reached: CommandBoundary[] = [];
  const points = new CrashPoints((id, passed) => {
    assert.equal(id, 1);
    reached.push(passed);
  });
  points.arm(1, boundary);
  return { points, reached };
}

describe('a crash point', () => {
  it('matches only the specified operation and line', () => {
    const line = { file: 'saga/naive.ts', line: 7 };
    const { points, reached } = armed({ during: 'order', line, nth: 1 });
    const other = [{ during: 'recover' }, { line: { ...line, line: 8 } }, { line: undefined }];
    for (const one of other) assert.equal(points.at({ ...at('before', ['SELECT 1']), ...one }), undefined);
    assert.ok(points.at(at('before', ['SELECT 1'])));
    assert.equal(reached.length, 1);
  });

  it('pauses only at the nth matching boundary', async () => {
    const { points, reached } = armed({ words: 'commit prepared', service: 'accounts-db', side: 'before', nth: 2 });
    const commit = "COMMIT  PREPARED\n 'tx-1'";
    assert.equal(points.at(at('before', ['SELECT 1'], 'accounts-db')), undefined);
    assert.equal(points.at(at('before', [commit])), undefined);
    assert.equal(points.at(at('before', [commit], 'accounts-db')), undefined);
    assert.equal(points.at(at('after', [commit], 'accounts-db')), undefined);
    const paused = points.at(at('before', [commit], 'accounts-db'));
    assert.ok(paused);
    assert.deepEqual(
      reached.map(({ side, words }) => [side, words]),
      [['before', "COMMIT PREPARED 'tx-1'"]],
    );
    // A crash point fires only once.
    assert.equal(points.at(at('before', [commit], 'accounts-db')), undefined);
    points.release(1);
    await paused;
  });

  it('counts both sides of each command when it has no filter', () => {
    const { points, reached } = armed({ nth: 3 });
    const passed = (['before', 'after', 'before'] as const).map((side, i) => points.at(at(side, [`SELECT ${i}`])));
    assert.deepEqual(
      passed.map((held) => held !== undefined),
      [false, false, true],
    );
    assert.deepEqual(
      reached.map(({ words }) => words),
      ['SELECT 2'],
    );
  });

  it('can be removed before it is reached', () => {
    const { points, reached } = armed({ nth: 1 });
    points.release(1);
    assert.equal(points.isArmed, false);
    assert.equal(points.at(at('before', ['SELECT 1'])), undefined);
    assert.deepEqual(reached, []);
  });

  it('defers a second matching crash point to the next boundary', () => {
    const ids: number[] = [];
    const points = new CrashPoints((id) => ids.push(id));
    points.arm(1, { nth: 1 });
    points.arm(2, { nth: 1 });
    assert.ok(points.at(at('before', [])));
    assert.deepEqual(ids, [1]);
    assert.ok(points.at(at('after', [])));
    assert.deepEqual(ids, [1, 2]);
  });

  it('also matches text in a request body', () => {
    const { points } = armed({ words: '"id":"t-1"', nth: 1 });
    assert.equal(points.at(at('before', { id: 't-2' })), undefined);
    assert.ok(points.at(at('before', { id: 't-1' })));
  });
});
