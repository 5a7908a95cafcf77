/** Lists the saved regression tests in the Test Explorer and replays them. */
import { basename, resolve } from 'node:path';
import * as vscode from 'vscode';
import { readApp } from '../../break-my-service/setup/service-file/read.ts';
import { listTests, portablePath, readTest } from '../../break-my-service/setup/service-file/saved-tests.ts';
import { appTitle } from '../../common/course/service-lab-info.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { AppTest } from '../../common/protocol/app/cases.ts';
import type { JobResult } from '../../common/protocol/app/process-messages.ts';
import type { AppReplayResult } from '../../common/protocol/app/results.ts';
import { redactedReport } from '../../common/redaction/error-reports.ts';
import { cancelledError, type ErrorReport } from '../../common/text/errors.ts';
import { knownLabel } from '../../common/verdicts/finding-text.ts';
import { localFolders } from '../settings/current-settings.ts';
import { outputOf, regressionOutcome, undecided } from '../test-explorer/test-outcome.ts';
import { displayLanguage, onLanguageChange } from '../ui/display-language.ts';
import { localize, showingErrors } from '../ui/notifications.ts';
import { errorLocation, fullMessage } from './errors.ts';
import { testsGlob } from './file-names.ts';
import type { AppResults } from './results.ts';
import type { AppRunner } from './runner.ts';
import { findWorkspaceFiles, type ServiceFile } from './service-files.ts';
import { TestedCode } from './tested-code.ts';

/** The ID of `item` is the absolute path of the test file. */
type Entry = { readonly item: vscode.TestItem } & ServiceFile;
/** `file` is the service file for a valid test, and the test file for a damaged one. */
type SavedTest = Entry & { readonly test: AppTest };
type DamagedTest = Entry & { readonly error: ErrorReport };
type Replayed = SavedTest & { readonly result: AppReplayResult; readonly code: TestedCode };

export class RegressionTests implements vscode.Disposable {
  readonly #controller = vscode.tests.createTestController('distributedLab.service', localize(appTitle));
  readonly #language = onLanguageChange(() => void this.refresh());
  readonly #enqueue = serialQueue();
  readonly #runner: AppRunner;
  readonly #results: AppResults;

  constructor(runner: AppRunner, results: AppResults, log: vscode.LogOutputChannel) {
    this.#runner = runner;
    this.#results = results;
    this.#controller.refreshHandler = async () => void (await this.refresh());
    this.#controller.createRunProfile(
      localize('Replay on my service', '在我的服务上重放'),
      vscode.TestRunProfileKind.Run,
      (request, token) => showingErrors(log, () => this.#run(request, token)),
      true,
    );
  }

  dispose(): void {
    this.#language.dispose();
    this.#controller.dispose();
  }

  /** Reads the test files again. */
  refresh(): Promise<(SavedTest | DamagedTest)[]> {
    return this.#enqueue(async () => {
      const entries: (SavedTest | DamagedTest)[] = [];
      const homes = (await findWorkspaceFiles(`${testsGlob}/*`)).map(({ fsPath }) => resolve(fsPath, '../../..'));
      for (const root of new Set([...localFolders(), ...homes.sort()]))
        for (const path of await listTests(root)) entries.push(await this.#read(root, path));
      for (const namesakes of Map.groupBy(entries, ({ item }) => item.label).values())
        for (const [i, { item }] of namesakes.entries()) if (i > 0) item.label += ` (${i + 1})`;
      this.#controller.items.replace(entries.map(({ item }) => item));
      return entries;
    });
  }

  async #read(root: string, path: string): Promise<SavedTest | DamagedTest> {
    const item =
      this.#controller.items.get(path) ?? this.#controller.createTestItem(path, basename(path), vscode.Uri.file(path));
    const file = portablePath(root, path);
    item.range = new vscode.Range(0, 0, 0, 0);
    try {
      const test = await readTest(root, file);
      item.label = `${test.scenario}: ${test.invariant} · ${localize(test.description)}`;
      // A skipped test has no message of its own.
      const known = test.knownFailure ? `${localize(knownLabel)} · ` : '';
      item.description = `${known}${vscode.workspace.asRelativePath(resolve(root, test.app))}`;
      item.error = undefined;
      return { item, root, file: test.app, test };
    } catch (thrown) {
      const error = redactedReport(thrown);
      item.label = basename(path);
      item.error = localize(error.text).replace(file, () => basename(path));
      return { item, root, file, error };
    }
  }

  async #run(request: vscode.TestRunRequest, token: vscode.CancellationToken): Promise<void> {
    const lists = (items: readonly vscode.TestItem[], { item }: Entry): boolean =>
      items.some(({ id }) => id === item.id);
    const { include, exclude = [] } = request;
    if (this.#controller.items.size === 0) return;
    await this.#runner.prepare();
    const chosen = (await this.refresh()).filter((one) => (!include || lists(include, one)) && !lists(exclude, one));
    const run = this.#controller.createTestRun(request);
    const abort = new AbortController();
    const subscriptions = [token, run.token].map((one) =>
      one.onCancellationRequested(() => abort.abort(cancelledError())),
    );
    try {
      if (token.isCancellationRequested) return;
      for (const one of chosen) {
        if ('error' in one) reportError(run, one, one.error);
        else run.enqueued(one.item);
      }
      const replayed: Replayed[] = [];
      const valid = chosen.filter((one) => 'test' in one);
      for (const tests of Map.groupBy(valid, ({ root, file }) => `${root}\n${file}`).values())
        replayed.push(...(await this.#replay(run, tests, abort.signal)));
      for (const one of replayed) {
        await this.#results.setTestResult(one, one.item.id, one.result, one.code);
        one.code.onStale(() => this.#controller.invalidateTestResults(one.item));
      }
      const shown = replayed.find(
        ({ result }) => (result.verdict.outcome === 'violated' && !result.isKnown) || replayed.length === 1,
      );
      if (shown && !abort.signal.aborted)
        await this.#results.showReplay(shown, shown.result, shown.code, shown.item.id);
    } finally {
      for (const subscription of subscriptions) subscription.dispose();
      run.end();
    }
  }

  /** Replays the tests of one service file in one session. */
  async #replay(run: vscode.TestRun, tests: readonly SavedTest[], signal: AbortSignal): Promise<Replayed[]> {
    const replayed: Replayed[] = [];
    const pending = [...tests];
    const finished = (job: JobResult, code: TestedCode): void => {
      const one = pending.shift();
      if (pending[0]) run.started(pending[0].item);
      if (one && job.kind === 'error') reportError(run, one, job.error);
      if (!one || job.kind !== 'replay') return;
      reportResult(run, one.item, job.result);
      replayed.push({ ...one, result: job.result, code });
    };
    const [first] = tests;
    if (!first) return [];
    run.started(first.item);
    try {
      const code = new TestedCode(await readApp(first.root, first.file));
      await this.#runner.run(
        first,
        tests.map(({ test }) => ({ kind: 'test', test })),
        { signal, code, finished: (job) => finished(job, code) },
      );
    } catch (error) {
      for (const one of pending) reportError(run, one, redactedReport(error));
    }
    return replayed;
  }
}

function reportError(run: vscode.TestRun, entry: Entry, error: ErrorReport): void {
  const message = new vscode.TestMessage(localize(undecided(fullMessage(error))));
  const location = errorLocation(entry, error);
  if (location) message.location = location;
  run.errored(entry.item, message);
}

function reportResult(run: vscode.TestRun, item: vscode.TestItem, result: AppReplayResult): void {
  const outcome = regressionOutcome(result);
  const { state, line } = outcome;
  run.appendOutput(outputOf(item.label, [], outcome, displayLanguage()), undefined, item);
  const message = new vscode.TestMessage(localize(outcome.message));
  if (line) message.location = new vscode.Location(vscode.Uri.file(line.file), new vscode.Position(line.line - 1, 0));
  if (state === 'passed') run.passed(item, result.ms);
  else if (state === 'skipped') run.skipped(item);
  else run[state](item, message, result.ms);
}
