/** The fault search of `break` and `run --places`. */

import type { SearchLimits } from '../course/session/break-my-code.ts';
import type { Whose } from '../engine/laboratory.ts';
import { newSeed } from '../engine/search/random.ts';
import type { SearchResult } from '../protocol/search.ts';
import { text } from '../protocol/text.ts';
import { clientLabel } from './code.ts';
import type { Arguments } from './commands.ts';
import type { Bench } from './laboratory.ts';
import { progress } from './output.ts';
import type { Report } from './results.ts';
import { formatSearch } from './search-result.ts';

interface SearchRequest extends Pick<SearchLimits, 'seconds' | 'extent'> {
  readonly lab: string;
  readonly code: Whose;
  readonly values: Arguments<'break'>['values'];
}

/** Searches in the open lab. After an interruption, it reports the results so far and then throws. */
export async function search(
  { laboratory, signal, runtime }: Bench,
  { lab, code, values, ...limits }: SearchRequest,
  report: Report,
): Promise<void> {
  const { seed = newSeed(), 'require-complete': requireComplete } = values;
  const subject = { lab, client: clientLabel(values), runtime: runtime() };
  const onAborted = (partial: SearchResult): void =>
    report(formatSearch({ ...subject, interrupted: true }, partial, requireComplete));
  progress.step(text(`Searching for faults with --seed ${seed}`, `正在搜索故障（--seed ${seed}）`));
  const result = await laboratory.search(code, { ...limits, seed, onAborted }, signal, progress.update);
  report(formatSearch(subject, result, requireComplete));
}
