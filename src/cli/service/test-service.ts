/** Runs the searches, replays or dry runs of a service file, and prints their results. */
import { readFile } from 'node:fs/promises';
import type { AppOptions } from '../../break-my-service/deploy/sandbox.ts';
import { type GiveWay, isRace, runJobs, takingTurns } from '../../break-my-service/session/jobs.ts';
import type { AppSession } from '../../break-my-service/session/session.ts';
import { type App, suggestRoot } from '../../break-my-service/setup/service-file/read.ts';
import { portablePath } from '../../break-my-service/setup/service-file/saved-tests.ts';
import { catalogueFile } from '../../common/platform/package-paths.ts';
import type { RecordingResult } from '../../common/protocol/app/recording.ts';
import type { AppSearchResult } from '../../common/protocol/app/results.ts';
import { reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { retraction } from '../../common/verdicts/partial-search.ts';
import { releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import { formatAppReplay, formatAppSearch, formatDryRun, printPartial } from '../output/app-result.ts';
import type { Report } from '../output/collect-results.ts';
import { progress, warn } from '../output/output.ts';
import { canPrompt, promptToContinue } from '../prompt.ts';
import { readSettings, searchLimits } from '../settings-file.ts';
import { interruptible } from '../signals.ts';
import { prepareToStartServers } from '../with-lab-session.ts';
import { type Job, JobResults } from './job-results.ts';

export type { Job };

type Values = Arguments<'break'>['values'];
/** Records, and returns the scenarios to search. */
export type Recorder = (session: AppSession) => Promise<{ result: RecordingResult; scenarios: string[] }>;

export async function testService(
  app: App,
  jobs: readonly Job[] | Recorder,
  values: Values,
  report: Report,
): Promise<void> {
  const settings = prepareToStartServers(await readSettings(values.settings, values.runtime));
  const { seconds, seed, strict, verbose } = values;
  const catalogue = catalogueFile
    ? JSON.parse(await readFile(catalogueFile, 'utf8'))
    : (await (await import('../find-labs.ts')).allLabs()).catalogue;
  const subject = { app: portablePath(process.cwd(), app.file), catalogue, strict };
  const results = new JobResults(app, subject.app, values, report);

  async function search(session: AppSession, job: Job, giveWay: GiveWay): Promise<void> {
    const { name } = job;
    let previous: AppSearchResult | undefined;
    const replace = (next: AppSearchResult): void => {
      const note = values.json || values.quiet || results.hasReport ? undefined : retraction(previous, next);
      if (note) warn(text(`… ${name}  ${note.en}`, `… ${name}  ${note['zh-cn']}`));
      previous = next;
    };
    const turns = takingTurns(app.config, name, giveWay, (partial) => {
      replace(partial);
      if (!values.json && !results.hasReport) printPartial(subject, partial);
    });
    const options = { seed, ...searchLimits(seconds, settings), language, ...turns };
    const result = await session.search(name, options).finally(() => progress.pin([]));
    replace(result);
    await results.add(
      job,
      formatAppSearch(subject, results.hasReport && !values.json ? { ...result, notes: [] } : result),
      result.history,
      result,
    );
  }

  async function run(session: AppSession, job: Job, giveWay: GiveWay): Promise<void> {
    const { name, replay } = job;
    if (values['dry-run'] && !replay) return results.add(job, formatDryRun(subject, name, await session.dryRun(name)));
    if (!replay) return search(session, job, giveWay);
    const result = await session.replayTest(replay.test);
    await results.add(job, formatAppReplay(subject, replay.path, result), result.history);
  }

  let isAsking = false;
  const confirm: AppOptions['confirm'] = async (question, detail, signal) => {
    if (values.lazy || !canPrompt(values)) return values.lazy ?? false;
    for (const message of [question, detail]) warn(message);
    isAsking = true;
    const isConfirmed = await promptToContinue(signal);
    isAsking = false;
    return isConfirmed;
  };
  const options = {
    app,
    settings,
    owner: { window: `cli-${process.pid}` },
    // Another instance may still be starting, and its progress would erase the prompt.
    progress: (message: Text): void => (isAsking ? undefined : progress.update(results.withCount(message))),
    log: (line: string): void => (verbose ? warn(text(line, line)) : undefined),
    confirm,
  };
  const planned =
    typeof jobs === 'function'
      ? (session: AppSession): Promise<readonly Job[]> =>
          jobs(session).then(({ result, scenarios }) =>
            results.expect(
              scenarios.map((name) => ({ name })),
              result,
            ),
          )
      : results.expect(jobs);
  const handlers = {
    run,
    failed: results.fail.bind(results),
    isUrgent: ({ name }: Job): boolean => isRace(app.config, name),
  };
  try {
    await interruptible((signal) => runJobs({ ...options, signal }, planned, handlers).finally(releaseAll));
  } catch (error) {
    const suggested = suggestRoot(app, reportOf(error));
    if (suggested) warn(suggested.advice);
    throw error;
  } finally {
    await results.end();
  }
}
