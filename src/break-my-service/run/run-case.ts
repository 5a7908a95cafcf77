/** Runs one case of a scenario as a test plan, on clean data. */
import { setTimeout as delay } from 'node:timers/promises';
import type { AppCase } from '../../common/protocol/app/cases.ts';
import type { AppWarning } from '../../common/protocol/app/results.ts';
import type { Verdict } from '../../common/protocol/history.ts';
import { type PlanSteps, runCheckers, runWorkload } from '../../engine/plan.ts';
import { measureLoad } from '../../engine/scheduling/machine-load.ts';
import { type TableChanges, watchTables } from '../deploy/data/table-changes.ts';
import type { Deployment } from '../deploy/deployment.ts';
import { requireAnswered } from '../deploy/traffic/double-check.ts';
import { idleScenario } from '../setup/service-file/resolve.ts';
import type { Behavior } from './behavior.ts';
import { Dispatcher } from './dispatcher.ts';
import { holdPolls } from './held-polls.ts';
import { injectFaults, measureLeases } from './injectors.ts';
import { checksTime } from './job-clocks.ts';
import { reportOpenTransaction, reportStoppedJob } from './leftovers.ts';
import { checkInvariants, type Violation, violationEvent } from './record/checker.ts';
import type { RunResult } from './record/recorded-run.ts';
import { type RunVariables, runSetup } from './setup.ts';
import { AppStage, type SerialCheck } from './stage.ts';
import { mayBeUnsettled } from './unsettled.ts';
import { type Lingering, Workload } from './workload.ts';

export interface CaseRun extends RunResult {
  readonly stage: AppStage;
  /** Whether instance A took all requests. */
  readonly wasAlone: boolean;
  /** What the requests and background work changed. Only runs with the purpose 'observe' have it. */
  readonly tableChanges?: TableChanges | undefined;
}

export interface RunMode {
  /** 'observe' waits for unknown background work, and 'measure' looks for leases. Neither injects faults. */
  readonly purpose?: 'observe' | 'measure';
  readonly mayUseSpare?: boolean;
  readonly lingers?: Lingering;
  readonly serialOrders?: SerialCheck | undefined;
  readonly rewrite?: AppStage['rewrite'];
  /** Asks for a snapshot after the `before` steps. It is called if the snapshot holds their whole result. */
  readonly onSaved?: (variables: RunVariables) => void;
  /** The variables of that snapshot. The run then skips the steps. */
  readonly saved?: RunVariables | undefined;
  /** The number of steps that the snapshot holds. Default: all. */
  readonly savedSteps?: number;
}

/** Returns whether every planned fault was injected. */
export const isReached = ({ planned, stage }: CaseRun): boolean => stage.injected.length === planned.faults.length;

/** Returns whether a run's violation needs no replay, because a slow service cannot explain it. */
export const isEvident = ({ stage, violation }: CaseRun): boolean =>
  violation !== undefined && !mayBeUnsettled(stage, violation);

/** @throws HumanError if the service or its file is at fault, or the signal's reason. */
export function runCase(
  deployment: Deployment,
  behavior: Behavior,
  planned: AppCase,
  { purpose, mayUseSpare = false, lingers, rewrite, onSaved, saved, savedSteps = Infinity, serialOrders }: RunMode,
): Promise<CaseRun> {
  const { app, signal } = deployment.sandbox;
  const scenario = planned.order.length > 0 ? deployment.scenario(planned.scenario) : idleScenario;
  signal.throwIfAborted();
  if (planned.order.length > 0) behavior.skipsWaits &&= !checksTime(behavior, deployment, planned.scenario);
  const run = deployment.withCleanState(async () => {
    const release = behavior.holdsPolls ? holdPolls(deployment, behavior) : undefined;
    const steps = scenario.before.slice(saved ? savedSteps : 0);
    const { variables, isRestorable } = await runSetup(deployment, planned.scenario, steps, saved);
    if (steps.length > 0 && deployment.sandbox.broker) await delay(10).then(() => deployment.untilDrained());
    // A setup request may still release a lock after it has responded.
    if (steps.length > 0 && (purpose || onSaved || behavior.reaction > 0 || behavior.lingering.size > 0))
      await delay(20);
    if (onSaved && isRestorable && (await deployment.data.saveScenario()))
      onSaved({ A: { ...variables.A }, B: { ...variables.B } });
    await behavior.beforeRequests?.();
    await serialOrders?.begin();
    const resting = planned.oneInstance ? deployment.processes.filter((one) => one.isCopy || one.name === 'B') : [];
    for (const { gateway } of resting) await gateway.subscribe(false);
    const changes =
      purpose === 'observe' && planned.order.length > 0 ? await watchTables(deployment.sandbox) : undefined;
    const startedAt = new Date();
    const stage = new AppStage(deployment, behavior, mayUseSpare);
    stage.rewrite = rewrite;
    stage.serialOrders = serialOrders;
    const { broker } = deployment.sandbox;
    const dispatcher = broker && new Dispatcher(stage, broker, purpose !== undefined);
    const workload = new Workload(stage, scenario, variables, dispatcher);
    const plan: PlanSteps<AppStage> = {
      async workload() {
        await workload.run(planned, purpose === 'observe', lingers);
        if (workload.violation && !workload.violation.proposed) return;
        reportOpenTransaction(stage);
        if (!app.config.allow.includes('not-recovered')) await reportStoppedJob(stage, workload.requests.idle);
      },
      faults: [purpose === 'measure' ? measureLeases : injectFaults(planned.faults)],
      checkers: [checkInvariants],
    };
    deployment.observer = stage;
    release?.();
    let warnings: AppWarning[];
    let wasBusy: boolean;
    const endMeasurement = measureLoad();
    try {
      await runWorkload(plan, stage, signal);
    } finally {
      deployment.observer = undefined;
      wasBusy = endMeasurement();
      for (const { gateway } of resting) await gateway.subscribe();
      warnings = stage.warnings.finish(stage.injected.map(({ fault }) => fault));
    }
    for (const instance of workload.requests.stuck) await instance.stop();
    await workload.requests.idle.finish();
    const { failOn, allow } = app.config;
    const forbidden = [...stage.warnings.failures, ...warnings.filter(({ name }) => failOn.includes(name))].find(
      ({ name }) => !allow.includes(name) && !(name === '5xx' && behavior.allows5xx),
    );
    const violation: Violation | undefined =
      forbidden && (!workload.violation || workload.violation.proposed)
        ? { kind: 'failOn', invariant: forbidden.name, observed: forbidden.message }
        : workload.violation;
    const verdict = verdictOf(stage, violation);
    if (wasBusy && mayBeUnsettled(stage, violation)) verdict.busy = true;
    const wasAlone = deployment.isAlone;
    return { planned, stage, startedAt, wasAlone, verdict, violation, warnings, tableChanges: await changes?.() };
  });
  return run.finally(() => requireAnswered(deployment));
}

/** Adds a violation that only later runs have shown. */
export function withViolation(run: CaseRun, violation: Violation): CaseRun {
  return { ...run, violation, verdict: verdictOf(run.stage, violation) };
}

function verdictOf({ trace, deployment }: AppStage, violation: Violation | undefined): Verdict {
  if (violation) trace.record(violationEvent(violation, deployment.sandbox.app.servers[0] ?? '', trace.now()));
  const result = runCheckers([checkInvariants], trace.events);
  return { type: 'verdict', index: trace.events.length, time: trace.now(), expected: !violation, ...result };
}
