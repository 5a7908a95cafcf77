/**
 * Words the instants and elapsed times that a run observed. Time means nothing in step mode, so its verdicts cite moves
 * instead. A configured length, such as a lease, is the same in every run and uses `formatDuration`.
 */
import { formatDuration } from './duration.ts';
import { type Text, text } from './text.ts';

/** When each move began, in nanoseconds, or undefined if the run is not stepped. */
export type MoveTimes = readonly number[] | undefined;

let cited: MoveTimes;

/** Runs synchronous code that words a verdict. It cites `moves`, if there are any, instead of times. */
export function citingMoves<T>(moves: MoveTimes, describe: () => T): T {
  const outer = cited;
  cited = moves;
  try {
    return describe();
  } finally {
    cited = outer;
  }
}

/** Returns the number of the move in progress at `time`, or 0 before the first move. */
export function moveAt(moves: readonly number[], time: number): number {
  return moves.findLastIndex((began) => began <= time) + 1;
}

/** Returns '1.79 s' or 'move 5', to follow 'at'. The Chinese includes the spaces that it needs between Chinese words. */
export function formatInstant(time: number): Text {
  if (!cited) return text(formatDuration(time), ` ${formatDuration(time)} `);
  const move = moveAt(cited, time);
  return move === 0 ? text('the start', '准备阶段') : text(`move ${move}`, `第 ${move} 步`);
}

/** How a sentence uses an elapsed time: the English words around it. */
export type Wording = 'for …' | '…' | '… earlier' | '… later' | 'after …' | '… after';

/** Returns a phrase such as 'for 21 ms', or in step mode 'from move 3 to move 6'. In Chinese, a period is a clause. */
export function formatElapsed(wording: Wording, from: number, to: number): Text {
  const length = formatDuration(to - from);
  const [first, last] = [formatInstant(from), formatInstant(to)];
  const at = (instant: Text): Text => text(`at ${instant.en}`, `在${instant['zh-cn']}`);
  const period =
    cited && moveAt(cited, from) === moveAt(cited, to)
      ? text(`during ${last.en}`, `发生在${last['zh-cn']}`)
      : text(`from ${first.en} to ${last.en}`, `从${first['zh-cn']}持续到${last['zh-cn']}`);
  const phrases: Record<Wording, readonly [timed: Text, stepped: Text]> = {
    'for …': [text(`for ${length}`, `长达 ${length}`), period],
    '…': [text(length, `长达 ${length}`), period],
    '… earlier': [text(`${length} earlier`, `在 ${length} 前`), at(first)],
    '… later': [text(`${length} later`, `在 ${length} 后`), at(last)],
    'after …': [text(`after ${length}`, `在 ${length} 后`), at(last)],
    '… after': [text(`${length} after`, ` ${length} 之后`), text(`at ${last.en}, after`, `之后，在${last['zh-cn']}`)],
  };
  return phrases[wording][cited ? 1 : 0];
}
