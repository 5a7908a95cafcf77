/** The entry point of Break My Service: starts the user's service, searches its scenarios and replays saved cases. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import type { AppCase, AppTest, TestedCase } from '../../common/protocol/app/cases.ts';
import type { RecordingResult } from '../../common/protocol/app/recording.ts';
import { type AppReplayResult, type AppSearchResult, isUnconfirmed } from '../../common/protocol/app/results.ts';
import { type Language, type Text, text } from '../../common/text/text.ts';
import { notReproduced } from '../../common/verdicts/scene-evidence.ts';
import { newSeed } from '../../engine/search/random.ts';
import { startsJava } from '../../servers/driver-hooks/java-launchers.ts';
import { prepare } from '../deploy/data/prepare.ts';
import { Deployment } from '../deploy/deployment.ts';
import { type AppOptions, explained, withSandbox } from '../deploy/sandbox.ts';
import { requireAnswered } from '../deploy/traffic/double-check.ts';
import { guessesToReview } from '../deploy/traffic/providers/guesses.ts';
import { isEmptyReply } from '../deploy/traffic/statements.ts';
import { type RecordOptions, record } from '../record/record.ts';
import { explainReplay } from '../report/explain.ts';
import { Behavior } from '../run/behavior.ts';
import { type CaseRun, runCase } from '../run/run-case.ts';
import type { Trace } from '../run/trace.ts';
import { learnPolls, mayBeStartup } from '../search/learn.ts';
import { limitOutsideCalls, untestedLimit } from '../search/proposals/call-limits.ts';
import { propose } from '../search/proposals/propose.ts';
import { saveProposals } from '../search/proposals/save.ts';
import { replayCase, replayTest } from '../search/replay.ts';
import { type Condition, type OnFailure, ScenarioRunner } from '../search/scenario-runner.ts';
import type { SearchLimits } from '../search/search-scenario.ts';
import { requireSuccess, serialResponses } from '../search/serial-responses.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { AppConfig } from '../setup/service-file/config.ts';
import { proposalsOf } from '../setup/service-file/invariant-lists.ts';
import { saveHistory, unconfirmedResult } from './saving.ts';
import { searchWithProposals } from './search-with-proposals.ts';

/**
 * Starts the servers and the service, calls `use`, and then stops everything.
 * @throws HumanError 'app-prepare-failed', 'app-start-failed', 'app-not-connected' or 'bad-app-file', an error from the
 * runtime, or the signal's reason.
 */
export function withAppSession<T>(options: AppOptions, use: (session: AppSession) => Promise<T>): Promise<T> {
  return withSandbox(options, async (sandbox) => {
    const agent = usesJava(options.app.config) ? sandbox.sourceLines.prepareJava() : Promise.resolve();
    const deployment = new Deployment(sandbox);
    try {
      await prepare(sandbox, agent).finally(() => requireAnswered(deployment));
      await unlessAborted(options.signal, agent);
      await deployment.start().finally(() => requireAnswered(deployment));
      return await use(new AppSession(deployment));
    } finally {
      await deployment.close();
      await saveProposals(sandbox);
    }
  });
}

function usesJava(config: AppConfig): boolean {
  const services = [config, ...Object.values(config.services)];
  const isJavaProject = services.some(({ root }) =>
    ['pom.xml', 'build.gradle', 'build.gradle.kts'].some((name) => existsSync(join(root, name))),
  );
  const steps = services.flatMap(({ prepare }) => prepare).flatMap((step) => ('run' in step ? step.run : []));
  return (
    isJavaProject || [...[...services, ...config.workers].flatMap(({ start = [] }) => start), ...steps].some(startsJava)
  );
}

export interface SearchOptions extends Omit<SearchLimits, 'seed'> {
  readonly seed?: number | undefined;
  /** The language of the names of proposed invariants. */
  readonly language?: Language | undefined;
  /** Receives an unconfirmed finding, or a result that `awaitsCrashes`, which frees the session until it resolves. */
  readonly onPartial?: (partial: AppSearchResult) => Promise<void>;
  /** Frees the session until the other races have run, so that their passes can be checked after one restart. */
  readonly awaitRaces?: (() => Promise<void>) | undefined;
}

const nowPasses = text(
  'This known failure now passes. Remove "knownFailure" from the test, so that it guards the fix.',
  '这个已知失败现在已能通过。请删除测试中的 "knownFailure"，让它守护这次修复。',
);

/** Another scenario has inferred a rule for `outcome`, which changes the statuses of the runs so far. */
class OutcomeChanged extends Error {}

/** Calls must not overlap, except while a result `awaitsCrashes`, because all runs share the same servers. */
export class AppSession {
  readonly #deployment: Deployment;
  readonly #condition: Condition = { health: 'good', hasRun: false };
  #idle: Trace | undefined;
  #runner: ScenarioRunner | undefined;
  /** Whether the processes have run only the checks of passes since they started. */
  #isFresh = false;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  /** Aborted when the session is canceled. */
  get signal(): AbortSignal {
    return this.#deployment.sandbox.signal;
  }

  /** Searches a scenario, and saves any failure as a regression test. A canceled search returns its partial result. */
  search(scenario: string, options: SearchOptions): Promise<AppSearchResult> {
    const { seed = newSeed(), language = 'en', onPartial, awaitRaces, ...limits } = options;
    return this.#report(async () => {
      const { config } = this.#deployment;
      const publish = async (run: CaseRun): Promise<void> =>
        onPartial?.(await unconfirmedResult(this.#deployment, run, { seed, tries: 1, ms: 0 }));
      const runner = await this.runnerFor(scenario, onPartial && publish);
      const notes: Text[] = [];
      const suspend = onPartial && ((partial: AppSearchResult) => this.#suspend(runner, partial, onPartial));
      const work = async (): Promise<AppSearchResult> => {
        const { outcome } = config;
        const { proposed } = config.scenarios[scenario] ?? {};
        if (proposed && proposalsOf({ proposed }).length === 0) notes.push(...(await propose(runner, language)));
        notes.push(...((await limitOutsideCalls(runner, language)) ?? []));
        // A new rule changes the statuses of the serial runs.
        if (config.outcome !== outcome) await runner.prepare();
        return searchWithProposals(runner, { ...limits, seed }, suspend).catch((error: unknown) =>
          error instanceof OutcomeChanged ? runner.prepare().then(work) : Promise.reject(error),
        );
      };
      // A scenario without faults cannot pass, so there is no pass to verify.
      const isSerial = (limits.kinds ?? this.#deployment.scenario(scenario).allowedFaults).length === 0;
      const result = await runner.verified(
        work,
        ({ search }) => search.found || isSerial,
        awaitRaces && ((compare) => this.#afterRaces(runner, awaitRaces, compare)),
      );
      const { search } = result;
      const late = this.signal.aborted ? undefined : await limitOutsideCalls(runner, language);
      const gaps = [runner.gap ?? [], late ? [untestedLimit, ...late] : []].flat();
      if (!search.found && gaps.length > 0) search.untriedSituations = [...(search.untriedSituations ?? []), ...gaps];
      const { sandbox } = this.#deployment;
      const guesses = search.found ? guessesToReview(sandbox) : undefined;
      notes.push(...sandbox.guard.blocked.newNotes(), ...(guesses ? [guesses] : []), ...(await saveProposals(sandbox)));
      return { ...result, notes: [...result.notes, ...notes], ...(this.signal.aborted && { interrupted: true }) };
    });
  }

  /** Afterward, the session has the scenarios of the changed service file. */
  record(options: RecordOptions): Promise<RecordingResult> {
    return this.#report(async () => {
      const behavior = await this.#withBothInstances(new Behavior());
      this.#condition.hasRun = true;
      return record(this.#deployment, behavior, options);
    });
  }

  /**
   * Sends a scenario's requests once, one at a time. Returns their responses, and any violation.
   * @throws AppFileError if a step fails, or no request succeeds.
   */
  dryRun(scenario: string): Promise<{ responses: string; violation: Text | undefined }> {
    return this.#report(async () => {
      const deployment = this.#deployment;
      const order = deployment.scenario(scenario).together.map((_, i) => i + 1);
      const behavior = await this.#withBothInstances(new Behavior());
      const run = await runCase(deployment, behavior, { scenario, order, faults: [] }, { purpose: 'observe' });
      requireSuccess(deployment.sandbox.app, scenario, [run]);
      return { responses: serialResponses([run]), violation: run.violation && run.verdict.sentence };
    });
  }

  replayTest(test: AppTest): Promise<AppReplayResult> {
    const proposals = proposalsOf(this.#deployment.config.scenarios[test.scenario] ?? {});
    const isProposed = proposals.some(({ name }) => name === test.invariant);
    return this.#report(() => this.#replay(test, replayTest, isProposed));
  }

  replayCase(planned: AppCase): Promise<AppReplayResult> {
    return this.#report(() => this.#replay(planned, replayCase, true));
  }

  /** Returns a runner that has completed the scenario's serial runs. */
  async runnerFor(scenario: string, onFailure?: OnFailure): Promise<ScenarioRunner> {
    const deployment = this.#deployment;
    if (this.#runner?.scenario === scenario) return this.#runner;
    const runner = new ScenarioRunner(deployment, new Behavior(), this.#condition, scenario);
    runner.onSerialFailure = onFailure;
    if (deployment.isAlone) await this.#rehearse(runner);
    await deployment.join();
    deployment.sandbox.progress(
      text(`${scenario}: running the requests one at a time`, `${scenario}：正在逐个发送请求`),
    );
    await this.#withBothInstances(runner.behavior);
    await runner.prepare();
    runner.onSerialFailure = undefined;
    this.#runner = runner;
    return runner;
  }

  /** Takes over the processes, and teaches `behavior` what they do when they are idle. */
  async #withBothInstances(behavior: Behavior): Promise<Behavior> {
    const deployment = this.#deployment;
    await deployment.join();
    await this.#handOver();
    this.#isFresh = false;
    const isFirst = !this.#idle;
    this.#idle ??= await this.#runIdle();
    // An hourly job can run once at startup, and must not make every run wait for it.
    if (isFirst && !deployment.config.written.has('settle') && mayBeStartup(this.#idle))
      this.#idle = await this.#runIdle();
    learnPolls(behavior, this.#idle, deployment.config.settle);
    if (isFirst) await deployment.save(behavior.polls);
    return behavior;
  }

  /** The races resume in reverse order, so none meets the memory of those that ran before it. */
  async #afterRaces(
    runner: ScenarioRunner,
    awaitRaces: () => Promise<void>,
    compare: () => Promise<boolean>,
  ): Promise<void> {
    await awaitRaces();
    this.signal.throwIfAborted();
    const { scenario } = runner;
    this.#deployment.sandbox.progress(
      text(`${scenario}: checking the pass on new processes`, `${scenario}：正在用新进程核对通过的结果`),
    );
    await this.#handOver();
    this.#runner = runner;
    if (!this.#isFresh) await this.#deployment.restartAll();
    this.#isFresh = await compare();
  }

  async #handOver(): Promise<void> {
    const previous = this.#runner;
    this.#runner = undefined;
    await previous?.handOver();
  }

  /** Publishes a partial result, and takes the processes back from any scenario that has used them in the meantime. */
  async #suspend(
    runner: ScenarioRunner,
    partial: AppSearchResult,
    publish: (partial: AppSearchResult) => Promise<void>,
  ): Promise<void> {
    const { config, sandbox } = this.#deployment;
    if (isUnconfirmed(partial)) return publish(partial);
    const { outcome } = config;
    // A later comparison could not tell this scenario's memory from another's.
    await runner.recover(true);
    await publish(sandbox.credentials.json({ ...partial, awaitsCrashes: true }));
    this.signal.throwIfAborted();
    if (this.#runner === runner) return;
    await this.#handOver();
    this.#runner = runner;
    if (config.outcome !== outcome) throw new OutcomeChanged();
    this.#condition.health = 'suspect';
    await runner.recover(true);
  }

  /** Checks a scenario on instance A, so that its mistakes surface without a wait for B. */
  async #rehearse(runner: ScenarioRunner): Promise<void> {
    const { deployment, scenario, behavior } = runner;
    deployment.sandbox.progress(text(`${scenario}: checking the scenario on A`, `${scenario}：正在实例 A 上检查场景`));
    const idle = await this.#runIdle();
    // A reset would undo startup work that is still in progress.
    if (idle.steps.some(({ command, reply }) => command.statement.role === 'write' && reply && !isEmptyReply(reply)))
      return;
    learnPolls(behavior, idle, deployment.config.settle);
    await deployment.save(behavior.polls);
    await runner.rehearse();
    // Late startup work must not be mistaken for polling in later runs.
    Object.assign(behavior, new Behavior());
  }

  /** The idle run also lets late startup work finish before a snapshot. */
  async #runIdle(): Promise<Trace> {
    const planned = { scenario: '', order: [], faults: [] };
    return (await runCase(this.#deployment, new Behavior(), planned, { purpose: 'observe' })).stage.trace;
  }

  /** Every result and error leaves the session here, without credentials. */
  async #report<T>(work: () => Promise<T>): Promise<T> {
    const { sandbox } = this.#deployment;
    return sandbox.credentials.json(await explained(sandbox, work));
  }

  async #replay(planned: TestedCase, replay: typeof replayCase, checksProposals: boolean): Promise<AppReplayResult> {
    const { scenario, order } = planned;
    const { app, progress, guard, credentials } = this.#deployment.sandbox;
    const last = Math.max(...order);
    if (last > (app.config.scenarios[scenario]?.together.length ?? 0)) {
      throw new AppFileError(
        app,
        ['scenarios', scenario, 'together'],
        text(
          `the test needs request ${last} of the scenario "${scenario}", which this file does not define`,
          `测试需要场景“${scenario}”的第 ${last} 个请求，但本文件没有定义它`,
        ),
        text('Restore the scenario, or update or delete the test.', '请恢复该场景，或者修改或删除这个测试。'),
      );
    }
    const began = performance.now();
    const runner = await this.runnerFor(scenario);
    progress(text(`${scenario}: replaying`, `${scenario}：正在重放`));
    // The error that hid the damage during the search must not hide it here.
    const { serial, proposed } = this.#deployment.scenario(scenario);
    runner.behavior.allows5xx = (planned.invariant ?? '') in { ...serial, ...proposed?.serial };
    runner.behavior.checksProposals = checksProposals || !this.#deployment.scenario(scenario).canFailBuild;
    const concluded = await runner.verified(
      () => replay(runner, planned),
      ({ evidence, doubt }) => !doubt && evidence.run.violation !== undefined,
    );
    const { run } = concluded.evidence;
    const verdict = explainReplay(concluded, (value) => credentials.text(value));
    this.signal.throwIfAborted();
    if (verdict.outcome === 'holds' && runner.gap)
      Object.assign(verdict, { outcome: 'unknown', name: notReproduced, expected: false, sentence: runner.gap });
    if (verdict.outcome === 'holds') runner.effects.requireTested(runner.baseline.runs, planned.invariant);
    if (verdict.outcome === 'holds' && planned.knownFailure)
      Object.assign(verdict, {
        outcome: 'unknown',
        name: 'now-passes',
        expected: false,
        summary: undefined,
        sentence: nowPasses,
      });
    const isKnown = planned.knownFailure && verdict.finding?.invariant === planned.invariant;
    return {
      ...(isKnown && { isKnown }),
      scenario,
      verdict,
      notes: guard.blocked.newNotes(),
      warnings: run.warnings.filter(({ name }) => !app.config.allow.includes(name)),
      history: await saveHistory(this.#deployment.sandbox, run, verdict),
      ms: Math.round(performance.now() - began),
    };
  }
}
