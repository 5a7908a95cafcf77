import assert from 'node:assert/strict';
import { citingMoves, formatElapsed, formatInstant } from '../../../src/common/text/run-times.ts';

describe('the times in a verdict', () => {
  const moves = [10e6, 20e6, 30e6];
  const words = (): string[] =>
    [
      formatInstant(5e6),
      formatInstant(20e6),
      formatElapsed('for …', 12e6, 35e6),
      formatElapsed('for …', 21e6, 28e6),
      formatElapsed('… earlier', 12e6, 35e6),
      formatElapsed('… later', 12e6, 35e6),
    ].map(({ en }) => en);

  it('are moves in step mode', () => {
    assert.deepEqual(citingMoves(moves, words), [
      'the start',
      'move 2',
      'from move 1 to move 3',
      'during move 2',
      'at move 1',
      'at move 3',
    ]);
  });

  it('are measurements in any other run, even after a stepped check has thrown', () => {
    assert.throws(() => citingMoves(moves, () => assert.fail()));
    assert.deepEqual(words(), ['5.0 ms', '20 ms', 'for 23 ms', 'for 7.0 ms', '23 ms earlier', '23 ms later']);
  });
});
