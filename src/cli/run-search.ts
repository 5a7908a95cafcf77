/** Runs the fault search for `break` and `run --places`. */

import type { SearchResult } from '../common/protocol/search-result.ts';
import { text } from '../common/text/text.ts';
import type { SearchLimits } from '../course/session/break-my-code.ts';
import type { CodeChoice } from '../course/session/choices.ts';
import { newSeed } from '../engine/search/random.ts';
import type { Arguments } from './arguments/command-definitions.ts';
import type { Report } from './output/collect-results.ts';
import { progress } from './output/output.ts';
import { formatSearch } from './output/search-result.ts';
import { clientLabel } from './resolve-client.ts';
import type { SessionContext } from './with-lab-session.ts';

interface SearchRequest extends Pick<SearchLimits, 'seconds' | 'extent'> {
  readonly lab: string;
  readonly code: CodeChoice;
  readonly values: Arguments<'break'>['values'];
}

/** Runs a fault search in the open lab. If interrupted, reports the partial results and then throws. */
export async function search(
  { session, signal, runtime }: SessionContext,
  { lab, code, values, ...limits }: SearchRequest,
  report: Report,
): Promise<void> {
  const { seed = newSeed(), strict } = values;
  const subject = { lab, client: clientLabel(values), runtime: runtime() };
  const onAborted = (partial: SearchResult): void =>
    report(formatSearch({ ...subject, interrupted: true }, partial, strict));
  progress.step(text(`Searching for faults with --seed ${seed}`, `正在搜索故障（--seed ${seed}）`));
  const result = await session.search(code, { ...limits, seed, onAborted }, signal, progress.update);
  report(formatSearch(subject, result, strict));
}
