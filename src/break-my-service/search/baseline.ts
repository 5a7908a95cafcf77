/** Runs a scenario serially to validate it, to warm up the service and to find its injection points. */

import type { AppCase } from '../../common/protocol/app/cases.ts';
import { type Text, text } from '../../common/text/text.ts';
import { hasOutcome } from '../deploy/traffic/outcome.ts';
import { describeResponse } from '../deploy/traffic/response.ts';
import type { Behavior } from '../run/behavior.ts';
import type { Execution } from '../run/execution.ts';
import { finalAttempts } from '../run/invariants.ts';
import type { CaseRun, RunMode } from '../run/run-case.ts';
import { pointKey } from '../run/trace.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import { firstEqual } from '../setup/service-file/equal-requests.ts';
import type { App } from '../setup/service-file/read.ts';
import { learnBackground, learnLeases, learnPace } from './learn.ts';
import { requireAcceptedReplies } from './rejected-replies.ts';
import { adviceAfter, outcomeAdvice, requireSuccess, responsesIn, serialResponses } from './serial-responses.ts';

export interface Baseline {
  /** One serial run for each distinct request, with that request first. */
  readonly runs: readonly CaseRun[];
  /** The time skip that ends the lease that is held after a step, in milliseconds. */
  readonly leases: ReadonlyMap<Execution, number>;
  /** A serial run that violated an invariant. */
  readonly violated?: CaseRun | undefined;
}

const hasPoints = ({ stage }: CaseRun): boolean => stage.trace.steps.some(({ after }) => after);

const requestPoints = ({ stage }: CaseRun): string[] =>
  stage.trace.steps.flatMap(({ after, attempt }) => (after && attempt ? pointKey(after) : []));

const jobsOf = ({ stage }: CaseRun): string[] =>
  stage.trace.steps.flatMap(({ after, attempt }) => (after && !attempt ? after.statement : []));

/**
 * Returns whether a library sent a step's statement on its own during the step's request, so that the number of
 * executions is chance. Redisson's watchdog does so several times a second after a busy scenario.
 */
export function dependsOnTimer({ runs }: Baseline, { attempt, command }: Execution): boolean {
  const same = runs
    .flatMap(({ stage }) => stage.trace.steps)
    .filter((one) => one.attempt === attempt && one.command.statement.shape === command.statement.shape);
  return same.some(({ invoke }) => invoke?.line) && same.some(({ invoke }) => !invoke?.line);
}

export interface SerialRunner {
  readonly behavior: Behavior;
  /** Runs requests serially. If `expected` is given, the runner makes sure that earlier runs do not affect the outcome. */
  serial(order: number[], purpose: RunMode['purpose'], expected?: CaseRun): Promise<CaseRun>;
  /** @throws AppFileError if background work writes too late for the runs to see it. */
  requireSettled(planned: AppCase): Promise<void>;
}

function serialOrders({ config }: App, scenario: string): number[][] {
  const together = config.scenarios[scenario]?.together ?? [];
  const positions = together.map((_, i) => i + 1);
  return positions
    .filter((one) => firstEqual(together, one) === one)
    .map((first) => [first, ...positions.filter((one) => one !== first)]);
}

/** Runs only as many orders as it takes to rule out the errors of {@link runBaseline}, and returns the first run. */
export async function rehearse(app: App, scenario: string, runner: SerialRunner): Promise<CaseRun | undefined> {
  const runs: CaseRun[] = [];
  for (const order of serialOrders(app, scenario)) {
    runs.push(await runner.serial(order, 'observe'));
    if (runs.some(hasPoints) && responsesIn(runs).some(({ status = 500 }) => status < 400)) break;
  }
  await requireAcceptedReplies(runs);
  requireSuccess(app, scenario, runs);
  await requirePoints(app, scenario, runs, runner);
  return runs[0];
}

/** @throws AppFileError if no request succeeds or sends a command. */
export async function runBaseline(
  app: App,
  scenario: string,
  runner: SerialRunner,
  rehearsal?: CaseRun,
): Promise<Baseline> {
  const { behavior } = runner;
  const observed: CaseRun[] = [];
  // Only real time shows whether a job reads a clock that its commands do not show.
  const { skipsWaits } = behavior;
  behavior.skipsWaits &&= behavior.polls.size === 0;
  for (const order of serialOrders(app, scenario)) {
    const run = await runner.serial(order, 'observe');
    learnBackground(behavior, run.stage.trace);
    for (const queue of run.stage.unhandled.keys()) behavior.delayQueues.add(queue);
    for (const error of run.stage.errors) behavior.serialErrors.add(error);
    observed.push(run);
  }
  await requireAcceptedReplies(observed);
  requireSuccess(app, scenario, observed);
  await requirePoints(app, scenario, observed, runner);
  behavior.skipsWaits = skipsWaits && !observed.some(({ violation }) => violation);
  const runs: CaseRun[] = [];
  const leases = new Map<Execution, number>();
  for (const expected of observed) {
    const measure = (): Promise<CaseRun> => runner.serial(expected.planned.order, 'measure', expected);
    const first = await measure();
    // A library's timer, such as a lock's watchdog, can fire during a request. No later run would reach its command.
    const usual = new Set(requestPoints(expected));
    const isStray = !first.violation && requestPoints(first).some((one) => !usual.has(one));
    const jobs = new Set(jobsOf(first));
    const wasHurried = first.stage.trace.skipped > 0 && jobsOf(expected).some((one) => !jobs.has(one));
    behavior.skipsWaits &&= !wasHurried;
    const run = isStray || wasHurried ? await measure() : first;
    learnPace(behavior, run.stage.trace);
    for (const [step, ms] of learnLeases(behavior, run.stage.trace)) leases.set(step, ms);
    runs.push(run);
  }
  const violated = [...runs, ...observed, ...(rehearsal ? [rehearsal] : [])].find(
    ({ violation }) => violation && violation.kind !== 'failOn',
  );
  return { runs, leases, violated };
}

async function requirePoints(
  app: App,
  scenario: string,
  runs: readonly CaseRun[],
  runner: SerialRunner,
): Promise<void> {
  if (runs.some(hasPoints)) return;
  await runner.requireSettled((runs[0] as CaseRun).planned);
  const advice = outcomeAdvice(app, runs);
  throw new AppFileError(
    app,
    ['scenarios', scenario, 'together'],
    text(
      `the requests sent no command to the sandbox (${serialResponses(runs)})`,
      `这些请求没有向沙箱发送任何命令（${serialResponses(runs)}）`,
    ),
    adviceAfter(
      runs,
      text(
        `Check the requests, their credentials and "ignore", and make sure that all of the service's connections use the addresses in "env".${advice.en}`,
        `请检查请求、凭据和 "ignore"，并确认服务的所有连接都使用 "env" 中的地址。${advice['zh-cn']}`,
      ),
    ),
  );
}

/** Returns the requests that got an error status that is not listed in `mayRefuse`. */
function refusedIn({ stage, planned }: CaseRun): number[] {
  const { together } = stage.deployment.scenario(planned.scenario);
  return finalAttempts(stage).flatMap(({ request, response: { status = 500 } = {} }) =>
    status >= 400 && !together[request - 1]?.mayRefuse?.includes(status) ? request : [],
  );
}

/** Describes the requests that no serial order lets succeed. */
export function alwaysRefused(runs: readonly CaseRun[]): Text[] {
  const [first] = runs;
  if (!first) return [];
  const { together } = first.stage.deployment.scenario(first.planned.scenario);
  return finalAttempts(first.stage).flatMap(({ request, invoke, response }) => {
    if (firstEqual(together, request) !== request || !runs.every((run) => refusedIn(run).includes(request))) return [];
    const result = response && describeResponse(response);
    return text(
      `Request ${request} (${invoke.operation}) failed in every serial run (${result}). Correct it, or list that status in its "mayRefuse".`,
      `请求 ${request}（${invoke.operation}）在每次串行运行中都失败（${result}）。请修正该请求，或把这个状态码列入它的 "mayRefuse"。`,
    );
  });
}

/** Returns notes on requests that probably do not test what the user intends. */
export function baselineNotes(app: App, { runs }: Baseline): Text[] {
  const silent = runs[0] ? finalAttempts(runs[0].stage).filter(({ step }) => !step) : [];
  const notes = silent.map(({ request, invoke, response }) => {
    const result = response && describeResponse(response);
    return text(
      `Request ${request} (${invoke.operation}) sent no command on instance ${invoke.process} (${result}), so it may not test anything.`,
      `请求 ${request}（${invoke.operation}）在实例 ${invoke.process} 上没有发送任何命令（${result}），可能没有起到测试作用。`,
    );
  });
  const { outcome } = app.config;
  if (!outcome || responsesIn(runs).some((response) => hasOutcome(outcome, response))) return notes;
  return [
    ...notes,
    text(
      'No response has the fields that "outcome" names, so only the HTTP statuses counted.',
      '没有任何响应含有 "outcome" 指定的字段，因此只依据 HTTP 状态码判断。',
    ),
  ];
}
