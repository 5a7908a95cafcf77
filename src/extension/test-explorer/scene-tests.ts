/** Presents each scene in the Test Explorer as a test of the learner's code. Loaded on demand. */
import * as vscode from 'vscode';
import { isCurrentFailure } from '../../common/course/exercise-results.ts';
import { sceneTitle } from '../../common/course/lesson-steps.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { LabInfo } from '../../common/protocol/catalogue.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import { redactedReport } from '../../common/redaction/error-reports.ts';
import { cancelledError } from '../../common/text/errors.ts';
import type { Text } from '../../common/text/text.ts';
import { exerciseFile } from '../../common/workspace/exercise-paths.ts';
import { debugScene } from '../actions/debug-scene.ts';
import type { Host } from '../actions/host.ts';
import { onExerciseSaved } from '../actions/run-on-save.ts';
import { runScene } from '../actions/run-scene.ts';
import { labsWithExercise } from '../labs/started-exercises.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { ReportedResults } from './reported-results.ts';
import { outputOf, testOutcome, undecided } from './test-outcome.ts';

type Kind = 'run' | 'debug';

const labelOf = (index: number, title: Text): string => `${index + 1} ${localize(title)}`;

export class SceneTests {
  readonly #controller: vscode.TestController;
  readonly #host: Host;
  readonly #reported: ReportedResults;
  /** A queue that runs test requests one at a time. */
  readonly #enqueue = serialQueue();

  constructor(controller: vscode.TestController, host: Host) {
    this.#controller = controller;
    this.#host = host;
    this.#reported = new ReportedResults(controller, (lab) => host.session.progressOf(lab)?.revision);
    host.session.onChange(() => {
      this.#reported.update();
      this.#revealTitles();
    });
  }

  /** A scene's title can tell its outcome, so its test has a neutral title until the scene has run. */
  #revealTitles(): void {
    const { lab, results } = this.#host.session.state;
    const tests = lab && this.#controller.items.get(lab.id)?.children;
    for (const [i, { id, title }] of lab?.scenes.entries() ?? []) {
      const test = tests?.get(`${lab?.id}/${id}`);
      if (test && results.some(({ scene }) => scene === id)) test.label = labelOf(i, title);
    }
  }

  /** Lists the scenes of the workspace's own labs and exercises. Other labs have nothing to test here. */
  async resolve(): Promise<void> {
    const labs = await this.#host.catalogue();
    const started = labsWithExercise(labs);
    const listed = labs.filter((lab) => lab.folder !== undefined || started.includes(lab));
    this.#controller.items.replace(await Promise.all(listed.map((lab) => this.#itemOf(lab, labs.indexOf(lab)))));
  }

  /** Adds a lab's test item when its exercise is created, or links the item to the file in another language. */
  async opened(uri: vscode.Uri): Promise<void> {
    const labs = await this.#host.catalogue();
    const lab = this.#host.exercises.labOf(uri, labs);
    const { items } = this.#controller;
    if (lab && items.get(lab.id)?.uri?.fsPath !== uri.fsPath) items.add(await this.#itemOf(lab, labs.indexOf(lab)));
  }

  /**
   * Runs the requested tests and resolves when they finish. For a continuous run, this method only starts watching for
   * saved files.
   */
  async run(request: vscode.TestRunRequest, token: vscode.CancellationToken, kind: Kind): Promise<void> {
    if (this.#controller.items.size === 0) await this.resolve();
    if (request.continuous) return this.#watch(request, token);
    await this.#queueRun(request, token, kind);
  }

  /** Runs a lab's scenes whenever its exercise is saved, canceling the run from the previous save. */
  #watch(request: vscode.TestRunRequest, token: vscode.CancellationToken): void {
    let current: vscode.CancellationTokenSource | undefined;
    const saves = onExerciseSaved(this.#host, (lab) => {
      const items = this.#scenesOf(request).filter((item) => item.parent?.id === lab.id);
      if (items.length === 0) return;
      current?.cancel();
      current = new vscode.CancellationTokenSource();
      const again = new vscode.TestRunRequest(items, request.exclude, request.profile, true, true);
      void this.#queueRun(again, current.token, 'run');
    });
    token.onCancellationRequested(() => {
      saves.dispose();
      current?.cancel();
    });
  }

  #queueRun(request: vscode.TestRunRequest, token: vscode.CancellationToken, kind: Kind): Promise<void> {
    const items = this.#scenesOf(request);
    const run = this.#controller.createTestRun(request);
    for (const item of items) run.enqueued(item);
    return this.#enqueue(async () => {
      try {
        for (const scenes of Map.groupBy(items, ({ parent }) => parent?.id).values()) {
          // A lab's scenes run in parallel in the background. A single scene or a debug run is shown in the panel.
          const aside = kind === 'run' && scenes.length > 1;
          const runItem = (item: vscode.TestItem): Promise<void> => this.#one(run, item, token, kind, aside);
          if (aside) await Promise.all(scenes.map(runItem));
          else for (const item of scenes) await runItem(item);
        }
      } finally {
        run.end();
        this.#reported.update();
      }
    });
  }

  /** Returns the scenes that a request includes, either directly or through their lab. */
  #scenesOf({ include, exclude }: vscode.TestRunRequest): vscode.TestItem[] {
    const scenes = (item: vscode.TestItem): vscode.TestItem[] =>
      item.children.size === 0 ? [item] : [...item.children].flatMap(([, child]) => scenes(child));
    const named = include ?? [...this.#controller.items].map(([, item]) => item);
    const excluded = new Set((exclude ?? []).flatMap(scenes).map(({ id }) => id));
    // Look up each test item again, because it may have been replaced since the request was made.
    const fresh = (item: vscode.TestItem): vscode.TestItem =>
      this.#controller.items.get(item.parent?.id ?? item.id)?.children.get(item.id) ?? item;
    return named
      .flatMap(scenes)
      .map(fresh)
      .filter(({ id }) => !excluded.has(id));
  }

  async #one(
    run: vscode.TestRun,
    item: vscode.TestItem,
    token: vscode.CancellationToken,
    kind: Kind,
    aside: boolean,
  ): Promise<void> {
    const canceled = (): void => run.errored(item, new vscode.TestMessage(localize(undecided(cancelledError().text))));
    if (token.isCancellationRequested || run.token.isCancellationRequested) return canceled();
    const abort = new AbortController();
    const subscriptions = [token, run.token].map((cancellation) =>
      cancellation.onCancellationRequested(() => abort.abort(cancelledError())),
    );
    const began = performance.now();
    this.#reported.forget(item);
    run.started(item);
    try {
      const [lab, scene] = item.id.split('/') as [string, string];
      const target = { lab, scene, client: mine };
      const options = { quiet: kind === 'run', aside, signal: abort.signal };
      const result = await (kind === 'debug'
        ? debugScene(this.#host, target, options)
        : runScene(this.#host, target, options));
      if (!result) return canceled();
      const saved = this.#host.session.progressOf(lab)?.results?.[scene];
      const outcome = testOutcome(result.verdict, isCurrentFailure(saved));
      const language = displayLanguage();
      run.appendOutput(outputOf(item.label, result.output, outcome, language), undefined, item);
      const message = new vscode.TestMessage(localize(outcome.message));
      if (outcome.line) {
        const position = new vscode.Position(outcome.line.line - 1, 0);
        message.location = new vscode.Location(vscode.Uri.file(outcome.line.file), position);
      }
      const { state } = outcome;
      const { duration, revision } = result;
      const report = (into: vscode.TestRun, test: vscode.TestItem): void =>
        state === 'passed' ? into.passed(test, duration) : into[state](test, message, duration);
      this.#reported.add(run, item, { lab, revision, report });
    } catch (error) {
      const report = redactedReport(error);
      if (report.code === 'cancelled') return canceled();
      this.#host.log.error(report.stack ?? `${report.code}: ${report.text.en}`);
      const sentences = [report.text, report.next].filter((part) => part !== undefined).map(localize);
      run.errored(item, new vscode.TestMessage(localize(undecided(sentences.join('\n')))), performance.now() - began);
    } finally {
      for (const subscription of subscriptions) subscription.dispose();
    }
  }

  /** Returns the learner's file if it exists. */
  async #fileOf(lab: LabInfo): Promise<vscode.Uri | undefined> {
    const workspace = await this.#host.exercises.workspace(lab).catch(() => undefined);
    if (workspace === undefined) return undefined;
    const uri = vscode.Uri.file(exerciseFile(workspace, lab.id));
    return vscode.workspace.fs.stat(uri).then(
      () => uri,
      () => undefined,
    );
  }

  async #itemOf(lab: LabInfo, index: number): Promise<vscode.TestItem> {
    const uri = await this.#fileOf(lab);
    const item = this.#controller.createTestItem(lab.id, localize(lab.title), uri);
    item.sortText = String(index).padStart(3, '0');
    // Show the run button in the gutter on the file's first line.
    if (uri) item.range = new vscode.Range(0, 0, 0, 0);
    const progress = (await this.#host.learning.read()).labs[lab.id];
    const scenes = lab.scenes.flatMap((scene, i) => {
      if (scene.extra) return [];
      const label = labelOf(i, sceneTitle(scene, this.#host.session.resultsOf(lab.id), progress));
      const child = this.#controller.createTestItem(`${lab.id}/${scene.id}`, label, uri);
      child.sortText = String(i).padStart(3, '0');
      return child;
    });
    item.children.replace(scenes);
    return item;
  }
}
