/** Prints the results of a service's jobs as they arrive, and ends with a table or, for recorded scenarios, the report. */
import { resolve } from 'node:path';
import { isRace } from '../../break-my-service/session/jobs.ts';
import { endpointsByScenario } from '../../break-my-service/setup/service-file/endpoints.ts';
import type { App } from '../../break-my-service/setup/service-file/read.ts';
import { appLabInfo } from '../../common/course/service-lab-info.ts';
import type { AppTest } from '../../common/protocol/app/cases.ts';
import type { RecordingResult } from '../../common/protocol/app/recording.ts';
import { type AppSearchResult, untestedScenarios } from '../../common/protocol/app/results.ts';
import type { ServiceReport } from '../../common/protocol/app/service-report.ts';
import type { HumanError } from '../../common/text/errors.ts';
import { counted, type Text, text } from '../../common/text/text.ts';
import { causeOf, type ReportedScenario, serviceReportOf } from '../../common/verdicts/service-report.ts';
import type { Arguments } from '../arguments/command-definitions.ts';
import { language } from '../arguments/language-and-usage-error.ts';
import type { Report, Result } from '../output/collect-results.ts';
import { failureOf } from '../output/errors-and-exit-codes.ts';
import { indented, printFailure, printLines, printResult, warn } from '../output/output.ts';
import { resultsTable } from '../output/results-table.ts';
import { reportJson, reportLines } from '../output/service-report.ts';

/** A search of the scenario with this name, or the replay of a test. */
export interface Job {
  readonly name: string;
  readonly replay?: { readonly path: string; readonly test: AppTest };
}

type Values = Arguments<'break'>['values'];

export class JobResults {
  readonly #app: App;
  readonly #suite: string;
  readonly #values: Values;
  readonly #report: Report;
  readonly #results = new Map<Job, Result>();
  readonly #searches = new Map<string, Pick<ReportedScenario, 'result' | 'error'>>();
  /** The first scenario that has failed for each cause. */
  readonly #causes = new Map<string, string>();
  #jobs: readonly Job[] = [];
  #unreported = new Set<Job>();
  #recording: RecordingResult | undefined;
  /** The page shows the first failure, or else the first violated proposal, or else the last run. */
  #page: { rank: number; history: string } | undefined;

  constructor(app: App, suite: string, values: Values, report: Report) {
    this.#app = app;
    this.#suite = suite;
    this.#values = values;
    this.#report = report;
  }

  get hasReport(): boolean {
    const isSearch = this.#jobs.some(({ replay }) => !replay) && !this.#values['dry-run'];
    return isSearch && this.#app.config.written.has('users') && this.#values.scenario === undefined;
  }

  expect(jobs: readonly Job[], recording?: RecordingResult): readonly Job[] {
    [this.#jobs, this.#unreported, this.#recording] = [jobs, new Set(jobs), recording];
    for (const { endpoint: name, reason } of recording?.untested ?? [])
      this.#report({ suite: this.#suite, name, status: 'undecided', message: reason[language] });
    return jobs;
  }

  /** Adds the number of finished scenarios to the progress of a long search. */
  withCount(message: Text): Text {
    const [done, all] = [this.#results.size, this.#jobs.length];
    return this.hasReport ? text(`[${done}/${all}] ${message.en}`, `[${done}/${all}] ${message['zh-cn']}`) : message;
  }

  async add(job: Job, result: Result, history?: string, search?: AppSearchResult): Promise<void> {
    this.#searches.set(job.name, { result: search });
    this.#finish(job, this.hasReport && search ? this.#brief(result, search) : result);
    const rank = result.status === 'failed' ? 2 : Number(Boolean(Reflect.get(result.json ?? {}, 'proposed')));
    if (!history || (this.#page?.rank && rank <= this.#page.rank)) return;
    this.#page = { rank, history };
    if (!this.hasReport) await this.#writePage(history);
  }

  fail(job: Job, error: HumanError): void {
    const failure = failureOf(error, 'break');
    const { message, next = '', exitCode } = failure;
    printFailure({ ...failure, scenario: job.replay?.test.scenario ?? job.name });
    this.#searches.set(job.name, { error: error.facts?.why ?? error.text });
    this.#finish(job, {
      suite: this.#suite,
      name: job.name,
      status: 'undecided',
      message: `${message} ${next}`.trimEnd(),
      reason: error.facts?.why?.[language],
      exitCode,
    });
  }

  async end(): Promise<void> {
    this.#flush(false);
    const jobs = this.#jobs;
    const untested = { status: 'undecided', message: text('Not tested.', '未测试。')[language] } as const;
    if (this.hasReport ? this.#results.size > 0 : this.#recording?.untested.length) await this.#printReport();
    else if (this.#values.json || this.#results.size === 0) {
      if (jobs.length > 1 && this.#unreported.size > 0)
        warn(untestedScenarios([...this.#unreported].map(({ name }) => name)));
    } else if (!this.#values['dry-run'])
      printLines(resultsTable(jobs.map((job) => this.#results.get(job) ?? { ...job, ...untested })));
  }

  async #printReport(): Promise<void> {
    const all = endpointsByScenario(this.#app.config);
    const covered = all.flatMap(({ name, endpoints }) =>
      this.#jobs.some((job) => job.name === name) ? endpoints : [],
    );
    const scenarios = all.map(({ name, endpoints }) => ({
      name,
      endpoints: endpoints.filter((one) => covered.includes(one)),
      ...this.#searches.get(name),
    }));
    const report = serviceReportOf(scenarios, this.#recording);
    printResult(reportJson(report), reportLines(report));
    const history = this.#searches.get(report.findings[0]?.scenarios[0] ?? '')?.result?.history ?? this.#page?.history;
    if (history) await this.#writePage(history, report);
  }

  /** The evidence for a cause is printed once. The report gives the reasons for the other results. */
  #brief(result: Result, search: AppSearchResult): Result {
    const cause = causeOf(search);
    const first = cause && this.#causes.get(cause);
    if (cause && !first) this.#causes.set(cause, search.scenario);
    const same = first && text(`It has the same cause as "${first}".`, `原因与“${first}”相同。`)[language];
    const isBrief = first || (result.status === 'passed' && !this.#values.strict);
    return isBrief
      ? { ...result, lines: [...(result.lines?.slice(0, 1) ?? []), ...indented(same || undefined)] }
      : result;
  }

  #finish(job: Job, result: Result): void {
    this.#results.set(job, result);
    this.#flush(this.#values.json === true);
    const [races, others] = [true, false].map((wanted) =>
      this.#jobs.filter(({ name }) => isRace(this.#app.config, name) === wanted),
    );
    if (!this.hasReport || !others?.length || !races?.includes(job) || !races.every((one) => this.#results.has(one)))
      return;
    warn(
      text(
        `The races are done, with ${counted(this.#causes.size, 'finding')}. Crashes and other faults follow. Press Ctrl+C to get the report now.`,
        `竞争已测完，发现 ${this.#causes.size} 个问题。接下来测试宕机等其他故障。按 Ctrl+C 可立即得到报告。`,
      ),
    );
  }

  /** Searches can finish in any order, but JSON lines keep the order of the jobs. */
  #flush(waits: boolean): void {
    for (const job of this.#unreported) {
      const result = this.#results.get(job);
      if (!result && waits) return;
      if (result && this.#unreported.delete(job)) this.#report(result);
    }
  }

  async #writePage(history: string, report?: ServiceReport): Promise<void> {
    const { html } = this.#values;
    if (html === undefined) return;
    const { writeRunPage } = await import('../output/run-page.ts');
    await writeRunPage(history, resolve(html), ({ header }) => ({ lab: appLabInfo(header), report }));
  }
}
