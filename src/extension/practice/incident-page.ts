/** Leads the learner through the steps of one incident. A step opens when the one before it is done. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import * as vscode from 'vscode';
import { createFile } from '../../common/platform/files/write-atomically.ts';
import type { IncidentProgress, IncidentStep } from '../../common/protocol/lesson-progress.ts';
import { emptyView } from '../../common/protocol/panel-state.ts';
import type { PracticePage } from '../../common/protocol/practice.ts';
import { notWritable } from '../../common/text/errors.ts';
import { joinTexts, type Text, text } from '../../common/text/text.ts';
import { outcomeOf, summaryOf } from '../../common/verdicts/service-searches.ts';
import { checkFix, checkRule, fixOutcomes, problemOf, searchOriginal } from '../../course/incidents/checks.ts';
import { incidentLanguages, modelRule, type Rule } from '../../course/incidents/incident.ts';
import { progressIn, withProgress } from '../../course/incidents/progress.ts';
import { faultyLines, givenFiles, type Project } from '../../course/incidents/project.ts';
import type { Host } from '../actions/host.ts';
import { startLab } from '../actions/lab-actions.ts';
import type { AppRunner } from '../app/runner.ts';
import { showPage } from '../editor/document-viewer.ts';
import { saveAllFiles } from '../editor/save-documents.ts';
import { appCommands } from '../manifest-ids.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { displayLanguage } from '../ui/display-language.ts';
import { localize } from '../ui/notifications.ts';
import { isOpen, layOutIncident } from './incident-layout.ts';
import { runOfFix, runOfOriginal, type ShownRun, searchWith } from './incident-runs.ts';
import { problemFeedback, ruleFeedback, ruleFile, ruleHeader } from './incident-text.ts';
import { nameOf, pickFileAndLine } from './pick-line.ts';
import { type Offer, type Part, Practice } from './practice-page.ts';
import { TrafficTerminal } from './traffic-terminal.ts';

export interface IncidentContext {
  readonly host: Host;
  readonly runner: AppRunner;
  /** Starts the sandbox, and returns its variables. Returns undefined after it has shown an error. */
  sandbox(): Promise<Record<string, string> | undefined>;
  restart(project: Project): Promise<void>;
  chooseAnother(): Promise<void>;
}

/** The panel shows the incident in the way that it shows a saved run, with this as the selected client. No lab can have it. */
const client = ':incident';

export class IncidentPage extends Practice {
  readonly project: Project;
  readonly #context: IncidentContext;
  #progress: IncidentProgress = {};
  #step: IncidentStep = 'observe';
  /** The response to the learner's last attempt. */
  #feedback: Part | undefined;
  #run: ShownRun | undefined;
  #traffic: TrafficTerminal | undefined;
  readonly #leadsToRecording: boolean;

  /** @param leadsToRecording whether it is the incident of the core path */
  constructor(context: IncidentContext, project: Project, leadsToRecording: boolean) {
    super(context.host);
    this.#leadsToRecording = leadsToRecording;
    this.#context = context;
    this.project = project;
  }

  /** @param step the step to show, if it is open. Default: the furthest one. */
  async open(step?: IncidentStep): Promise<void> {
    const { learning, panel } = this.host;
    this.#progress = progressIn(await learning.read(), this.project);
    const isNew = !this.isShown;
    this.take();
    await showPage(this.#uri(displayLanguage() === 'en' ? 'README.md' : 'README.zh-cn.md'));
    this.#display();
    panel.page.show();
    if (isNew) await this.#enter(step && isOpen(step, this.#progress) ? step : (this.#progress.step ?? 'observe'));
    panel.page.focus();
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.#traffic?.dispose()]);
  }

  #uri(path: string): vscode.Uri {
    return vscode.Uri.file(join(this.project.folder, path));
  }

  #display(): void {
    const { file = '', ...run } = this.#run ?? {};
    this.host.panel.replay(file, { ...emptyView, ...run, client });
  }

  /** Updates the page, but does not take the panel back if the learner has left it for a lab. */
  #respond(feedback: Part | undefined, run?: ShownRun): void {
    const isChanged = run !== this.#run;
    this.#feedback = feedback;
    this.#run = run;
    this.update();
    if (isChanged && this.isShown && this.host.panel.replayed?.view.client === client) this.#display();
  }

  #save(change: IncidentProgress): Promise<void> {
    const { project } = this;
    this.#progress = { ...this.#progress, ...change };
    return this.host.learning.change((all) => withProgress(all, project, { ...progressIn(all, project), ...change }));
  }

  async #enter(step: IncidentStep, feedback?: Part): Promise<void> {
    if (!this.#progress.step || !isOpen(step, this.#progress)) await this.#save({ step });
    this.#step = step;
    this.#respond(feedback, step === 'postmortem' ? await this.#originalFailure() : undefined);
    if (step === 'rule' && !this.project.incident.rule.options) await this.#openRule();
  }

  protected describe(offer: Offer): PracticePage {
    const { project } = this;
    const state = {
      project,
      step: this.#step,
      progress: this.#progress,
      feedback: this.#feedback,
      showsRun: this.#run !== undefined,
      hasSentTraffic: this.#traffic !== undefined,
      leadsToRecording: this.#leadsToRecording,
    };
    const page = layOutIncident(state, offer, {
      enter: (step) => this.#enter(step),
      sendTraffic: () => this.#sendTraffic(),
      showHints: (hints) => this.#save({ hints }).then(() => this.update()),
      checkQuery: () => this.#checkQuery(),
      checkRule: (rule) => this.#checkRule(rule),
      mark: () => this.#mark(),
      reveal: () => this.#reveal(),
      checkFix: () => this.#checkFix(),
      reproduce: () => this.#reproduce(),
      showFiles: () => vscode.commands.executeCommand('revealInExplorer', this.#uri('schema.sql')),
      restart: () => this.#context.restart(project),
      openLab: () => startLab(this.host, project.incident.lab),
      chooseAnother: () => this.#context.chooseAnother(),
      recordSample: () => vscode.commands.executeCommand(appCommands.recordService, { isSample: true }),
    });
    const target = { incident: project.incident.id, folder: project.folder, step: this.#step };
    return { ...page, client, reopening: { command: appCommands.startIncident, target, title: page.title } };
  }

  async #sendTraffic(): Promise<void> {
    await saveAllFiles();
    const variables = await this.#context.sandbox();
    if (!variables || !this.isShown) return;
    // The Inspector has opened in front of the instructions.
    this.host.panel.page.focus();
    const previous = this.#traffic;
    await previous?.dispose();
    // Another click may have been quicker.
    if (this.#traffic === previous) this.#traffic = new TrafficTerminal(this.host.dist, this.project, variables);
    this.update();
  }

  async #openRule(): Promise<vscode.TextDocument> {
    const uri = this.#uri(ruleFile);
    await createFile(uri.fsPath, localize(ruleHeader)).catch((error) => Promise.reject(notWritable(uri.fsPath, error)));
    await this.host.viewer.showFile(uri);
    return vscode.workspace.openTextDocument(uri);
  }

  /** The traffic stops first, because its instances would slow the search down and keep the built files in use. */
  #search(work: (options: LabRequestOptions) => Promise<void>): Promise<void> {
    requireTrust();
    return this.check(text('Starting the check', '正在开始检查'), async (options) => {
      this.#respond(undefined);
      await Promise.all([saveAllFiles(), this.#traffic?.stop()]);
      await work(options).catch((error: unknown) => this.#respond(problemFeedback(problemOf(error), this.#step)));
    });
  }

  async #checkQuery(): Promise<void> {
    const noRows = (await this.#openRule())
      .getText()
      .replace(/^\s*--.*/gm, '')
      .trim();
    if (noRows) return this.#checkRule({ noRows });
    this.#respond({
      tone: 'note',
      heading: text(`\`${ruleFile}\` has no query yet.`, `\`${ruleFile}\` 中还没有查询。`),
    });
  }

  #checkRule(rule: Rule & { readonly text?: Text }): Promise<void> {
    const { runner } = this.#context;
    return this.#search(async (options) => {
      if (rule.text) this.#respond({ tone: 'note', heading: rule.text });
      const checked = await checkRule(
        this.project,
        { ...rule, name: localize(text('your rule', '你的规则')) },
        {
          given: searchWith(
            runner,
            options,
            text('Testing the rule on the original code.', '正在原始代码上检验规则。'),
          ),
          correct: searchWith(
            runner,
            options,
            text('The original code breaks it. Testing the correct project.', '原始代码违反了它。正在检验正确的项目。'),
          ),
        },
      );
      if (checked.outcome !== 'accepted' || !checked.result) return this.#respond(ruleFeedback(checked));
      await this.#save({ failure: { history: checked.result.history, language: this.project.language } });
      await this.#enter('cause', ruleFeedback(checked));
    });
  }

  async #mark(): Promise<void> {
    const paths = [...givenFiles(this.project).keys()].filter(
      (path) => /\.(java|mjs)$/.test(path) && existsSync(this.#uri(path).fsPath),
    );
    const files = paths.map((path) => this.#uri(path));
    const picked = await pickFileAndLine(files, (one) => this.host.viewer.showFile(one));
    if (!picked) return;
    const { file, line } = picked;
    const document = await vscode.workspace.openTextDocument(file);
    const path = paths.find((one) => this.#uri(one).fsPath === document.uri.fsPath) ?? '';
    const place = `\`${nameOf(document.uri)}:${line}\``;
    if (faultyLines(this.project, path, document.getText()).includes(line)) {
      await this.host.viewer.showLine({ file: document.uri.fsPath, line }, null);
      return this.#enter('fix', {
        tone: 'right',
        heading: text(`Right. ${place} is at fault.`, `答对了。问题就在 ${place}。`),
      });
    }
    this.#respond({ tone: 'wrong', heading: text(`${place} is not the cause.`, `${place} 不是原因所在。`) });
  }

  /** Quotes the line, because the learner may already have changed it. */
  #reveal(): Promise<void> {
    const { incident, language } = this.project;
    const [path = ''] = Object.keys(incident.cause[language]);
    const source = givenFiles(this.project).get(path) ?? '';
    const output = faultyLines(this.project, path, source).map((line) => source.split('\n')[line - 1]?.trim());
    const heading = text(`The cause is in \`${path}\`:`, `原因在 \`${path}\` 中：`);
    return this.#enter('fix', { tone: 'note', heading, output: output.join('\n') });
  }

  #checkFix(): Promise<void> {
    return this.#search(async (options) => {
      const { outcome, searches, problem } = await checkFix(this.project, searchWith(this.#context.runner, options));
      const heading = fixOutcomes[outcome];
      if (outcome === 'solved') {
        await this.#save({ solved: true });
        return this.#enter('postmortem', { tone: 'right', heading });
      }
      if (problem) return this.#respond({ ...problemFeedback(problem, 'fix'), heading });
      const worst = searches.find(({ search }) => search.found) ?? searches.find((one) => outcomeOf(one) !== 'holds');
      const scenario = worst && text(`Scenario: ${worst.scenario}.`, `场景：${worst.scenario}。`);
      const details = joinTexts([scenario, worst && summaryOf(worst)], ' ');
      const run = worst?.search.found ? await runOfFix(this.project, worst.history) : undefined;
      this.#respond({ tone: run ? 'wrong' : 'note', heading, text: details }, run);
    });
  }

  /** Returns undefined if the history is gone. */
  async #originalFailure(): Promise<ShownRun | undefined> {
    const { failure } = this.#progress;
    const language = incidentLanguages.find((one) => one === failure?.language);
    if (!failure || !language) return undefined;
    return runOfOriginal(this.host, { ...this.project, language }, failure.history).catch(() => undefined);
  }

  #reproduce(): Promise<void> {
    return this.#search(async (options) => {
      const rule = { ...modelRule(this.project.incident), name: localize(text('the rule', '规则')) };
      const result = await searchOriginal(this.project, searchWith(this.#context.runner, options), rule);
      if (!result?.search.found) return this.#respond({ tone: 'note', text: result && summaryOf(result) });
      await this.#save({ failure: { history: result.history, language: this.project.language } });
      await this.#enter('postmortem');
    });
  }
}
