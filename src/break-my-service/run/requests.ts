/** Sends the requests of `together`, retries them as their callers would, and detects when they or the consumers are blocked. */

import { text } from '../../common/text/text.ts';
import { abbreviateText } from '../../inspector/abbreviate.ts';
import { instanceNames } from '../deploy/deployment.ts';
import type { ServiceProcess } from '../deploy/processes/service-process.ts';
import { isToServer } from '../deploy/traffic/gateway.ts';
import { type Exchange, startRequest } from '../deploy/traffic/http.ts';
import { withOutcome } from '../deploy/traffic/outcome.ts';
import { describeResponse, type HttpResponse } from '../deploy/traffic/response.ts';
import type { HttpRequest } from '../setup/service-file/config.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Activity, Attempt, Execution } from './execution.ts';
import { IdleTime } from './idle-time.ts';
import { activityOf } from './record/steps.ts';
import type { RunVariables } from './setup.ts';
import type { AppStage } from './stage.ts';

const maxAttempts = 3;
/** The most times that a run skips time to free a blocked request. */
const maxRescues = 3;

/** All times are in milliseconds. */
const timing = {
  poll: 5,
  /** A request that is silent after a Redis or ZooKeeper command is probably waiting for a lock. */
  silentAfterKey: 250,
  /** A request that fails sooner has not waited for its driver's timeout. */
  leastTimeout: 100,
  /** Any other silence is more likely to be slow code. */
  silent: 1000,
  /** How long a process gets to exit or to answer a readiness request after it has lost a connection. */
  recovery: 1000,
  /**
   * The least time for every request once a command has failed. Redisson notices a lost reply only at its own timeout,
   * and the command may have taken a lock that nobody releases.
   */
  afterFailure: 15_000,
} as const;

/** The timeout of a row lock is a server error instead. */
const mayGiveUp = ({ step, isSpinning }: Activity): boolean =>
  isSpinning || step?.command.statement.blocks === true || step?.command.key !== undefined;

export class Requests {
  /** The processes that are still working on a request that timed out. */
  readonly stuck = new Set<ServiceProcess>();
  readonly idle: IdleTime;
  readonly #stage: AppStage;
  readonly #definitions: readonly HttpRequest[];
  readonly #variables: RunVariables;
  /** Undefined if the sandbox has no broker. */
  readonly #dispatcher: Dispatcher | undefined;
  readonly #open = new Map<Attempt, Exchange & { readonly instance: ServiceProcess }>();
  #rescues = 0;

  constructor(stage: AppStage, definitions: readonly HttpRequest[], variables: RunVariables, dispatcher?: Dispatcher) {
    this.idle = new IdleTime(stage);
    this.#stage = stage;
    this.#definitions = definitions;
    this.#variables = variables;
    this.#dispatcher = dispatcher;
  }

  /** Sends a request to the less busy instance. If both are equally busy, they take turns. */
  start(request: number, oneInstance = false): void {
    const { deployment, trace, behavior } = this.#stage;
    const turn = trace.attempts.length + Number(behavior.startsOnB);
    const [next, other] = [0, 1].map((i) => deployment.named(instanceNames[(turn + i) % 2] ?? '')) as [
      ServiceProcess,
      ServiceProcess,
    ];
    const load = (one: ServiceProcess): number =>
      [...this.#open].reduce((sum, [{ resumed }, { instance }]) => sum + (instance === one ? (resumed ? 2 : 1) : 0), 0);
    const instance = oneInstance ? deployment.named('A') : load(other) < load(next) ? other : next;
    const definition = this.#definitions[request - 1] as HttpRequest;
    const attempt = trace.beginAttempt(request, definition, instance.gateway);
    const exchange = startRequest(instance, definition, this.#variables[instance.name === 'B' ? 'B' : 'A']);
    this.#open.set(attempt, { ...exchange, instance });
    void exchange.response.then((response) => {
      trace.endAttempt(
        attempt,
        withOutcome(response, deployment.config.outcome, this.#stage.hasFailedCommand(attempt)),
      );
      this.#stage.wake();
    });
  }

  /** Waits until every request has ended and the queues have drained or, during a pause, until nothing can proceed. */
  async advance(): Promise<void> {
    const stage = this.#stage;
    for (;;) {
      for (const [attempt, { instance }] of this.#open)
        if (attempt.response) await this.#ended(attempt, attempt.response, instance);
      const running = [...this.#open.keys()].filter(({ resumed }) => !resumed);
      const working = (): Activity[] => [...running, ...(this.#dispatcher?.running() ?? [])];
      const isPaused = stage.pauses.length > 0;
      const isDelayed =
        stage.trace.now() < stage.pausedUntil ||
        (stage.awaitsTimeout && stage.delayed !== undefined && activityOf(stage.delayed) !== undefined);
      if (isDelayed) stage.heldAt = stage.trace.now();
      const isBlocked =
        !isDelayed &&
        (isPaused || stage.isDamaged || this.#dispatcher?.hasWaiting) &&
        (await Promise.all(working().map((one) => this.#isBlocked(one)))).every(Boolean);
      const isIdle = working().length === 0;
      if (isPaused && isBlocked) stage.lockWait ??= working().find(mayGiveUp)?.step;
      if ((isIdle || isBlocked) && (await this.#dispatcher?.next())) continue;
      if (isIdle ? working().length === 0 : isPaused && isBlocked) return stage.supervise();
      if (isBlocked) await this.#rescue();
      this.#enforceTimeout(running);
      if (!running.some(({ response, resumed }) => response || resumed)) await stage.wait(timing.poll);
    }
  }

  async #ended(attempt: Attempt, response: HttpResponse, instance: ServiceProcess): Promise<void> {
    const stage = this.#stage;
    const { request } = attempt;
    const { retry, mayRefuse } = this.#definitions[request - 1] as HttpRequest;
    const { status } = response;
    this.#open.delete(attempt);
    const hasFailedCommand = stage.hasFailedCommand(attempt);
    // A failed call leaves the instance's connections to the servers intact.
    const mayBeBroken = hasFailedCommand && stage.injected.some(({ step }) => !step.command.call && !step.within);
    if ((mayBeBroken || status === undefined) && !instance.isStopped) await this.#untilRecovered(instance);
    await stage.supervise();
    if (hasFailedCommand) await stage.expireLeases();
    if (status !== undefined && (status < 500 || mayRefuse?.includes(status))) return;
    if (!stage.isDisrupted && !this.stuck.has(instance) && !this.#wasHeldUp(attempt)) this.#warn(attempt, response);
    if (retry && stage.trace.attempts.filter((one) => one.request === request).length < maxAttempts)
      this.start(request);
  }

  /** Replies arrive in order, so a paused Redis command can make every request on its connection time out. */
  #wasHeldUp(attempt: Attempt): boolean {
    const { trace, injected } = this.#stage;
    const isKey = ({ command }: Execution): boolean => command.key !== undefined;
    const held = injected.find(({ step }) => isKey(step) && step.attempt?.resumed)?.step.attempt;
    const hasReply = trace.steps.some((step) => step.attempt === attempt && isKey(step) && step.reply);
    const hasWaited = trace.now() - attempt.invoke.time > timing.leastTimeout * 1e6;
    return hasWaited && (held === attempt || (held?.gateway === attempt.gateway && !hasReply));
  }

  /** Reports a request that failed although none of its commands did by injection. */
  #warn(attempt: Attempt, response: HttpResponse): void {
    const { trace, injected, behavior, warnings, errors } = this.#stage;
    const { operation } = attempt.invoke;
    const failed = trace.steps.find((step) => step.attempt === attempt && step.after && step.reply?.error);
    const error = failed?.reply?.error;
    // A code in the body is the service's own answer, such as a failed version check. The serial orders judge its effect.
    if (this.#stage.serialOrders && response.failure && !error) return;
    const isQuoted = !error || response.body.includes(error.message);
    const result = describeResponse(response) + (isQuoted ? '' : `; ${abbreviateText(error.message, 200)}`);
    const kind = `${response.status} ${error?.code}`;
    // Many services refuse a request, such as one for a sold-out item, with an exception.
    const isUsual = response.status !== undefined && (injected.length === 0 || behavior.serialErrors.has(kind));
    errors.add(kind);
    const when =
      injected.length > 0 && !isUsual
        ? text('when requests overlapped', '在请求并发时')
        : text('with no fault injected', '在未注入故障时');
    const message = text(
      `${operation} failed ${when.en} (${result}).`,
      `${operation} ${when['zh-cn']}失败（${result}）。`,
    );
    const name = response.status === undefined ? 'no-response' : '5xx';
    warnings.add({ name, message, line: failed?.invoke?.line }, !isUsual);
  }

  /** An unhandled connection error can end a process just after it has responded. */
  async #untilRecovered(instance: ServiceProcess): Promise<void> {
    const { deployment, injected, probed } = this.#stage;
    if (injected.some(({ step }) => step.command.amqp))
      await deployment.subscriptions.untilReconnected(instance, deployment.sandbox.signal);
    const deadline = performance.now() + timing.recovery;
    probed.add(instance);
    while (!instance.program.ending && performance.now() < deadline && (await instance.obstacle(timing.recovery))) {
      await this.#stage.wait(10 * timing.poll);
    }
    probed.delete(instance);
  }

  async #isBlocked(activity: Activity & Pick<Attempt, 'response'>): Promise<boolean> {
    const { step, progressAt, isSpinning, response } = activity;
    const { trace, behavior, deployment } = this.#stage;
    const silence = (trace.now() - progressAt) / 1e6;
    if (response || silence < timing.poll) return false;
    if (isSpinning) return true;
    const connection = step?.command.connection;
    const server = connection && isToServer(connection) ? deployment.sandbox.data.get(connection.kind) : undefined;
    if (connection?.session && !step?.reply && (await server?.isWaiting?.(connection.session))) return true;
    // A handler that has sent nothing is probably queued behind the paused one.
    const isQueued = !step && 'delivery' in activity && this.#stage.pauses.length > 0;
    return silence > 3 * behavior.longestStep + (server?.expiring || isQueued ? timing.silentAfterKey : timing.silent);
  }

  /** Lets time pass for a request that waits for a lock whose holder crashed or never learned that it has the lock. */
  async #rescue(): Promise<void> {
    const stage = this.#stage;
    if (this.#rescues++ >= maxRescues) return;
    const isSpinning = [...this.#open.keys(), ...(this.#dispatcher?.running() ?? [])].some((one) => one.isSpinning);
    const { skipTime: skips } = stage.deployment.config;
    if (!(await stage.expireLeases()) && isSpinning && skips.length > 0) await stage.skipTime(Math.min(...skips));
    stage.resetProgress();
  }

  #enforceTimeout(running: readonly Attempt[]): void {
    const { trace, warnings, deployment } = this.#stage;
    const { requestTimeout, requestTimeoutLabel: label } = deployment.config;
    const hasFailure = this.#stage.hasFailedInPause || trace.attempts.some((one) => this.#stage.hasFailedCommand(one));
    const isExtended = hasFailure && requestTimeout < timing.afterFailure;
    const [ms, limit] = isExtended ? [timing.afterFailure, `${timing.afterFailure / 1000}s`] : [requestTimeout, label];
    for (const attempt of running) {
      const { invoke, step } = attempt;
      const exchange = this.#open.get(attempt);
      if (!exchange || trace.now() - Math.max(invoke.time, this.#stage.heldAt) < ms * 1e6) continue;
      exchange.cancel('timeout');
      this.stuck.add(exchange.instance);
      const message = text(
        `${invoke.operation} got no response within ${limit}.`,
        `${invoke.operation} 在 ${limit} 内没有收到响应。`,
      );
      warnings.add({ name: 'no-response', message, line: step?.invoke?.line });
    }
  }
}
