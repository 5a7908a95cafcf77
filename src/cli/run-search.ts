/** Runs the fault search for `break` and `run --places`. */

import type { SearchResult } from '../common/protocol/search-result.ts';
import type { Settings } from '../common/protocol/settings.ts';
import { text } from '../common/text/text.ts';
import type { CodeChoice } from '../course/session/choices.ts';
import { newSeed } from '../engine/search/random.ts';
import type { Arguments } from './arguments/command-definitions.ts';
import type { Report, Result } from './output/collect-results.ts';
import { progress } from './output/output.ts';
import { formatSearch } from './output/search-result.ts';
import { clientLabel } from './resolve-client.ts';
import { searchLimits } from './settings-file.ts';
import type { SessionContext } from './with-lab-session.ts';

interface SearchRequest {
  readonly lab: string;
  readonly code: CodeChoice;
  readonly settings: Settings;
  readonly values: Arguments<'break'>['values'];
}

/** Runs a fault search in the open lab. If interrupted, reports the partial results and then throws. */
export async function search(
  { session, signal, runtime }: SessionContext,
  { lab, code, values, settings }: SearchRequest,
  report: Report,
): Promise<Result['status']> {
  const { seed = newSeed() } = values;
  const limits = searchLimits(values.seconds, settings);
  const subject = { lab, client: clientLabel(values), runtime: runtime() };
  const onAborted = (partial: SearchResult): void => report(formatSearch({ ...subject, interrupted: true }, partial));
  progress.step(text(`Searching for faults with --seed ${seed}`, `正在搜索故障（--seed ${seed}）`));
  const result = await session.search(code, { ...limits, seed, onAborted }, signal, progress.update);
  const formatted = formatSearch(subject, result);
  report(formatted);
  return formatted.status;
}
