import { citingMoves, formatInstant } from '../../src/common/text/run-times.ts';
import { formatTime } from '../model/format.ts';
import { type Frame, localize } from '../state/frame.ts';

/** Labels an event with its time or, if the run was stepped, with its move. */
export function timeLabel(frame: Frame, time: number): string {
  const moves = frame.model?.verdict?.moves ?? frame.model?.position?.played.map((move) => move.time);
  return moves ? citingMoves(moves, () => localize(frame, formatInstant(time))) : formatTime(time);
}
