/** The results of a service file's last search, as they are stored, and the report on them. */
import * as v from 'valibot';
import { endpointsByScenario } from '../../break-my-service/setup/service-file/endpoints.ts';
import type { App } from '../../break-my-service/setup/service-file/read.ts';
import { storedName } from '../../break-my-service/setup/service-file/scenario-names.ts';
import type { JobResult } from '../../common/protocol/app/process-messages.ts';
import { recordingResult } from '../../common/protocol/app/recording.ts';
import { appSearchResult } from '../../common/protocol/app/results.ts';
import type { ServiceReport } from '../../common/protocol/app/service-report.ts';
import { bilingual } from '../../common/protocol/text-schema.ts';
import { serviceReportOf } from '../../common/verdicts/service-report.ts';
import { searchesOf } from '../../common/verdicts/service-searches.ts';

export const savedSearch = v.object({
  root: v.string(),
  file: v.string(),
  /** The scenarios that were requested. Those that got an error or never ran are missing from `searches`. */
  scenarios: v.array(v.string()),
  searches: v.array(appSearchResult),
  /** Present if the results are shown as a report. */
  reported: v.optional(
    v.array(v.object({ name: v.string(), endpoints: v.array(v.string()), error: v.optional(bilingual) })),
  ),
  recording: v.optional(recordingResult),
  time: v.number(),
});
export type SavedSearch = v.InferOutput<typeof savedSearch>;
type Results = Pick<SavedSearch, 'scenarios' | 'searches' | 'reported' | 'recording'>;

/**
 * Returns undefined while there is nothing to show.
 * @param chosen undefined for a recording, which searches every scenario
 */
export function resultsOf(
  { config }: App,
  chosen: string[] | undefined,
  jobs: readonly JobResult[],
  isOver: boolean,
): Results | undefined {
  const all = endpointsByScenario(config);
  const scenarios = chosen ?? all.map(({ name }) => name);
  const recording = jobs.find((job) => job.kind === 'recording')?.result;
  const hasReport = recording || (config.written.has('users') && all.every(({ name }) => scenarios.includes(name)));
  const hasResult = (name: string): boolean =>
    jobs.some((job) => job.kind === 'search' && job.result.scenario === name);
  // A report says what was not tested, so it needs no note that lists those scenarios.
  const searches = searchesOf(hasReport ? scenarios.filter(hasResult) : scenarios, jobs, isOver);
  if (!hasReport) return searches.length > 0 ? { scenarios, searches } : undefined;
  const errors = jobs.filter((job) => job.kind === 'error');
  const reported = all.map((one) => {
    const error = errors.find(({ scenario }) => scenario === one.name)?.error;
    return { ...one, error: error?.facts?.why ?? error?.text };
  });
  const isEmpty = !recording && searches.length === 0 && !reported.some(({ error }) => error);
  return isEmpty ? undefined : { scenarios, searches, reported, recording };
}

export function reportOn({ reported, searches, recording }: Results): ServiceReport | undefined {
  const scenarios = reported?.map((one) => ({
    ...one,
    result: searches.find(({ scenario }) => scenario === one.name),
  }));
  return scenarios && serviceReportOf(scenarios, recording);
}

export function withStoredNames({
  root,
  file,
  time,
  scenarios,
  searches,
  reported,
  recording,
}: SavedSearch): SavedSearch {
  return {
    ...{ root, file, time },
    scenarios: scenarios.map(storedName),
    searches: searches.map((search) => ({ ...search, scenario: storedName(search.scenario) })),
    reported: reported?.map((one) => ({ ...one, name: storedName(one.name) })),
    recording: recording && { ...recording, added: recording.added.map(storedName) },
  };
}
