/** Reads batch sizes from the commands that the code sends, so that workloads can exceed them. */

import type { HistoryEvent } from '../../../common/protocol/history.ts';
import { isStatement } from '../../../common/sql/analyze.ts';

/** Returns the largest SQL `LIMIT` or Redis `COUNT` that these processes sent, or 0 if they sent none. */
export function batchSizeOf(events: readonly HistoryEvent[], processes: readonly string[]): number {
  let largest = 0;
  for (const event of events) {
    if (event.type !== 'invoke' || !processes.includes(event.process) || !Array.isArray(event.value)) continue;
    const args = event.value.flat().map(String);
    const sizes = isStatement(event.operation)
      ? Array.from(args[0]?.matchAll(/\b(?:limit|fetch\s+(?:first|next))\s+(\$?)(\d+)/gi) ?? [], ([, parameter, n]) =>
          parameter ? args[Number(n)] : n,
        )
      : args.filter((_, i) => args[i - 1]?.toUpperCase() === 'COUNT');
    largest = Math.max(largest, ...sizes.map(Number).filter(Number.isSafeInteger));
  }
  return largest;
}
