/** Counts the cases of a complete search for progress reports. */
import { countOutcomes, unreachedPoints } from '../../common/protocol/injection-results.ts';
import type { ProgressCount } from '../../common/protocol/ipc-responses.ts';
import type { SearchResult } from '../../common/protocol/search-result.ts';

/**
 * Counts fault cases, interleavings and the `others`. An inconclusive case is not done. One more case stands for
 * whatever later rounds may add, so `done` equals `total` only if the search is complete.
 * @param hasPassed whether the systematic phases have ended without any failure
 */
export function countCases(
  { places = [], orders }: Pick<SearchResult, 'places' | 'orders'>,
  others: ProgressCount,
  hasPassed: boolean,
): ProgressCount {
  const { trials, untried, unknown } = countOutcomes(places);
  const total = trials + (orders?.all ?? 0) + others.total + 1;
  const open = untried + unknown + unreachedPoints(places).length + (orders?.untried ?? 0);
  return { done: total - open - (others.total - others.done) - (hasPassed ? 0 : 1), total };
}
