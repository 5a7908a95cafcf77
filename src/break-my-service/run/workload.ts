/** The workload of a service's test plan: sends the requests, waits for background work and evaluates the invariants. */

import { type AppCase, failsCommand } from '../../common/protocol/app/cases.ts';
import type { AppConfig, Scenario } from '../setup/service-file/config.ts';
import { awaitPolls } from './blocking-polls.ts';
import { checkObserver } from './call-counts.ts';
import type { Dispatcher } from './dispatcher.ts';
import type { Attempt } from './execution.ts';
import { evaluateInvariants } from './invariants.ts';
import { isFinal, type Violation } from './record/checker.ts';
import { Requests } from './requests.ts';
import type { RunVariables } from './setup.ts';
import type { AppStage, Injected } from './stage.ts';
import { pointKey, retryOf, type Trace } from './trace.ts';

/** The time between the requests of an observed run, in which a request's last commands arrive. In milliseconds. */
const observedGap = 50;
/** The further time that a violation gets to disappear if the run has already waited for `settle`. In milliseconds. */
const secondChance = 1000;

/** How long a publisher may take to reconnect and resend before its message counts as lost. In milliseconds. */
const reconnection = 6000;

/** A further wait before the invariants. `length` is its usual length, and `left` what remains, in milliseconds. */
export interface Lingering {
  readonly length: number;
  left(trace: Trace): number;
}

export class Workload {
  readonly requests: Requests;
  violation: Violation | undefined;
  readonly #stage: AppStage;
  readonly #scenario: Scenario;
  readonly #variables: RunVariables;
  /** Undefined if the sandbox has no broker. */
  readonly #dispatcher: Dispatcher | undefined;
  readonly #config: AppConfig;

  constructor(stage: AppStage, scenario: Scenario, variables: RunVariables, dispatcher?: Dispatcher) {
    this.requests = new Requests(stage, scenario.together, variables, dispatcher);
    this.#stage = stage;
    this.#scenario = scenario;
    this.#variables = variables;
    this.#dispatcher = dispatcher;
    this.#config = stage.deployment.config;
  }

  /**
   * Starts each request when the earlier ones have ended, are paused or are blocked. Without faults, the run is serial.
   * @param observes whether to wait for background work even if none is known
   */
  async run(planned: AppCase, observes: boolean, lingers?: Lingering): Promise<void> {
    const { scenario: name, order } = planned;
    const [stage, requests] = [this.#stage, this.requests];
    requests.idle.reach = lingers?.length ?? 0;
    for (const request of order) {
      requests.start(request, planned.oneInstance);
      await requests.advance();
      if (observes) await this.#settle(observedGap);
      const [paused, next] = [stage.injected.at(-1)?.fault, planned.faults[stage.injected.length]];
      // A request that is overtaken again in its retry leaves each pause to one other request.
      const isOvertaken = paused && next && request !== paused.request && pointKey(next) === pointKey(retryOf(paused));
      if (stage.pauses.length < (isOvertaken ? 1 : 2)) continue;
      stage.resume();
      await requests.advance();
    }
    const longest = this.#config.settle;
    await this.#awaitRelay(planned);
    do {
      while (stage.pauses.length > 0) {
        while (stage.awaitsTimeout) await this.#wait(50);
        // Background work gets a chance to overtake the paused request or the delayed call.
        await this.#settle(stage.heldCall && this.#mayRecover() ? longest : 0);
        stage.resume();
        await requests.advance();
      }
      // A callee can still be handling a call that its caller has given up on.
      if (this.#hasFailedCall()) await stage.deployment.untilIdle();
      await this.#settle(observes ? longest : 0);
      // A call that missed its run would be counted in the next one.
      if (this.#mayCallLater(observes) && (await requests.idle.whileWorking())) await this.#settle(0);
      if (stage.pauses.length === 0 && this.#mayRecover()) await this.#settle(longest);
    } while (stage.pauses.length > 0 || (await this.#hasMoreMessages()));
    stage.onPoint = undefined;
    if (order.length === 0) return;
    requests.idle.reach = 0;
    if (lingers) await this.#passWhile(() => lingers.left(stage.trace));
    const evaluate = async (): Promise<void> => {
      await this.#wait(0);
      await stage.deployment.untilIdle();
      if (stage.isDamaged && stage.hasFailedInPause) await stage.expireLeases();
      // A check command may call the service, and those commands are not part of the run.
      stage.deployment.observer = checkObserver(stage);
      this.violation = await evaluateInvariants(stage, name, this.#scenario, this.#variables);
      stage.deployment.observer = stage;
    };
    await evaluate();
    this.#dispatcher?.reportUnacknowledged();
    const hasBackground =
      stage.behavior.reaction > 0 || this.#config.written.has('settle') || this.#config.written.has('workers');
    if (!hasBackground && !stage.behavior.hasMessages && !this.#hasFailedCall()) return;
    const hasWaited = !stage.isDisrupted && stage.behavior.reaction >= longest;
    const further = hasWaited ? Math.min(longest, secondChance) : longest;
    // Background work may still repair the data, perhaps only after a timeout.
    for (const ms of [0, ...(stage.isDamaged && stage.behavior.reaction > 0 ? this.#config.skipTime : [])]) {
      if (!this.violation || isFinal(this.violation)) return;
      // So may real time, in which a cache expires or a server finishes its own work.
      requests.idle.stopSkipping();
      if (ms > 0) await stage.skipTime(ms);
      else if (stage.isDamaged) await stage.expireLeases();
      await this.#awaitResend(reconnection);
      if (stage.isDamaged) await awaitPolls(stage);
      await this.#settle(further, further);
      while (await this.#hasMoreMessages()) await this.#settle(0);
      await evaluate();
    }
  }

  /** An outbox's relay can poll later than in the observed runs, and its message would then miss the first fault. */
  async #awaitRelay({ faults: [first] }: AppCase): Promise<void> {
    const { behavior, injected, trace } = this.#stage;
    if (!first || first.request !== undefined || !behavior.hasMessages) return;
    const deadline = trace.now() / 1e6 + this.#config.settle;
    await this.#passWhile(() => (injected.length === 0 ? deadline - trace.now() / 1e6 : -Infinity));
  }

  /** Lets the messages that are still to come arrive. Returns whether the run must go on. */
  async #hasMoreMessages(): Promise<boolean> {
    const dispatcher = this.#dispatcher;
    if (!dispatcher) return false;
    await this.requests.advance();
    if (this.#stage.pauses.length > 0) return true;
    return (
      (await dispatcher.resubscribe()) || (await this.#awaitResend(this.#config.settle)) || dispatcher.skipDelays()
    );
  }

  /** Returns whether a message was published again within `ms` milliseconds. */
  async #awaitResend(ms: number): Promise<boolean> {
    const dispatcher = this.#dispatcher;
    const { trace } = this.#stage;
    const deadline = trace.now() / 1e6 + ms;
    if (!dispatcher?.awaitsResend) return false;
    await this.#passWhile(() => (dispatcher.awaitsResend ? deadline - trace.now() / 1e6 : -Infinity));
    return !dispatcher.awaitsResend;
  }

  #passWhile(left: () => number): Promise<void> {
    return this.requests.idle.passWhile(left, () => this.#wait(0));
  }

  /** Waits for at most `ms` milliseconds, and then for the consumers of any messages that have arrived. */
  async #wait(ms: number): Promise<void> {
    const stage = this.#stage;
    if (ms > 0) await stage.wait(ms);
    await (this.#dispatcher ? this.requests.advance() : stage.supervise());
  }

  #mayCallLater(observes: boolean): boolean {
    return (
      (observes || this.#stage.behavior.callsLater) && Object.values(this.#config.services).some(({ host }) => host)
    );
  }

  #hasFailedCall(): boolean {
    const { injected, trace, heldCall } = this.#stage;
    return (
      heldCall !== undefined ||
      injected.some(({ fault, step }) => failsCommand(fault) && (step.command.call ?? step.within)) ||
      trace.steps.some(({ command }) => command.call?.isClosed)
    );
  }

  /** Returns whether a fault may have started background work that fault-free runs do not show, such as a retry. */
  #mayRecover(): boolean {
    const { behavior, deployment, injected, isDisrupted, trace } = this.#stage;
    // A request that stores nothing leaves no work for a job to find. An explicit `settle` may be meant for a timer.
    const mayLeaveWork = (attempt: Attempt | undefined): boolean =>
      attempt !== undefined &&
      (this.#config.written.has('settle') ||
        trace.steps.some((one) => one.attempt === attempt && one.isDurable && !one.command.amqp));
    // The broker recovers from these faults, and a run waits for a resend anyway.
    const isAtBroker = ({ fault, step }: Injected): boolean =>
      fault.fault === 'redeliver' ||
      fault.fault === 'restart-broker' ||
      (fault.fault !== 'crash' && step.command.amqp !== undefined && !mayLeaveWork(step.attempt));
    if (injected.length > 0 && injected.every(isAtBroker)) return false;
    // A worker that consumes messages needs no time beyond its deliveries.
    const hasJobs = deployment.processes.some((one) => one.worker && !deployment.subscriptions.isConsumer(one));
    if (behavior.polls.size > 0 || hasJobs) return isDisrupted;
    const hasTimers = behavior.reaction > 0 || this.#config.written.has('settle');
    if (this.#hasFailedCall()) return hasTimers;
    return hasTimers && injected.some(({ fault, step }) => fault.error || (failsCommand(fault) && step.isDurable));
  }

  /** Waits for at least `least` milliseconds, and until background work is quiet or `most` have passed. */
  async #settle(least: number, most = this.#config.settle): Promise<void> {
    const stage = this.#stage;
    const { trace, behavior } = stage;
    let began = trace.now();
    const needed = (): number => Math.min(Math.max(0, trace.backgroundAt - began) / 1e6 + behavior.reaction, most);
    const left = (): number => Math.max(least, needed()) - (trace.now() - began) / 1e6;
    await this.requests.idle.passWhile(left, async () => {
      const waitedUntil = trace.now();
      await this.#wait(0);
      // The time that consumers take does not count.
      if (this.#dispatcher) began += trace.now() - waitedUntil;
    });
  }
}
