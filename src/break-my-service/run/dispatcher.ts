/**
 * Decides when each of a run's messages reaches its consumer. Deliveries start one at a time, like requests, so that a
 * run can be repeated. Only a fault lets them overlap.
 */
import { text } from '../../common/text/text.ts';
import type { RabbitMqData } from '../../servers/rabbitmq/app-data.ts';
import { isScheduled } from '../../servers/rabbitmq/celery.ts';
import { directReplies, stableName } from '../../servers/rabbitmq/queues.ts';
import type { ServiceProcess } from '../deploy/processes/service-process.ts';
import { type Execution, type Handling, linkOf } from './execution.ts';
import { taskNotDue } from './message-limits.ts';
import { awaitsBroker, isSameMessage } from './message-log.ts';
import { isPublish, settlementOf } from './record/steps.ts';
import type { AppStage } from './stage.ts';

/** All times are in milliseconds. */
const timing = {
  /** A driver can write a message just after the response. */
  lateWrite: 10,
  /** In a run that learns the service's behavior, a handler has ended when it has been silent for this long. */
  observedSilence: 100,
} as const;
/** A message that is delivered, or passed on, more often than this is in a loop. */
const maxRounds = 25;
/** The most further rounds that a queue's own delivery limit allows. */
const maxDeliveryLimit = 200;

const isPending = ({ command }: Execution): boolean => command.connection.pending === command;

const roundOf = ({ previous, publish }: Handling): number => {
  const earlier = previous ?? publish?.handling;
  return earlier ? roundOf(earlier) + 1 : 1;
};

export class Dispatcher {
  readonly #stage: AppStage;
  readonly #broker: RabbitMqData;
  readonly #isLearning: boolean;
  /** The functions that release the deliveries that wait for their turn. */
  readonly #waiting = new Map<Handling, () => void>();
  readonly #abandoned = new Set<Handling>();
  /** The time skips and waits for consumers so far. A service could cause them without end. */
  #interventions = 0;

  /** @param isLearning whether to wait longer for handlers, because the run learns how they behave */
  constructor(stage: AppStage, broker: RabbitMqData, isLearning: boolean) {
    this.#stage = stage;
    this.#broker = broker;
    this.#isLearning = isLearning;
    stage.onArrival = (handling) => this.#turn(handling);
  }

  get hasWaiting(): boolean {
    return this.#first !== undefined;
  }

  /** Resolves when it is a delivery's turn. The sender of a request for a reply is waiting, so neither is held. */
  async #turn(handling: Handling): Promise<void> {
    const { replyTo } = handling.delivery.message;
    const isAwaited =
      replyTo && (replyTo.startsWith(directReplies) || this.#broker.queues.consumersOf(replyTo).length > 0);
    if (!handling.isReply && !isAwaited) {
      const turn = new Promise<void>((resolve) => this.#waiting.set(handling, resolve));
      this.#stage.wake();
      await turn;
    } else handling.isActive = !handling.isReply;
    handling.progressAt = this.#stage.trace.now();
  }

  /** Returns the handlers that are working, after ending those that have finished or given up. */
  running(): Handling[] {
    const { handlings } = this.#stage.trace.messages;
    for (const one of handlings) one.isActive &&= one.resumed !== undefined || this.#isWorking(one);
    return handlings.filter(({ isActive, resumed }) => isActive && !resumed);
  }

  /** Called when nothing else can proceed. Returns false if the queues have drained. */
  async next(): Promise<boolean> {
    const { trace, pauses } = this.#stage;
    if (this.#release()) return true;
    const respondedAt = Math.max(...trace.attempts.map(({ endedAt = Number.NEGATIVE_INFINITY }) => endedAt));
    const early = timing.lateWrite - (trace.now() - respondedAt) / 1e6;
    if (early > 0 || trace.steps.some(awaitsBroker)) return this.#stage.wait(1).then(() => true);
    const backlog = await this.#broker.backlog();
    if (this.#release()) return true;
    if (pauses.length > 0) return false;
    const stranded = [...backlog.keys()].filter((queue) => this.#broker.queues.consumersOf(queue).length === 0);
    return this.resubscribe(stranded.map(stableName));
  }

  /**
   * Waits for the processes that have lost their consumers, and restarts those that do not recover, as an operator
   * would. Returns whether there were any.
   * @param queues limits the wait to the consumers of these queues
   */
  async resubscribe(queues?: readonly string[]): Promise<boolean> {
    const stage = this.#stage;
    const { subscriptions, sandbox, processes } = stage.deployment;
    for (const relay of this.#broker.queues.relays) if (!relay.isConnected) relay.close();
    const isNeeded = (one: ServiceProcess): boolean =>
      subscriptions.missing(one).some((queue) => queues?.includes(queue) ?? true);
    const lacking = processes.filter((one) => !one.isStopped && isNeeded(one));
    if (lacking.length === 0 && !queues)
      for (const one of processes) await subscriptions.untilReconnected(one, sandbox.signal);
    if (lacking.length === 0 || this.#interventions++ >= maxRounds) return false;
    for (const one of lacking) {
      if (await subscriptions.untilResumed(one, sandbox.signal)) continue;
      const [name, queue] = [one.name, subscriptions.missing(one)[0]];
      const message = text(
        `${name} kept running but no longer consumed ${queue}, so it was restarted. Subscribe again after a lost connection or channel, or exit.`,
        `${name} 仍在运行，但不再消费 ${queue}，因此被重启。连接或通道中断后，请重新订阅，或退出进程。`,
      );
      stage.warnings.add({ name: 'consumer-lost', message });
      await stage.replace(one, 'restarted');
    }
    await stage.supervise();
    return true;
  }

  /**
   * Skips time for the messages that wait for a TTL, if it is short, `skipTime` covers it, or only a fault has led to
   * it. Returns whether it did.
   */
  async skipDelays(): Promise<boolean> {
    const { deployment, behavior, injected, unhandled } = this.#stage;
    const { settle, skipTime } = deployment.config;
    const [backlog, delays] = [await this.#broker.backlog(), await this.#broker.delays()];
    const isDue = ([queue, ms]: [string, number]): boolean =>
      ms <= Math.max(settle, ...skipTime) || (injected.length > 0 && !behavior.delayQueues.has(stableName(queue)));
    const due = [...delays].filter(isDue).map(([, ms]) => ms);
    unhandled.clear();
    for (const queue of backlog.keys()) unhandled.set(stableName(queue), delays.get(queue));
    if (due.length === 0 || this.#interventions++ >= maxRounds) return false;
    await this.#stage.skipTime(Math.max(1, Math.min(...due)));
    return true;
  }

  /** Runs do not wait again for a consumer that never acknowledges, but a replay must still show that it does not. */
  reportUnacknowledged(): void {
    const { trace, behavior } = this.#stage;
    for (const one of trace.messages.handlings)
      if (one.delivery.state === 'open' && behavior.unacknowledged.has(one.queue)) this.#reportStuck(one);
  }

  /** Whether a sender that asked for a confirmation has not got one, and may yet send its message again. */
  get awaitsResend(): boolean {
    const { steps } = this.#stage.trace;
    return steps.some((step) => {
      const { command, isUnanswered, attempt, issuedAt } = step;
      const isReported = (attempt?.response?.status ?? 200) >= 500;
      if (!isUnanswered || !isPublish(step) || command.amqp?.mode !== 'confirmed' || isReported) return false;
      if (!this.#stage.deployment.running.some(({ gateway }) => gateway === command.connection.gateway)) return false;
      return !steps.some(
        (later) =>
          later.issuedAt > issuedAt &&
          later.command.statement.shape === command.statement.shape &&
          (isSameMessage(later.command.amqp?.message, command.amqp?.message) || later.parent === step.parent),
      );
    });
  }

  /** A channel's deliveries cannot overtake each other. */
  get #first(): Handling | undefined {
    return [...this.#waiting.keys()].find(
      ({ delivery }) => [...delivery.channel.unsettled].find(({ state }) => state === 'held') === delivery,
    );
  }

  #release(): boolean {
    for (const one of this.#waiting.keys()) if (one.delivery.state === 'lost') this.#waiting.delete(one);
    const handling = this.#first;
    if (!handling) return false;
    const { deliveryLimit = 0 } = this.#broker.queues.byName.get(handling.delivery.queue) ?? {};
    const rounds = maxRounds + Math.min(deliveryLimit, maxDeliveryLimit);
    if (roundOf(handling) <= rounds) {
      handling.isActive = true;
      this.#waiting.get(handling)?.();
    } else {
      const message = text(
        `A message kept returning to ${handling.queue}, and was removed after ${rounds} rounds. Limit its attempts, and then move it to a dead-letter queue.`,
        `一条消息反复回到 ${handling.queue}，${rounds} 轮之后被移除。请限制它的尝试次数，超过后移入死信队列。`,
      );
      this.#stage.warnings.add({ name: 'message-stuck', message, line: handling.previous?.step?.invoke?.line });
      void handling.delivery.channel.discard([handling.delivery]);
    }
    this.#waiting.delete(handling);
    return true;
  }

  #isWorking(handling: Handling): boolean {
    const { trace, behavior, deployment, pauses, heldAt } = this.#stage;
    const { delivery, step, gateway, queue, progressAt } = handling;
    const { settle, requestTimeout } = deployment.config;
    const silence = (trace.now() - Math.max(progressAt, heldAt)) / 1e6;
    if (!deployment.running.some((one) => one.gateway === gateway && one.isRunning)) return false;
    if (delivery.state === 'held') return true;
    const isWaiting = step && (isPending(step) || (step.transaction && step.command.connection.transaction));
    if (isWaiting && silence < requestTimeout) return true;
    const pace = 3 * behavior.longestStep;
    if (delivery.state === 'lost')
      return !settlementOf(trace.steps, handling) && silence < pace + timing.observedSilence;
    if (delivery.state === 'open' && !behavior.unacknowledged.has(queue)) {
      // A correct handler can wait for seconds before it tries again.
      if (silence < pace + Math.max(settle, requestTimeout) || pauses.length > 0) return true;
      if (!isScheduled(delivery.message)) this.#abandon(handling);
      else if (!this.#stage.deployment.config.allow.includes('message-unhandled')) behavior.doubt ??= taskNotDue(queue);
      return false;
    }
    // A message that needs no acknowledgment gives no sign of when its handler ends.
    if (this.#isLearning) return silence < (step ? timing.observedSilence : settle);
    return silence < (behavior.lingering.get(queue) ?? 0);
  }

  #reportStuck({ arrival, queue, step }: Handling): void {
    const [who, limit] = [arrival.command.connection.client.id, this.#stage.deployment.config.requestTimeoutLabel];
    const message = text(
      `${who} neither acknowledged nor rejected a message from ${queue} within ${limit}. Settle every message, also after an error, or raise "requestTimeout".`,
      `${who} 在 ${limit} 内既没有确认也没有拒绝来自 ${queue} 的一条消息。请确认或拒绝每条消息（出错时也不例外），或调大 "requestTimeout"。`,
    );
    this.#stage.warnings.add({ name: 'message-stuck', message, line: step?.invoke?.line });
  }

  /** The broker redelivers such a message only when its connection closes, which happens sooner or later. */
  #abandon(handling: Handling): void {
    const stage = this.#stage;
    const { arrival, queue, previous } = handling;
    const { connection } = arrival.command;
    this.#reportStuck(handling);
    this.#abandoned.add(handling);
    if (stage.injected.length === 0) stage.behavior.unacknowledged.add(queue);
    if (stage.injected.length === 0 || (previous && this.#abandoned.has(previous))) return;
    stage.trace.fault('sever', linkOf(arrival), arrival)();
    stage.isDamaged = true;
    connection.link.sever();
  }
}
