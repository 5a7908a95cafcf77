/** Runs a scenario's `before` and `after` steps. */
import { randomBytes } from 'node:crypto';
import type { JsonPath } from '../../common/history/json-position.ts';
import { unlessAborted } from '../../common/platform/timeouts.ts';
import { type Text, text } from '../../common/text/text.ts';
import { abbreviateText } from '../../inspector/abbreviate.ts';
import { runSqlFile } from '../deploy/data/prepare.ts';
import { runRedis, runScript, type Script } from '../deploy/data/steps.ts';
import { type Deployment, instanceNames } from '../deploy/deployment.ts';
import type { ServiceProcess } from '../deploy/processes/service-process.ts';
import { send } from '../deploy/traffic/http.ts';
import { matches, withOutcome } from '../deploy/traffic/outcome.ts';
import { describeResponse, type HttpResponse, select } from '../deploy/traffic/response.ts';
import { explainRejection } from '../deploy/traffic/server-errors.ts';
import { AppFileError } from '../setup/service-file/app-file-error.ts';
import type { HttpRequest, Scenario, Step } from '../setup/service-file/config.ts';
import { stringifyExact } from '../setup/service-file/exact-json.ts';
import { expandJson, variablesUnder } from '../setup/service-file/variables.ts';
import type { Violation } from './record/checker.ts';
import type { AppStage } from './stage.ts';

/** A `before` step failed. After a fault, the cause may be a connection that the service has not reopened. */
export class SetupError extends AppFileError {}

type Saved = Record<string, unknown>;
/** The variables of each instance. They differ only in what `perInstance` steps have saved. */
export type RunVariables = Readonly<Record<(typeof instanceNames)[number], Saved>>;

interface Failure {
  readonly why: Text;
  readonly next?: Text | undefined;
  readonly field?: JsonPath;
  readonly output?: string;
}

interface StepResult {
  read(selector: string): unknown;
  /** A short form of the result for messages. Scripts and Redis replies have none, because they may be a bare secret. */
  readonly shown?: string;
  readonly failure?: Failure | undefined;
}

/** A connection that a fault closed may fail once more when the service next takes it from its pool. */
const attemptsAfterFault = 3;

/**
 * Returns the variables for the rest of the run, and whether a snapshot could hold the result of the steps.
 * @param saved the variables that the steps have saved in an earlier run
 * @throws AppFileError if a step fails.
 */
export async function runSetup(
  deployment: Deployment,
  scenario: string,
  steps: Scenario['before'],
  saved?: RunVariables,
): Promise<{ variables: RunVariables; isRestorable: boolean }> {
  const { app, guard } = deployment.sandbox;
  const run = randomBytes(6).toString('hex');
  const variables = { A: { ...saved?.A, run }, B: { ...saved?.B, run } };
  const hasOtherState = guard.mayCallOut || Object.values(app.config.services).some(({ reset }) => reset);
  let isRestorable = steps.length > 0 && !hasOtherState && !variablesUnder(steps).includes('run');
  const errors = deployment.processes.map(({ gateway }) => gateway.errors);
  const began = performance.now();
  for (const [i, step] of steps.entries()) {
    const path = ['scenarios', scenario, 'before', i];
    if ('sql' in step) {
      await runSqlFile(deployment.sandbox, step, path);
      continue;
    }
    const sentAt = performance.now();
    const failure = await runStep(deployment, step, path, variables, 1);
    // A step without a visible result must be meant for memory, or for some other state that a reset does not know.
    isRestorable &&= 'redis' in step || Object.keys(step.save).length > 0 || deployment.wroteAt > sentAt;
    if ('send' in step && step.service && !app.config.services[step.service]?.start) isRestorable = false;
    if (!failure) continue;
    const [rejection] = 'send' in step ? errors.flatMap((one) => one.since(sentAt) ?? []) : [];
    const advice = rejection ? explainRejection(rejection) : failure.next;
    // A stack trace shows the line that has failed on a provider's reply.
    const { program } = deployment.named('A');
    const hasTrace = deployment.calledOutAt > sentAt && program.output !== '';
    const next = hasTrace ? program.withOutput(advice ?? text('A printed:', 'A 的输出：')) : advice;
    const { en, 'zh-cn': zh } = failure.why;
    const why = step.name ? text(`in the step "${step.name}", ${en}`, `在步骤“${step.name}”中，${zh}`) : failure.why;
    throw new SetupError(app, [...path, ...(failure.field ?? [])], why, next);
  }
  if (!saved) for (const one of errors) one.inSetup = one.since(began);
  return { variables, isRestorable: isRestorable && deployment.calledOutAt < began };
}

/** Runs the `after` steps, and adds the values that they save to `variables`. Returns the first violation. */
export async function runAfter(
  { deployment, isDamaged }: AppStage,
  scenario: string,
  variables: RunVariables,
): Promise<Violation | undefined> {
  for (const [i, step] of deployment.scenario(scenario).after.entries()) {
    const path = ['scenarios', scenario, 'after', i];
    const failure = await runStep(deployment, step, path, variables, isDamaged ? attemptsAfterFault : 1);
    if (!failure) continue;
    const expects = failure.field?.[0] === 'expect' || undefined;
    return {
      kind: 'after',
      invariant: nameOf(deployment, step),
      expects,
      observed: failure.why,
      output: failure.output,
    };
  }
  return undefined;
}

/** Returns the name under which a finding reports the failure of an `after` step. */
export const nameOf = ({ sandbox }: Deployment, step: Step): string =>
  step.name ?? sandbox.credentials.text(labelOf(step));

function labelOf(step: Step): string {
  if ('send' in step) return step.service ? `${step.send} (${step.service})` : step.send;
  return ('run' in step ? step.run : step.redis).slice(0, 2).join(' ');
}

async function runStep(
  deployment: Deployment,
  step: Step,
  path: JsonPath,
  variables: RunVariables,
  attempts: number,
): Promise<Failure | undefined> {
  const [a, b] = instanceNames.map((name) => deployment.named(name)) as [ServiceProcess, ServiceProcess];
  const failure = await runOn(deployment, a, step, path, variables.A, attempts);
  if (!failure && step.perInstance && b !== a) return runOn(deployment, b, step, path, variables.B, attempts);
  for (const name of Object.keys(step.save)) variables.B[name] = variables.A[name];
  return failure;
}

async function runOn(
  deployment: Deployment,
  instance: ServiceProcess,
  step: Step,
  path: JsonPath,
  variables: Saved,
  attempts: number,
): Promise<Failure | undefined> {
  const label = labelOf(step);
  const usable = { ...deployment.sandbox.directory.variables(), ...variables };
  const { read, shown, failure } = await ('send' in step
    ? request(deployment, instance, step, usable, attempts)
    : command(deployment, step, path, { ...usable, port: instance.port }));
  if (failure) return failure;
  for (const [name, selector] of Object.entries(step.save)) {
    variables[name] = read(selector);
    deployment.sandbox.credentials.saved(name, selector, variables[name]);
    if (variables[name] !== undefined) continue;
    const why = shown
      ? text(`the response to ${label} has no ${selector} (${shown})`, `${label} 的响应中没有 ${selector}（${shown}）`)
      : text(`${label} returned no value for ${selector}`, `${label} 没有返回 ${selector} 对应的值`);
    const next = text(
      'Check the key and the selector. If the service does not use Redis database 0, set "db".',
      '请检查键和选择器。如果服务使用的不是 Redis 的 0 号数据库，请设置 "db"。',
    );
    return { why, next: 'redis' in step ? next : undefined, field: ['save', name] };
  }
  for (const [selector, template] of Object.entries(step.expect)) {
    const [value, expected] = [read(selector), expandJson(template, variables) as typeof template];
    if (matches(value, expected)) continue;
    deployment.sandbox.credentials.saved('', selector, value);
    const [got, wanted] = [value ?? null, expected].map((one) => abbreviateText(stringifyExact(one), 120));
    const why = text(
      `${label} returned ${got} for ${selector}, instead of ${wanted}`,
      `${label} 返回的 ${selector} 是 ${got}，而不是 ${wanted}`,
    );
    return { why, field: ['expect', selector] };
  }
  return undefined;
}

async function request(
  deployment: Deployment,
  instance: ServiceProcess,
  step: Step & HttpRequest,
  saved: Saved,
  attempts: number,
): Promise<StepResult> {
  const { signal, directory } = deployment.sandbox;
  const { requestTimeout: limit, outcome } = deployment.config;
  const { service } = step;
  const received = await unlessAborted(
    signal,
    send(service ? directory.target(service) : instance, step, limit, saved),
  );
  // The `outcome` rule describes only the main service's responses.
  const response = service ? received : withOutcome(received, outcome);
  const { status } = response;
  const isServerError = (status ?? 500) >= 500;
  if (isServerError && attempts > 1) return request(deployment, instance, step, saved, attempts - 1);
  const result = { read: (selector: string): unknown => select(response, selector), shown: describeResponse(response) };
  if (status !== undefined && (status < 400 || step.mayRefuse?.includes(status) || step.expect.status)) return result;
  const why = text(`${labelOf(step)} failed (${result.shown})`, `${labelOf(step)} 失败（${result.shown}）`);
  const next = text(
    'Correct the request, or add the data that it needs to "prepare".',
    '请修正该请求，或在 "prepare" 中准备它需要的数据。',
  );
  const program = (service ? deployment.processes.find(({ name }) => name === service) : instance)?.program;
  return { ...result, failure: { why, next: isServerError && program?.output ? program.withOutput(next) : next } };
}

async function command(
  deployment: Deployment,
  step: Exclude<Step, HttpRequest>,
  path: JsonPath,
  variables: Script['variables'],
): Promise<StepResult> {
  if ('redis' in step) return { read: readerOf(await runRedis(deployment.sandbox, step, path, variables)) };
  const name = labelOf(step);
  const { program, ending } = await runScript(deployment.sandbox, { name, command: step.run, path, variables });
  const failure = {
    why: text(`${name} ${ending.en}`, `${name} ${ending['zh-cn']}`),
    next: program.withOutput(text('Fix the command.', '请修正这条命令。')),
    output: program.output,
  };
  return { read: readerOf(program.stdout.trim() || null), failure: program.succeeded ? undefined : failure };
}

/** Text that looks like a number stays text, because it is usually a code. */
function readerOf(value: unknown): StepResult['read'] {
  if (value === null) return () => undefined;
  const body = typeof value === 'string' ? value : JSON.stringify(value);
  const response: HttpResponse = { status: undefined, headers: {}, body };
  return (selector) => (selector === '$' && !/^["[{]/.test(body) ? value : select(response, selector));
}
