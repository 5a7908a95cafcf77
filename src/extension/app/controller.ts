/** The commands of Break My Service. */
import * as v from 'valibot';
import * as vscode from 'vscode';
import { type App, readApp } from '../../break-my-service/setup/service-file/read.ts';
import { appTitle } from '../../common/course/service-lab-info.ts';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { AppJob, JobResult } from '../../common/protocol/app/process-messages.ts';
import type { RecordingState } from '../../common/protocol/app/recording.ts';
import { isUnconfirmed } from '../../common/protocol/app/results.ts';
import { lesson } from '../../common/protocol/lesson.ts';
import type { FromPanel } from '../../common/protocol/panel-messages.ts';
import { type ErrorReport, reportOf } from '../../common/text/errors.ts';
import { text } from '../../common/text/text.ts';
import type { Host } from '../actions/host.ts';
import { openLesson } from '../actions/lab-actions.ts';
import { saveAllFiles } from '../editor/save-documents.ts';
import type { AppCommand } from '../manifest-ids.ts';
import type { IncidentContext } from '../practice/incident-page.ts';
import { Incidents } from '../practice/incidents.ts';
import type { LabRequestOptions } from '../processes/lab-process.ts';
import { requireTrust } from '../settings/workspace-trust.ts';
import { localize, showingErrors } from '../ui/notifications.ts';
import { withProgress } from '../ui/progress-indicator.ts';
import { acceptInvariants } from './accept-invariants.ts';
import { EditTracker } from './edit-tracker.ts';
import { showAppError } from './errors.ts';
import { ServiceFileDiagnostics } from './file-diagnostics.ts';
import { registerLenses } from './lenses.ts';
import { addSampleService, addSampleToRecord, addServiceRequest, createServiceFile } from './new-files.ts';
import { RecordingPanel } from './recording-panel.ts';
import { RegressionTests } from './regression-tests.ts';
import { AppResults, type SavedSearches } from './results.ts';
import { AppRunner } from './runner.ts';
import { recordedSample } from './samples.ts';
import { resultsOf } from './search-results.ts';
import { chooseScenarios, chooseServiceFile, recordTitle, type ServiceFile, targetOf } from './service-files.ts';
import { TestedCode } from './tested-code.ts';

const caseLink = v.object({ place: v.number(), index: v.number() });
const sampleTarget = v.object({ isSample: v.literal(true) });

export class AppController {
  readonly tests: RegressionTests;
  /** Resolves when the results of the workspace's previous window are back. */
  readonly restored: Promise<void>;
  readonly #host: Host;
  readonly #runner: AppRunner;
  readonly #incidents: Incidents;
  readonly #results: AppResults;
  readonly #disposables: vscode.Disposable;
  readonly #extension: vscode.Uri;
  #recording: RecordingPanel | undefined;
  #isSearching = false;

  constructor(host: Host, sandbox: IncidentContext['sandbox'], saved: SavedSearches, extension: vscode.Uri) {
    this.#extension = extension;
    this.#host = host;
    this.#runner = new AppRunner(host);
    this.#incidents = new Incidents({ host, runner: this.#runner, sandbox });
    this.#results = new AppResults(host, saved);
    this.restored = showingErrors(host.log, () => this.#results.restore());
    this.tests = new RegressionTests(this.#runner, this.#results, host.log);
    this.#disposables = vscode.Disposable.from(
      this.#results,
      this.tests,
      new ServiceFileDiagnostics(),
      registerLenses(),
      host.panel.onMessage((message) => showingErrors(host.log, () => this.#receive(message))),
    );
  }

  async run(command: AppCommand, argument: unknown): Promise<void> {
    const target = targetOf(argument);
    switch (command) {
      case 'breakMyService': {
        requireTrust();
        await saveAllFiles();
        const service = await chooseServiceFile(target);
        return service && this.#search(service, target.scenario);
      }
      case 'recordService':
        return this.#record(argument);
      case 'createServiceFile':
        return createServiceFile();
      case 'addServiceRequest':
        return addServiceRequest(target);
      case 'acceptInvariants':
        return acceptInvariants(target);
      case 'addSampleService':
        return addSampleService(this.#host.dist, argument);
      case 'showServiceResult':
        return this.#results.showLast();
      case 'replayServiceCase':
        return this.#replayCase(v.parse(caseLink, argument));
      case 'startIncident':
        return this.#incidents.start(argument);
      case 'openLesson':
        return openLesson(this.#host, v.parse(lesson, argument));
    }
  }

  async close(): Promise<void> {
    this.#disposables.dispose();
    await Promise.all([this.#runner.close(), this.#incidents.close()]);
  }

  async #receive(message: FromPanel): Promise<void> {
    const { displayed } = this.#results;
    if (!displayed) return;
    if (message.type === 'scenario') await this.#results.showSearch(displayed, message.index);
    if (message.type === 'report') await this.#results.showReport(displayed, message.scenario);
    if (message.type !== 'search-service') return;
    await saveAllFiles();
    await this.#search(displayed);
  }

  /** While a recording runs, the command shows it. */
  async #record(argument: unknown): Promise<void> {
    if (this.#recording?.isRecording) return this.#recording.show();
    await this.#runner.prepare();
    const isSample = v.is(sampleTarget, argument);
    const service = await (isSample ? addSampleToRecord(this.#host.dist) : chooseServiceFile(targetOf(argument)));
    if (!service) return;
    const finish = async (): Promise<void> => {
      // The scenarios are about to be written to the service file.
      await saveAllFiles();
      this.#recording?.dispose();
      await this.#runner.endRecording();
    };
    const task = isSample ? recordedSample.task : undefined;
    await this.#exclusively(service, async (app) => {
      const recording = new RecordingPanel(this.#extension, () => showingErrors(this.#host.log, finish), task);
      this.#recording = recording;
      await this.#searchAndShow(service, app, recording).finally(() => recording.dispose());
    });
  }

  #search(service: ServiceFile, wanted?: string): Promise<void> {
    return this.#exclusively(service, async (app) => {
      const scenarios = await chooseScenarios(app, wanted);
      if (!scenarios) return;
      await this.#runner.prepare();
      await this.#searchAndShow(service, app, scenarios);
    });
  }

  async #exclusively(service: ServiceFile, search: (app: App) => Promise<void>): Promise<void> {
    if (this.#isSearching)
      return void vscode.window.showInformationMessage(
        localize('Break My Service is already running.', '“攻破我的服务”已在运行。'),
      );
    this.#isSearching = true;
    try {
      await search(await readApp(service.root, service.file));
    } catch (error) {
      await this.#showError(service, reportOf(error));
    } finally {
      this.#isSearching = false;
    }
  }

  /** Shows the results as they arrive. Without a report, the last one waits for the end of the session. */
  async #searchAndShow(service: ServiceFile, app: App, source: string[] | RecordingPanel): Promise<void> {
    this.#results.markStale(service);
    const code = new TestedCode(app);
    const edits = new EditTracker();
    const enqueue = serialQueue();
    const chosen = Array.isArray(source) ? source : undefined;
    let [shownJobs, hasReport] = [0, false];
    const show = (jobs: readonly JobResult[], isOver: boolean): Promise<void> =>
      enqueue(async () => {
        // One update covers all the results that arrived during the previous one.
        if (jobs.length === shownJobs && !isOver) return;
        shownJobs = jobs.length;
        // The search may have written proposals to the file, which moves its scenarios.
        const current = await readApp(service.root, service.file).catch(() => app);
        const results = resultsOf(current, chosen, jobs, isOver);
        if (!results) return;
        hasReport = results.reported !== undefined;
        const final = results.searches.filter((one) => !one.awaitsCrashes && !isUnconfirmed(one));
        if (!isOver && !hasReport && final.length === results.scenarios.length) return;
        if (edits.lastEdited?.fsPath !== app.path) edits.changedFiles.delete(app.path);
        await this.#results.setSearches(
          { root: service.root, file: service.file, ...results, code },
          current,
          edits,
          isOver,
        );
      });
    try {
      const jobs = await this.#runJobs(
        service,
        Array.isArray(source)
          ? source.map((scenario) => ({ kind: 'search', scenario, showsUnconfirmed: true }))
          : source,
        code,
        (soFar) => void showingErrors(this.#host.log, () => show(soFar, false)),
      );
      await show(jobs, true);
      await this.tests.refresh();
      if (!chosen && hasReport) await this.#host.learning.change((all) => ({ ...all, hasRecorded: true }));
      await this.#showErrors(
        service,
        jobs.filter((job) => !(hasReport && 'scenario' in job)),
      );
    } finally {
      edits.dispose();
    }
  }

  async #replayCase({ place, index }: v.InferOutput<typeof caseLink>): Promise<void> {
    const found = this.#results.caseAt(place, index);
    if (!found) return;
    await this.#runner.prepare();
    const code = new TestedCode(await readApp(found.service.root, found.service.file));
    const jobs = await this.#runJobs(found.service, [{ kind: 'case', case: found.case }], code);
    if (jobs[0]?.kind === 'replay') await this.#results.showReplay(found.service, jobs[0].result, code);
    await this.#showErrors(found.service, jobs);
  }

  /** Returns the results of the jobs that finished, followed by any error that ended the session. */
  async #runJobs(
    service: ServiceFile,
    jobs: AppJob[] | RecordingPanel,
    code: TestedCode,
    changed?: (soFar: JobResult[]) => void,
  ): Promise<JobResult[]> {
    const results: JobResult[] = [];
    const finished = (job: JobResult): void => {
      results.push(job);
      changed?.(results);
    };
    const [planned, recording] = Array.isArray(jobs) ? [jobs] : (['record', jobs] as const);
    const run = (options: LabRequestOptions): Promise<unknown> => {
      const recorded = (state: RecordingState): void => {
        options.progress?.(text('Recording. Finish in the Inspector.', '正在录制，请在检查器中结束。'), undefined);
        void recording?.update(state);
      };
      return this.#runner
        .run(service, planned, { ...options, finished, code, recorded })
        .catch((error: unknown) => results.push({ kind: 'error', error: reportOf(error) }));
    };
    const title = localize(recording ? recordTitle : appTitle);
    await withProgress(title, vscode.ProgressLocation.Notification, run, recording?.signal);
    return results;
  }

  async #showErrors(service: ServiceFile, jobs: readonly JobResult[]): Promise<void> {
    for (const job of jobs) if (job.kind === 'error') await this.#showError(service, job.error);
  }

  #showError(service: ServiceFile, error: ErrorReport): Promise<void> {
    return showAppError(this.#host, service, error);
  }
}
