import { resolve } from 'node:path';
import { type JobHandlers, runJobs } from '../../break-my-service/jobs.ts';
import { type App, readApp } from '../../break-my-service/service-file/read.ts';
import { listTests, portablePath, readTest, testsFolder } from '../../break-my-service/service-file/saved-tests.ts';
import type { AppTest } from '../../common/protocol/app/cases.ts';
import { appLabInfo } from '../../common/protocol/app/lab-info.ts';
import { outsideCallsNotice, untestedScenarios } from '../../common/protocol/app/results.ts';
import { text } from '../../common/protocol/text.ts';
import { releaseAll } from '../../servers/runtimes/cleanup/sweep.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { usageError } from '../arguments/language-and-usage-error.ts';
import { suggestion } from '../arguments/suggestions.ts';
import { allLabs } from '../find-labs.ts';
import { formatAppReplay, formatAppSearch, testName } from '../output/app-result.ts';
import type { Report, Result } from '../output/collect-results.ts';
import { failureOf } from '../output/errors-and-exit-codes.ts';
import { printFailure, progress, warn } from '../output/output.ts';
import { writeRunPage } from '../output/run-page.ts';
import { readSettings } from '../settings-file.ts';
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
  const tests = await chooseTests(app, values);
  const settings = prepareToStartServers(await readSettings(values.settings, values.runtime));
  const subject = { app: portablePath(app.root, file), catalogue: (await allLabs()).catalogue };
  const { seconds, seed, strict, html, verbose } = values;
  const limits =
    seconds === undefined ? ({ seed, seconds: settings.search.seconds, extent: 'whole' } as const) : { seed, seconds };
  let hasFailure = false;
  /** The page shows the first failure, or the last run if there is none. */
  const publish = async (result: Result, historyFile: string): Promise<void> => {
    report(result);
    if (html === undefined || hasFailure) return;
    hasFailure = result.status === 'failure';
    await writeRunPage(historyFile, resolve(html), ({ header }) => ({ lab: appLabInfo(header) }));
  };
  warn(outsideCallsNotice);
  const log = (line: string): void => (verbose ? warn(text(line, line)) : undefined);
  const jobs: Job[] = tests
    ? [...tests].map(([path, test]) => ({ name: testName(test.scenario, path), replay: { path, test } }))
    : scenarios.map((name) => ({ name }));
  const pending = new Set(jobs);
  const handlers: JobHandlers<Job> = {
    async run(session, job) {
      const { name, replay } = job;
      if (replay) {
        const result = await session.replayTest(replay.test);
        await publish(formatAppReplay(subject, replay.path, result), result.history);
      } else {
        const result = await session.search(name, limits);
        await publish(formatAppSearch(subject, result, strict), result.history);
      }
      pending.delete(job);
    },
    failed(job, error) {
      pending.delete(job);
      const failure = failureOf(error, 'break');
      const { message, next = '', exitCode } = failure;
      printFailure({ ...failure, scenario: job.replay?.test.scenario ?? job.name });
      report({
        suite: subject.app,
        name: job.name,
        status: 'error',
        message: `${message} ${next}`.trimEnd(),
        exitCode,
      });
    },
  };
  const options = { app, settings, owner: { window: `cli-${process.pid}` }, progress: progress.update, log };
  try {
    await interruptible((signal) => runJobs({ ...options, signal }, jobs, handlers).finally(releaseAll));
  } finally {
    if (jobs.length > 1 && pending.size > 0) warn(untestedScenarios([...pending].map(({ name }) => name)));
  }
}

function chooseScenarios({ config }: App, chosen: string | undefined): string[] {
  const names = Object.keys(config.scenarios);
  if (chosen === undefined) return names;
  if (names.includes(chosen)) return [chosen];
  throw usageError(text(`Unknown scenario '${chosen}'.`, `未知的场景 '${chosen}'。`), suggestion(chosen, names));
}

/** Returns the tests to replay by their paths, or undefined if the command is a search. */
async function chooseTests(
  { root, file }: App,
  { replay, test, scenario }: Values,
): Promise<Map<string, AppTest> | undefined> {
  if (test !== undefined) return new Map([[resolve(test), await readTest(root, test)]]);
  if (!replay) return undefined;
  const tests = new Map<string, AppTest>();
  for (const path of await listTests(root)) {
    const saved = await readTest(root, path);
    if (saved.app === portablePath(root, file) && (scenario ?? saved.scenario) === saved.scenario)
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
