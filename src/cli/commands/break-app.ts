import { readFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { AppOptions } from '../../break-my-service/deploy/sandbox.ts';
import { type JobHandlers, runJobs } from '../../break-my-service/session/jobs.ts';
import { acceptProposals, describeAcceptance } from '../../break-my-service/setup/service-file/accept.ts';
import { editJsonFile } from '../../break-my-service/setup/service-file/edit.ts';
import { type App, readApp, suggestRoot } from '../../break-my-service/setup/service-file/read.ts';
import {
  listTests,
  portablePath,
  readTest,
  testsFolder,
} from '../../break-my-service/setup/service-file/saved-tests.ts';
import { withWrittenName } from '../../break-my-service/setup/service-file/scenario-names.ts';
import { appLabInfo } from '../../common/course/service-lab-info.ts';
import { catalogueFile } from '../../common/platform/package-paths.ts';
import type { AppTest } from '../../common/protocol/app/cases.ts';
import { type AppSearchResult, untestedScenarios } from '../../common/protocol/app/results.ts';
import { reportOf } from '../../common/text/errors.ts';
import { type Text, text } from '../../common/text/text.ts';
import { retraction } from '../../common/verdicts/partial-search.ts';
import { releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language, usageError } from '../arguments/language-and-usage-error.ts';
import { suggestion } from '../arguments/suggestions.ts';
import { formatAppReplay, formatAppSearch, printPartial, testName } from '../output/app-result.ts';
import type { Report, Result } from '../output/collect-results.ts';
import { failureOf } from '../output/errors-and-exit-codes.ts';
import { indented, printFailure, printLines, printResult, progress, warn } from '../output/output.ts';
import { resultsTable } from '../output/results-table.ts';
import { canPrompt, promptToContinue } from '../prompt.ts';
import { readSettings, searchLimits } from '../settings-file.ts';
import { interruptible } from '../signals.ts';
import { prepareToStartServers } from '../with-lab-session.ts';

type Values = Arguments<'break'>['values'];

/** A search of the scenario with this name, or the replay of a test. */
interface Job {
  readonly name: string;
  readonly replay?: { readonly path: string; readonly test: AppTest };
}

/** `dlab break --app <file>` */
export async function breakApp(file: string, values: Values, report: Report): Promise<void> {
  const app = await readApp(process.cwd(), file);
  const scenarios = chooseScenarios(app, values.scenario);
  if (values.accept) return accept(app, values);
  const tests = await chooseTests(app, values);
  const settings = prepareToStartServers(await readSettings(values.settings, values.runtime));
  const { seconds, seed, strict, html, verbose } = values;
  const catalogue = catalogueFile
    ? JSON.parse(await readFile(catalogueFile, 'utf8'))
    : (await (await import('../find-labs.ts')).allLabs()).catalogue;
  const subject = { app: portablePath(process.cwd(), file), catalogue, strict };
  const limits = { seed, ...searchLimits(seconds, settings) };
  let pageRank = 0;
  /** The page shows the first failure, or else the first violated proposal, or else the last run. */
  const publish = async (job: Job, result: Result, historyFile: string): Promise<void> => {
    finish(job, result);
    const rank = result.status === 'failed' ? 2 : Number(Boolean(Reflect.get(result.json ?? {}, 'proposed')));
    if (html === undefined || (pageRank > 0 && rank <= pageRank)) return;
    pageRank = rank;
    const { writeRunPage } = await import('../output/run-page.ts');
    await writeRunPage(historyFile, resolve(html), ({ header }) => ({ lab: appLabInfo(header) }));
  };
  const log = (line: string): void => (verbose ? warn(text(line, line)) : undefined);
  const jobs: Job[] = tests
    ? [...tests].map(([path, test]) => ({ name: testName(test.scenario, path), replay: { path, test } }))
    : scenarios.map((name) => ({ name }));
  const results = new Map<Job, Result>();
  const unreported = new Set(jobs);
  /** Searches can finish in any order, but JSON lines keep the order of the jobs. */
  const flush = (waits: boolean): void => {
    for (const job of unreported) {
      const result = results.get(job);
      if (!result && waits) return;
      if (result && unreported.delete(job)) report(result);
    }
  };
  const finish = (job: Job, result: Result): void => {
    results.set(job, result);
    flush(values.json === true);
  };
  const handlers: JobHandlers<Job> = {
    async run(session, job, giveWay) {
      const { name, replay } = job;
      if (replay) {
        const result = await session.replayTest(replay.test);
        await publish(job, formatAppReplay(subject, replay.path, result), result.history);
      } else {
        let previous: AppSearchResult | undefined;
        const replace = (next: AppSearchResult): void => {
          const note = values.json || values.quiet ? undefined : retraction(previous, next);
          if (note) warn(text(`… ${name}  ${note.en}`, `… ${name}  ${note['zh-cn']}`));
          previous = next;
        };
        const onPartial = async (partial: AppSearchResult): Promise<void> => {
          replace(partial);
          if (!values.json) printPartial(subject, partial);
          if (partial.awaitsCrashes) await giveWay();
        };
        const result = await session.search(name, { ...limits, language, onPartial }).finally(() => progress.pin([]));
        replace(result);
        await publish(job, formatAppSearch(subject, result), result.history);
      }
    },
    failed(job, error) {
      const failure = failureOf(error, 'break');
      const { message, next = '', exitCode } = failure;
      printFailure({ ...failure, scenario: job.replay?.test.scenario ?? job.name });
      finish(job, {
        suite: subject.app,
        name: job.name,
        status: 'undecided',
        message: `${message} ${next}`.trimEnd(),
        reason: error.facts?.why?.[language],
        exitCode,
      });
    },
  };
  let isAsking = false;
  const confirm: AppOptions['confirm'] = async (question, detail, signal) => {
    if (values.lazy || !canPrompt(values)) return values.lazy ?? false;
    for (const message of [question, detail]) warn(message);
    isAsking = true;
    const isConfirmed = await promptToContinue(signal);
    isAsking = false;
    return isConfirmed;
  };
  // Another instance may still be starting, and its progress would erase the prompt.
  const update = (message: Text): void => (isAsking ? undefined : progress.update(message));
  const options = {
    app,
    settings,
    owner: { window: `cli-${process.pid}` },
    progress: update,
    log,
    confirm,
  };
  try {
    await interruptible((signal) => runJobs({ ...options, signal }, jobs, handlers).finally(releaseAll));
  } catch (error) {
    const suggested = suggestRoot(app, reportOf(error));
    if (suggested) warn(suggested.advice);
    throw error;
  } finally {
    flush(false);
    const untested = { status: 'undecided', message: text('Not tested.', '未测试。')[language] } as const;
    if (!values.json && results.size > 0)
      printLines(resultsTable(jobs.map((job) => results.get(job) ?? { ...job, ...untested })));
    else if (jobs.length > 1 && unreported.size > 0) warn(untestedScenarios([...unreported].map(({ name }) => name)));
  }
}

async function accept(app: App, { scenario, test }: Values): Promise<void> {
  if (test !== undefined)
    throw usageError(text('Specify --test or --accept, not both.', '--test 和 --accept 不能同时使用。'));
  const { names, replies, edits } = acceptProposals(app, { scenario });
  if (edits.length > 0) await editJsonFile(app.path, edits);
  const accepted = [...replies, ...names];
  const summary = describeAcceptance(names.length, replies.length)[language];
  printResult({ file: app.path, accepted }, [summary, ...indented(...accepted)]);
}

function chooseScenarios({ config }: App, chosen: string | undefined): string[] {
  const names = Object.keys(config.scenarios);
  if (chosen === undefined) return names;
  if (names.includes(chosen)) return [chosen];
  throw usageError(text(`Unknown scenario '${chosen}'.`, `未知的场景 '${chosen}'。`), suggestion(chosen, names));
}

/** Returns the tests to replay by their paths, or undefined if the command is a search. */
async function chooseTests(
  { home, file, path: own, config }: App,
  { replay, test, scenario }: Values,
): Promise<Map<string, AppTest> | undefined> {
  if (test !== undefined)
    return new Map([[resolve(test), withWrittenName(await readTest(process.cwd(), test), config)]]);
  if (!replay) return undefined;
  const tests = new Map<string, AppTest>();
  // Tests that were saved before the file had a `root` are in the current folder.
  for (const folder of new Set([home, process.cwd()]))
    for (const path of await listTests(folder)) {
      const saved = withWrittenName(await readTest(folder, path), config);
      if (saved.app === portablePath(folder, own) && (scenario ?? saved.scenario) === saved.scenario)
        tests.set(path, saved);
    }
  if (tests.size > 0) return tests;
  throw usageError(
    text(
      `${testsFolder} has no matching regression test for ${file}.`,
      `${testsFolder} 中没有与 ${file} 匹配的回归测试。`,
    ),
    text(
      'Run the command without --replay to search for failures. Each failure is saved as a test.',
      '请去掉 --replay 运行以搜索错误。找到的每个错误都会保存为测试。',
    ),
  );
}
