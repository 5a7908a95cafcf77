/** Shows the results of Break My Service in the panel, the gutter and the Problems view. */
import { resolve } from 'node:path';
import * as v from 'valibot';
import * as vscode from 'vscode';
import { type App, readApp } from '../../break-my-service/setup/service-file/read.ts';
import { appLabInfo } from '../../common/course/service-lab-info.ts';
import { offsetOf, positionOf } from '../../common/history/json-position.ts';
import { readHistory } from '../../common/history/read.ts';
import type { AppCase } from '../../common/protocol/app/cases.ts';
import { type AppReport, lessonLabel } from '../../common/protocol/app/panel-report.ts';
import {
  type AppReplayResult,
  type AppSearchResult,
  type AppWarning,
  isUnconfirmed,
} from '../../common/protocol/app/results.ts';
import type { ServiceReport } from '../../common/protocol/app/service-report.ts';
import { mine } from '../../common/protocol/client-ids.ts';
import type { SourceLine, Verdict } from '../../common/protocol/history.ts';
import { emptyView, type View } from '../../common/protocol/panel-state.ts';
import { type Text, text } from '../../common/text/text.ts';
import { reviewNotice } from '../../common/verdicts/finding-text.ts';
import { searchResultKinds } from '../../common/verdicts/search-result-kinds.ts';
import { reportTotals } from '../../common/verdicts/service-report.ts';
import { outcomeOf, summaryOf } from '../../common/verdicts/service-searches.ts';
import { failuresFirst } from '../../common/verdicts/three-results.ts';
import type { Host } from '../actions/host.ts';
import { setLatestHistory } from '../actions/run-scene.ts';
import { blamedLineOf } from '../editor/blamed-line.ts';
import { inEditorPaths } from '../editor/editor-paths.ts';
import { type LineProblem, LineProblems } from '../editor/line-problems.ts';
import type { SavedResults } from '../labs/saved-results.ts';
import { appCommands, contexts } from '../manifest-ids.ts';
import { SearchDecorations } from '../search/gutter-decorations.ts';
import { localize, offerCommands, withoutLinks } from '../ui/notifications.ts';
import type { EditTracker } from './edit-tracker.ts';
import { reportOn, type SavedSearch, savedSearch, withStoredNames } from './search-results.ts';
import type { ServiceFile } from './service-files.ts';
import { hasChanged, type TestedCode } from './tested-code.ts';

export type SavedSearches = SavedResults<unknown>;
/** The last search of a service file. One from an earlier window has no `code`, and is stale. */
type LastSearch = SavedSearch & { readonly code?: TestedCode; readonly isRunning?: boolean };
/** The problems of a scenario, with the paths of its service file and its regression test. */
type Finding = { service: string; test: string | undefined; problems: readonly LineProblem[] };
type Details = Pick<AppReport, 'selected' | 'summary' | 'warnings' | 'notes' | 'test'>;

const pathOf = ({ root, file }: ServiceFile): string => resolve(root, file);

export class AppResults implements vscode.Disposable {
  /** The service file of the run that was last sent to the panel. */
  displayed: ServiceFile | undefined;
  readonly #host: Host;
  readonly #saved: SavedSearches;
  readonly #problems = new LineProblems('distributed-lab-service');
  /** Shows the most recent search. */
  readonly #gutter = new SearchDecorations(appCommands.replayServiceCase);
  #findings: Finding[] = [];
  /** By the path of the service file, oldest first. */
  readonly #searches = new Map<string, LastSearch>();
  #last: LastSearch | undefined;

  constructor(host: Host, saved: SavedSearches) {
    this.#host = host;
    this.#saved = saved;
  }

  dispose(): void {
    this.#problems.dispose();
    this.#gutter.dispose();
  }

  async restore(): Promise<void> {
    for (const last of this.#saved.read(Boolean)['services'] ?? []) {
      if (!v.is(savedSearch, last)) continue;
      const app = await readApp(last.root, last.file).catch(() => undefined);
      if (app) await this.#add(last, app, (file) => hasChanged(file, last.time));
    }
    const { session } = this.#host;
    // A lab keeps the panel. A history that has been deleted since is reported only on request.
    if (this.#last && !session.state.lab && session.visitedLabs.length === 0)
      await this.#load(this.#last).catch(() => {});
  }

  /** A new search may be canceled or fail to start, and the earlier result must not pass for its result. */
  markStale(service: ServiceFile): void {
    this.#searches.get(pathOf(service))?.code?.markStale();
  }

  /** Replaces a service file's results, and shows the report or the first failure, whose line opens only at the end. */
  async setSearches(result: Omit<LastSearch, 'time'>, app: App, edits: EditTracker, isOver: boolean): Promise<void> {
    const last = { ...result, time: Date.now(), isRunning: !isOver };
    const isFirst = this.#searches.get(pathOf(last))?.code !== last.code;
    await this.#add(last, app, (file) => edits.changedFiles.has(file));
    if (last.reported) await (isFirst ? this.showReport(last) : this.#updateReport(last));
    if (!isOver) return last.reported ? undefined : this.showSearch(last, undefined, false);
    const services = [...this.#searches.values()].map(withStoredNames);
    await this.#saved.write({ services }).catch((error) => this.#host.log.error(error));
    const report = reportOn(last);
    if (report) return announceReport(app, report);
    const { lastEdited } = edits;
    if (lastEdited)
      this.#host.log.info(`Keeping the current editor, because ${lastEdited.fsPath} was edited during the search.`);
    await this.showSearch(last, undefined, !lastEdited);
    announceDifferences(app, last.searches);
  }

  /** @param hasMoved whether a file's recorded line numbers may no longer match */
  async #add(last: LastSearch, app: App, hasMoved: (file: string) => boolean): Promise<void> {
    const [searches, code] = [last.searches.filter((one) => !isUnconfirmed(one)), last.code];
    const service = pathOf(last);
    this.#searches.delete(service);
    this.#searches.set(service, last);
    this.#last = last;
    const places = searches.flatMap(({ search }) => search.places ?? []);
    const files = new Set(places.flatMap(({ line }) => line?.file ?? []));
    this.#gutter.show(
      [...files].filter((file) => !hasMoved(file)),
      places,
      ...searches.map(({ search }) => (search.found ? search.verdict.line : undefined)),
    );
    const noted = new Set<string>();
    const isNew = (note: Text): boolean => noted.size < noted.add(JSON.stringify(note)).size;
    const findings = searches.map(({ scenario, search, warnings, notes, test }) => {
      const line = scenarioLine(app, scenario);
      const listed = notes
        .filter(isNew)
        .map((message) => ({ line, message, severity: vscode.DiagnosticSeverity.Information }));
      const problems = [...problemsOf(search.found ? search.verdict : undefined, warnings, line), ...listed];
      return { service, test, problems: problems.filter((problem) => !hasMoved(problem.line.file)) };
    });
    await this.#replaceFindings((old) => old.service === service, findings, code);
    whenStale(code, () => this.#last === last && this.#gutter.setStale(true));
    await vscode.commands.executeCommand('setContext', contexts.hasServiceResult, true);
  }

  async #replaceFindings(isReplaced: (old: Finding) => boolean, added: Finding[], code?: TestedCode): Promise<void> {
    this.#problems.remove(this.#findings.filter(isReplaced).flatMap((old) => old.problems));
    this.#findings = [...this.#findings.filter((old) => !isReplaced(old)), ...added];
    const problems = added.flatMap((one) => one.problems);
    await this.#problems.add(problems);
    whenStale(code, () => this.#problems.markStale(problems));
  }

  /** Replaces the problems of a finding with those of its regression test's latest run. */
  async setTestResult(service: ServiceFile, test: string, result: AppReplayResult, code: TestedCode): Promise<void> {
    const { verdict, warnings } = result;
    if (verdict.outcome !== 'holds' && verdict.outcome !== 'violated') return;
    const failure = verdict.outcome === 'violated' ? verdict : undefined;
    const problems = problemsOf(failure, warnings, { file: test, line: 1 });
    await this.#replaceFindings((old) => old.test === test, [{ service: pathOf(service), test, problems }], code);
  }

  /** Returns the case that a link in the gutter refers to. */
  caseAt(place: number, index: number): { service: ServiceFile; case: AppCase } | undefined {
    const found = this.#last?.searches.flatMap(({ cases }) => cases)[place]?.[index];
    return this.#last && found && { service: this.#last, case: found };
  }

  async showLast(): Promise<void> {
    if (this.#last) await this.showSearch(this.#last);
  }

  /** Shows a service file's report, or the run of one of its scenarios. */
  showReport(service: ServiceFile, scenario?: string): Promise<void> {
    const index = this.#searches.get(pathOf(service))?.searches.findIndex((one) => one.scenario === scenario);
    return this.showSearch(service, index);
  }

  /** Shows a scenario of a service file's last search: by default, the report or the first one with the worst outcome. */
  async showSearch(service: ServiceFile, index?: number, revealsLine = true): Promise<void> {
    const last = this.#searches.get(pathOf(service));
    const { search } = (last && (await this.#load(last, index))) ?? {};
    if (search?.found && search.verdict.line && revealsLine) await this.#reveal(search.verdict.line);
    if (search || last?.reported) await this.#openPanel(service);
  }

  async #load(last: LastSearch, index?: number): Promise<AppSearchResult | undefined> {
    const { searches, code } = last;
    if (last.reported && !searches[index ?? -1]) return void this.#setReport(last);
    const findingsFirst = searches.toSorted((a, b) => Number(b.search.found) - Number(a.search.found));
    const result = searches[index ?? -1] ?? failuresFirst(findingsFirst, (one) => searchResultKinds[outcomeOf(one)])[0];
    if (!result) return undefined;
    const { history, warnings, notes, test } = result;
    const selected = searches.indexOf(result);
    await this.#setRun(last, history, { selected, summary: summaryOf(result), warnings, notes, test }, code);
    return result;
  }

  /** @param test the path of the regression test that was replayed */
  async showReplay(service: ServiceFile, result: AppReplayResult, code: TestedCode, test?: string): Promise<void> {
    const { history, warnings, notes = [] } = result;
    const summary = test
      ? text('Replay of one regression test.', '单个回归测试的重放。')
      : text('Replay of one fault case.', '单个故障用例的重放。');
    await this.#setRun(service, history, { summary, warnings, notes, test }, code);
    await this.#openPanel(service);
  }

  /** A result is shown even if its file was deleted or belongs to a library outside the workspace. */
  async #reveal(line: SourceLine): Promise<void> {
    const { viewer, log } = this.#host;
    await viewer.revealLine(line).catch((error: unknown) => log.warn(`Could not open ${line.file}:`, error));
  }

  async #setRun(service: ServiceFile, history: string, details: Details, code?: TestedCode): Promise<void> {
    const { header, events } = await inEditorPaths((await readHistory(history)).history, [service.root]);
    const { scene, client } = header;
    const view = { ...emptyView, lab: appLabInfo(header), scene, client, run: { header, events: [...events] } };
    this.#display(service, history, view, details, code);
    await setLatestHistory(this.#host, history);
  }

  /** The report needs no run. Its shared page shows that of the worst finding. */
  #setReport(last: LastSearch): void {
    const worst = reportOn(last)?.findings[0]?.scenarios[0];
    const { history = '' } = last.searches.find(({ scenario }) => scenario === worst) ?? last.searches[0] ?? {};
    this.#display(last, history, emptyView, { summary: text('', ''), warnings: [], notes: [] }, last.code);
  }

  /** Leaves the panel alone if it shows something else. A run is not sent again, which would reset its selection. */
  #updateReport(last: LastSearch): void {
    const { app, run } = this.#host.panel.replayed?.view ?? {};
    if (!app || !this.displayed || pathOf(this.displayed) !== pathOf(last)) return;
    if (run) app.report = reportOn(last);
    else this.#setReport(last);
  }

  #display({ root, file }: ServiceFile, history: string, view: View, details: Details, code?: TestedCode): void {
    const last = this.#searches.get(pathOf({ root, file }));
    const searches = last?.searches.map((result) => ({ scenario: result.scenario, outcome: outcomeOf(result) })) ?? [];
    const untested = last?.scenarios.filter((name) => !searches.some(({ scenario }) => scenario === name)) ?? [];
    const stale = { run: code?.isStale ?? true, searches: last?.code?.isStale ?? true };
    const app = {
      ...details,
      file,
      searches,
      untested,
      stale,
      report: last && reportOn(last),
      isRunning: last?.isRunning,
    };
    const { panel } = this.#host;
    this.displayed = { root, file };
    panel.replay(history, { ...view, app });
    for (const one of new Set([code, last?.code]))
      if (one?.isStale === false)
        one.onStale(() => {
          if (panel.replayed?.view.app !== app) return;
          Object.assign(stale, { run: code?.isStale ?? true, searches: last?.code?.isStale ?? true });
          panel.replay(history, { ...view, app });
        });
  }

  async #openPanel(service: ServiceFile): Promise<void> {
    // In an empty window, the panel would take the first column, where source files open.
    if (vscode.window.tabGroups.all.every(({ tabs }) => tabs.length === 0))
      await this.#reveal({ file: pathOf(service), line: 1 });
    this.#host.panel.page.show();
  }
}

function whenStale(code: TestedCode | undefined, mark: () => void): void {
  if (code) code.onStale(mark);
  else mark();
}

function announceDifferences({ path }: App, searches: readonly AppSearchResult[]): void {
  const names = searches.flatMap((result) => (outcomeOf(result) === 'proposed' ? result.scenario : []));
  if (names.length === 0) return;
  const message = text(
    `${reviewNotice.en} ${names.length === 1 ? 'Scenario' : 'Scenarios'}: ${names.join(', ')}.`,
    `${reviewNotice['zh-cn']}场景：${names.join('、')}。`,
  );
  const review = localize('Review Invariants', '审阅不变量');
  void vscode.window.showWarningMessage(withoutLinks(localize(message)), review).then((chosen) => {
    if (chosen) void vscode.commands.executeCommand(appCommands.acceptInvariants, { path });
  });
}

/** A long search may end while the user is elsewhere. */
function announceReport({ path }: App, report: ServiceReport): void {
  const show = { title: localize('Show Report', '显示报告'), command: appCommands.showServiceResult };
  const review = { title: localize('Review Invariants', '审阅不变量'), command: appCommands.acceptInvariants };
  const buttons = report.findings.some(({ proposed }) => proposed) ? [show, review] : [show];
  offerCommands(localize(reportTotals(report)), buttons, { path });
}

function scenarioLine({ path, json }: App, scenario: string): SourceLine {
  return { file: path, line: positionOf(json, offsetOf(json, ['scenarios', scenario])).line };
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
