/** Runs a scenario serially to validate it, to warm up the service and to find its injection points. */
import { AppFileError } from '../../app-file/app-file-error.ts';
import type { App } from '../../app-file/read.ts';
import type { AppRequest } from '../../app-file/schema.ts';
import { rowLines } from '../../protocol/app/evidence.ts';
import { type Text, text } from '../../protocol/text.ts';
import type { Behavior } from '../run/behavior.ts';
import { finalAttempts } from '../run/invariants.ts';
import type { CaseRun, RunMode } from '../run/run-case.ts';
import type { Step } from '../run/trace.ts';
import { describeResponse } from '../system/http.ts';
import { learnBackground, learnLeases, learnPace } from './learn.ts';

export interface Baseline {
  /** One serial run for each distinct request, with that request first. */
  readonly runs: readonly CaseRun[];
  /** The time skip that ends the lease that is held after a step, in milliseconds. */
  readonly leases: ReadonlyMap<Step, number>;
}

/** Returns the position of the first request that is identical to the given one. */
export function firstEqual(together: readonly AppRequest[], request: number): number {
  return together.findIndex((other) => JSON.stringify(other) === JSON.stringify(together[request - 1])) + 1;
}

const hasPoints = ({ stage }: CaseRun): boolean => [...stage.trace.steps.values()].some(({ after }) => after);

/** Returns a value that is equal for serial runs with the same outcome. */
export function outcomeOf(run: CaseRun): string {
  const statuses = finalAttempts(run.stage).map(({ response }) => response?.status);
  return `${statuses} ${hasPoints(run)} ${run.violation?.kind === 'failOn' ? undefined : run.violation?.invariant}`;
}

export interface SerialRunner {
  readonly behavior: Behavior;
  /** Runs requests serially. If `expected` is given, the runner makes sure that earlier runs do not affect the outcome. */
  serial(order: number[], purpose: RunMode['purpose'], expected?: CaseRun): Promise<CaseRun>;
}

/** @throws AppFileError if an invariant fails without faults, or if the requests test nothing. */
export async function runBaseline(app: App, scenario: string, runner: SerialRunner): Promise<Baseline> {
  const { behavior } = runner;
  const together = app.config.scenarios[scenario]?.together ?? [];
  const positions = together.map((_, i) => i + 1);
  const runs: CaseRun[] = [];
  const leases = new Map<Step, number>();
  for (const first of positions.filter((one) => firstEqual(together, one) === one)) {
    const order = [first, ...positions.filter((one) => one !== first)];
    const observed = await runner.serial(order, 'observe');
    if (first === 1) {
      requireAcceptance(app, observed);
      requirePoints(app, observed);
    }
    requireInvariants(app, observed);
    learnBackground(behavior, observed.stage.trace);
    const run = await runner.serial(order, 'measure', observed);
    requireInvariants(app, run);
    learnPace(behavior, run.stage.trace);
    for (const [step, ms] of learnLeases(behavior, run.stage.trace)) leases.set(step, ms);
    runs.push(run);
  }
  return { runs, leases };
}

function requirePoints(app: App, run: CaseRun): void {
  if (hasPoints(run)) return;
  throw new AppFileError(
    app,
    ['scenarios', run.planned.scenario, 'together'],
    text(
      `the requests sent no command to the sandbox (${responsesOf(run)})`,
      `这些请求没有向沙箱发送任何命令（${responsesOf(run)}）`,
    ),
    text(
      'Check the requests and "ignore", and make sure that all of the service\'s connections use the addresses in "env".',
      '请检查请求和 "ignore"，并确认服务的所有连接都使用 "env" 中的地址。',
    ),
  );
}

function responsesOf(run: CaseRun): string {
  const { attempts } = run.stage.trace;
  return [
    ...new Set(
      attempts.map(({ invoke, response }) => `${invoke.operation}: ${response && describeResponse(response)}`),
    ),
  ].join('; ');
}

/** Returns the requests that got an error status below `limit` that is not listed in `mayRefuse`. */
function refusedIn({ config }: App, { stage, planned }: CaseRun, limit = 600): number[] {
  const together = config.scenarios[planned.scenario]?.together ?? [];
  return finalAttempts(stage).flatMap(({ request, response: { status = 0 } = {} }) =>
    status >= 400 && status < limit && !together[request - 1]?.mayRefuse?.includes(status) ? request : [],
  );
}

function requireAcceptance(app: App, run: CaseRun): void {
  if (refusedIn(app, run, 500).length < run.planned.order.length) return;
  throw new AppFileError(
    app,
    ['scenarios', run.planned.scenario, 'together'],
    text(`the service refused every request (${responsesOf(run)})`, `服务拒绝了所有请求（${responsesOf(run)}）`),
    text(
      'Check the paths, the credentials and the seed data. If the refusal is intended, list its status in "mayRefuse".',
      '请检查路径、凭据和初始数据。如果拒绝符合预期，请把状态码写入 "mayRefuse"。',
    ),
  );
}

function requireInvariants(app: App, run: CaseRun): void {
  const { violation, planned } = run;
  if (!violation || violation.kind === 'failOn') return;
  const { kind, invariant, observed, rows, output } = violation;
  const details = [
    '',
    ...rowLines(rows),
    ...(output ? [output] : []),
    ...(kind === 'responses' ? [] : [responsesOf(run)]),
  ].join('\n');
  throw new AppFileError(
    app,
    ['scenarios', planned.scenario, kind, invariant],
    text(
      `the invariant "${invariant}" fails even when the requests run one at a time (in the order ${planned.order.join(', ')}) without faults: ${observed.en}`,
      `即使不注入故障、按 ${planned.order.join('、')} 的顺序逐个发送请求，不变量“${invariant}”也不成立：${observed['zh-cn']}`,
    ),
    text(
      `Correct the invariant, the seed data or the service. If background work needs more time, increase "settle".${details}`,
      `请修正不变量、初始数据或服务本身。如果后台任务需要更多时间，请调大 "settle"。${details}`,
    ),
  );
}

/** Returns notes on requests that probably do not test what the user intends. */
export function baselineNotes(app: App, { runs }: Baseline): Text[] {
  const [first] = runs;
  if (!first) return [];
  const { together = [], noRows, responses, commands } = app.config.scenarios[first.planned.scenario] ?? {};
  const notes = finalAttempts(first.stage).flatMap(({ request, invoke, response, step }) => {
    const isAlwaysRefused =
      firstEqual(together, request) === request && runs.every((run) => refusedIn(app, run).includes(request));
    const result = response && describeResponse(response);
    if (!isAlwaysRefused && step) return [];
    return text(
      `Request ${request} (${invoke.operation}) ${step ? 'failed in every serial run' : `sent no command on instance ${invoke.process}`} (${result}), so it may not test anything.`,
      `请求 ${request}（${invoke.operation}）${step ? '在每次串行运行中都失败' : `在实例 ${invoke.process} 上没有发送任何命令`}（${result}），可能没有起到测试作用。`,
    );
  });
  if (Object.keys({ ...noRows, ...responses, ...commands }).length > 0 || app.config.failOn?.length) return notes;
  return [
    ...notes,
    text(
      'This scenario has no invariant, so it cannot fail. Add "noRows", "responses" or "commands".',
      '这个场景没有不变量，因此不会失败。请添加 "noRows"、"responses" 或 "commands"。',
    ),
  ];
}
