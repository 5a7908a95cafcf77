/**
 * Controls the producer and tracks its half messages. The broker schedules status checks on its own, but the producer
 * receives them only while its `run` operation is active.
 */

import type { Order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation } from '../../engine/stage/stage.ts';

/** A half message, as reported in the broker's state. */
export interface HalfMessage {
  readonly key: string;
  readonly checks: number;
  readonly state?: 'given up';
}

export const producer = 'order-service';
export const consumer = 'stock-service';

/** The point at which the order has committed but the broker has not been notified. */
export const beforeBrokerCommit: CrashPointFilter = { side: 'before', operation: 'rocketmq.commit', during: 'order' };

export class BrokerHarness extends ServiceHarness {
  placeOrder(one: Order): Operation {
    return this.stage.client(producer).ask('order', one);
  }

  /** Places an order, and pauses the producer if it reaches the given crash point. */
  async pauseAt(one: Order, where: CrashPointFilter): Promise<{ ordering: Operation; point?: CrashPoint }> {
    const point = await this.stage.crashPoint(producer, { ...where, during: 'order' });
    const ordering = this.placeOrder(one);
    if (await this.reachesAny([point], ordering)) return { ordering, point };
    await ordering.ok();
    return { ordering };
  }

  /** Places an order. Kills and restarts the producer if it reaches the given crash point. */
  async crashAt(one: Order, where: CrashPointFilter): Promise<void> {
    if ((await this.pauseAt(one, where)).point) await this.restart(producer);
  }

  /**
   * Resumes a paused order, and kills the producer before it sends the commit to the broker. Then restarts the producer
   * and waits for the outstanding messages to be processed.
   */
  async resumeAndCrash(ordering: Operation, point?: CrashPoint): Promise<void> {
    const committed = await this.stage.crashPoint(producer, beforeBrokerCommit);
    point?.release();
    if (await this.reachesAny([committed], ordering)) {
      await this.restart(producer);
      this.startService(producer);
    }
    await this.settle();
  }

  /**
   * Starts the producer's status check handler. The promise resolves when the broker stops sending checks, or when the
   * producer leaves a check unanswered.
   */
  async answerChecks(): Promise<void> {
    const sent: string[] = [];
    const unlisten = this.stage.listen((event) => {
      if (event.type === 'invoke' && event.process === producer && event.service === 'rocketmq')
        sent.push(event.operation);
    });
    this.startService(producer);
    await this.stage.refreshState();
    const isSilent = (): boolean => sent.length > 1 && sent.every((command) => command === 'rocketmq.check');
    await this.waitUntil(() => isSilent() || !this.#isChecking, 'the producer handles a status check');
    unlisten();
  }

  /**
   * Waits until the broker has stopped sending status checks and the consumer has acknowledged every delivered message.
   */
  async waitUntilIdle(): Promise<void> {
    await this.stage.refreshState();
    await this.waitUntil(() => !this.#isChecking, 'the broker stops sending status checks');
    await this.waitUntil(() => this.rows('messages').length === 0, 'all messages are acknowledged');
  }

  /**
   * Waits until the broker is idle. If the broker has given up on any half messages, this method restarts their status
   * checks and waits again.
   */
  async settle(): Promise<void> {
    await this.waitUntilIdle();
    if (await this.resume()) await this.waitUntilIdle();
  }

  /** Restarts the status checks that the broker has given up on. Returns false if no half message is left. */
  async resume(): Promise<boolean> {
    if (this.rows('half').length === 0) return false;
    await this.stage.client('operator').ask('resume', {}).ok();
    return true;
  }

  /** Waits until each half message is resolved, or has stayed unresolved after a status check. */
  async waitForChecks(): Promise<void> {
    await this.stage.refreshState();
    const isChecked = (): boolean => this.rows<HalfMessage>('half').every(({ checks }) => checks > 1);
    await this.waitUntil(isChecked, 'the broker checks every half message');
  }

  /** The number of unacknowledged messages, plus one if the broker is still sending status checks. */
  get outstanding(): number {
    return this.rows('messages').length + (this.#isChecking ? 1 : 0);
  }

  get #isChecking(): boolean {
    return this.rows<HalfMessage>('half').some(({ state }) => state === undefined);
  }
}
