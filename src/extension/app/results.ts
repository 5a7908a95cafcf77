/** Shows the results of Break My Service in the panel, the gutter and the Problems view. */
import { resolve } from 'node:path';
import * as vscode from 'vscode';
import type { App } from '../../break-my-service/service-file/read.ts';
import { appLabInfo } from '../../common/course/service-lab-info.ts';
import { offsetOf, positionOf } from '../../common/history/json-position.ts';
import { readHistory } from '../../common/history/read.ts';
import type { AppCase } from '../../common/protocol/app/cases.ts';
import { type AppReport, lessonLabel } from '../../common/protocol/app/panel-report.ts';
import type { AppReplayResult, AppSearchResult, AppWarning } from '../../common/protocol/app/results.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { SourceLine, Verdict } from '../../common/protocol/history.ts';
import { emptyView } from '../../common/protocol/panel-state.ts';
import { text } from '../../common/text/text.ts';
import { reviewNotice } from '../../common/verdicts/finding-text.ts';
import { outcomeOf, summaryOf } from '../../common/verdicts/service-searches.ts';
import type { Host } from '../actions/host.ts';
import { setLatestHistory } from '../actions/run-scene.ts';
import { blamedLineOf } from '../editor/blamed-line.ts';
import { inEditorPaths } from '../editor/editor-paths.ts';
import { type LineProblem, LineProblems } from '../editor/line-problems.ts';
import { appCommands, contexts } from '../manifest-ids.ts';
import { SearchDecorations } from '../search/gutter-decorations.ts';
import { localize, withoutLinks } from '../ui/notifications.ts';
import type { EditTracker } from './edit-tracker.ts';
import type { ServiceFile } from './service-files.ts';

const worstFirst = ['violated', 'proposed', 'unknown'] as const;

export class AppResults implements vscode.Disposable {
  /** The service file of the run that was last sent to the panel. */
  displayed: ServiceFile | undefined;
  readonly #host: Host;
  readonly #problems = new LineProblems('distributed-lab-service');
  readonly #gutter = new SearchDecorations(appCommands.replayServiceCase);
  /** The problems of each finding, by the path of its regression test. */
  readonly #findings = new Map<string | undefined, readonly LineProblem[]>();
  #last: { readonly app: App; readonly searches: readonly AppSearchResult[] } | undefined;

  constructor(host: Host) {
    this.#host = host;
  }

  dispose(): void {
    this.#problems.dispose();
    this.#gutter.dispose();
  }

  /** Replaces all results, and shows the first failure. Its source line opens only when the session is over. */
  async setSearches(
    app: App,
    searches: readonly AppSearchResult[],
    edits: EditTracker,
    isOver: boolean,
  ): Promise<void> {
    const { changedFiles } = edits;
    this.#last = { app, searches };
    const places = searches.flatMap(({ search }) => search.places ?? []);
    const files = new Set(places.flatMap(({ line }) => (line && !changedFiles.has(line.file) ? line.file : [])));
    this.#gutter.show(
      [...files],
      places,
      ...searches.map(({ search }) => (search.found ? search.verdict.line : undefined)),
    );
    this.#problems.clear();
    this.#findings.clear();
    for (const { scenario, search, warnings, notes, test } of searches) {
      const line = scenarioLine(app, scenario);
      const problems = problemsOf(search.found ? search.verdict : undefined, warnings, line);
      this.#findings.set(test, problems);
      const listed = notes.map((message) => ({ line, message, severity: vscode.DiagnosticSeverity.Information }));
      await this.#problems.add([...problems, ...listed].filter((problem) => !changedFiles.has(problem.line.file)));
    }
    await vscode.commands.executeCommand('setContext', contexts.hasServiceResult, true);
    if (!isOver) return this.showSearch(undefined, false);
    const { lastEdited } = edits;
    if (lastEdited)
      this.#host.log.info(`Keeping the current editor, because ${lastEdited.fsPath} was edited during the search.`);
    await this.showSearch(undefined, !lastEdited);
    announceDifferences(app, searches);
  }

  /** Replaces the problems of a finding with those of its regression test's latest run. */
  async setTestResult(test: string, { verdict, warnings }: AppReplayResult): Promise<void> {
    if (verdict.outcome !== 'holds' && verdict.outcome !== 'violated') return;
    this.#problems.remove(this.#findings.get(test) ?? []);
    // The gutter describes the code before the fix.
    if (verdict.outcome === 'holds' && this.#last?.searches.some((search) => search.test === test))
      this.#gutter.show([], []);
    const problems = problemsOf(verdict.outcome === 'violated' ? verdict : undefined, warnings, {
      file: test,
      line: 1,
    });
    this.#findings.set(test, problems);
    await this.#problems.add(problems);
  }

  /** Returns the case that a link in the gutter refers to. */
  caseAt(place: number, index: number): { service: ServiceFile; case: AppCase } | undefined {
    const found = this.#last?.searches.flatMap(({ cases }) => cases)[place]?.[index];
    return this.#last && found && { service: this.#last.app, case: found };
  }

  /** Shows a scenario of the last search: by default, the first one with the worst outcome. */
  async showSearch(index?: number, revealsLine = true): Promise<void> {
    const { app, searches = [] } = this.#last ?? {};
    const outcomes = searches.map(outcomeOf);
    const selected = index ?? worstFirst.map((one) => outcomes.indexOf(one)).find((i) => i >= 0) ?? 0;
    const result = searches[selected];
    if (!app || !result) return;
    const { history, search, warnings, test } = result;
    const notes = [...result.notes];
    const line = search.found && search.verdict.line;
    if (line && revealsLine) await this.#reveal(line);
    await this.#show(app, history, { selected, summary: summaryOf(result), warnings, notes, test });
  }

  /** @param test the path of the regression test that was replayed */
  async showReplay(
    service: ServiceFile,
    { history, warnings, notes = [] }: AppReplayResult,
    test?: string,
  ): Promise<void> {
    const summary = test
      ? text('Replay of one regression test.', '单个回归测试的重放。')
      : text('Replay of one fault case.', '单个故障用例的重放。');
    await this.#show(service, history, { summary, warnings, notes, test });
  }

  /** A result is shown even if its file was deleted or belongs to a library outside the workspace. */
  async #reveal(line: SourceLine): Promise<void> {
    const { viewer, log } = this.#host;
    await viewer.revealLine(line).catch((error: unknown) => log.warn(`Could not open ${line.file}:`, error));
  }

  async #show(service: ServiceFile, history: string, report: Omit<AppReport, 'file' | 'searches'>): Promise<void> {
    const { root, file } = service;
    const { header, events } = await inEditorPaths((await readHistory(history)).history, [root]);
    const run = { header, events: [...events] };
    const own = this.#last?.app.root === root && this.#last.app.file === file ? this.#last.searches : [];
    const searches = own.map((result) => ({ scenario: result.scenario, outcome: outcomeOf(result) }));
    const { scene, client } = header;
    const { panel } = this.#host;
    // In an empty window, the panel would take the first column, where source files open.
    if (vscode.window.tabGroups.all.every(({ tabs }) => tabs.length === 0))
      await this.#reveal({ file: resolve(root, file), line: 1 });
    this.displayed = service;
    panel.replay(history, {
      ...emptyView,
      lab: appLabInfo(header),
      scene,
      client,
      run,
      app: { ...report, file, searches },
    });
    panel.page.show();
    await setLatestHistory(this.#host, history);
  }
}

function announceDifferences({ path }: App, searches: readonly AppSearchResult[]): void {
  const names = searches.flatMap((result) => (outcomeOf(result) === 'proposed' ? result.scenario : []));
  if (names.length === 0) return;
  const message = text(
    `${reviewNotice.en} ${names.length === 1 ? 'Scenario' : 'Scenarios'}: ${names.join(', ')}.`,
    `${reviewNotice['zh-cn']}场景：${names.join('、')}。`,
  );
  const review = localize(text('Review Invariants', '审阅不变量'));
  void vscode.window.showWarningMessage(withoutLinks(localize(message)), review).then((chosen) => {
    if (chosen) void vscode.commands.executeCommand(appCommands.acceptInvariants, { path });
  });
}

function scenarioLine({ root, file, json }: App, scenario: string): SourceLine {
  return { file: resolve(root, file), line: positionOf(json, offsetOf(json, ['scenarios', scenario])).line };
}

/** @param fallback the location of the problems that have no source line */
function problemsOf(
  failure: Verdict | undefined,
  warnings: readonly AppWarning[],
  fallback: SourceLine,
): LineProblem[] {
  const blamed = failure && blamedLineOf({ client: mine }, { ...failure, line: failure.line ?? fallback });
  const severity = vscode.DiagnosticSeverity.Warning;
  return [
    ...(blamed
      ? [{ ...blamed, ...(failure.finding?.proposed && { severity }), ...lessonLink(failure.finding?.lesson) }]
      : []),
    ...warnings.map(({ line = fallback, message, lesson }) => ({ line, message, severity, ...lessonLink(lesson) })),
  ];
}

function lessonLink(lesson: AppWarning['lesson']): Pick<LineProblem, 'code'> {
  if (!lesson) return {};
  const target = vscode.Uri.from({ scheme: 'command', path: appCommands.openLesson, query: JSON.stringify([lesson]) });
  return { code: { value: localize(lessonLabel), target } };
}
