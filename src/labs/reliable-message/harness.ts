/** Places orders, triggers the broker's transaction checks, and waits until all messages are consumed. */

import type { StreamState } from '../../course/workloads/messaging/redis-broker.ts';
import { type Order, order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import { isCompletion } from '../../engine/stage/stage.ts';

/** The maximum number of times to recheck parked messages before treating them as lost. */
const resumes = 4;

export class MessageHarness extends ServiceHarness {
  placeOrder(one: Order): Operation {
    return this.stage.client('order-service').ask('order', one);
  }

  /**
   * Makes the broker run status checks on all half messages. The broker parks any message that is still unresolved
   * after the given number of checks.
   */
  checkBack(checks?: number): Operation {
    return this.stage.client('message-broker').ask('checkBack', checks === undefined ? {} : { checks });
  }

  /**
   * Rechecks parked messages, as an operator would. The method tries several times, because a status check can time out
   * even if the producer is correct.
   */
  async resume(): Promise<void> {
    for (let i = 0; i < resumes; i++) {
      const { value } = await this.stage.client('message-broker').ask('resume', {}).ok();
      if ((value as { readonly parked: readonly string[] }).parked.length === 0) return;
    }
  }

  /** Places an order. Kills and restarts the order service as soon as it reaches any of the given crash points. */
  async crashAt(one: Order, filters: readonly CrashPointFilter[]): Promise<void> {
    const points = await Promise.all(filters.map((where) => this.stage.crashPoint('order-service', where)));
    const ordering = this.placeOrder(one);
    if (await this.reachesAny(points, ordering)) await this.restart('order-service');
    await ordering.done;
  }

  /**
   * Places an order. If the order service reaches the given crash point, runs a status check while the service is
   * paused. A faulty service may report 'rolled-back' and then commit anyway. Such a service is killed before it sends
   * the commit to the broker, because RocketMQ would still deliver the message on receiving that commit.
   */
  async checkAt(one: Order, where: CrashPointFilter): Promise<void> {
    const point = await this.stage.crashPoint('order-service', where);
    const ordering = this.placeOrder(one);
    if (await point.reached(ordering)) {
      const answered = this.#checked();
      const checking = this.checkBack();
      // Without a half message, there is no status check.
      const isDenied = (await Promise.race([answered, checking.done])) === 'rolled-back';
      const late =
        isDenied &&
        (await this.stage.crashPoint('order-service', { side: 'before', operation: 'call commit', optional: true }));
      point.release();
      if (late && (await late.reached(ordering))) await this.restart('order-service');
      await ordering.done;
      await checking.ok();
    }
    await ordering.done;
  }

  /**
   * Places a final order, resolves the remaining half messages, and waits until all delivered messages are consumed.
   */
  async settle(number: number): Promise<void> {
    // Each retry is a new order, because the producer does not have to be idempotent.
    await this.retryUntilOk(this.placeOrder(order(number)), (nth) => this.placeOrder(order(number + nth)));
    await this.checkBack().ok();
    await this.waitUntilConsumed();
  }

  /** Makes the consumer report its failures. It is killed after its first notice, so it sends that notice again. */
  async reportTwice(): Promise<void> {
    const report = (): Operation => this.stage.client('stock-service').ask('report', {});
    const point = await this.stage.crashPoint('stock-service', { side: 'after', operation: 'call compensate' });
    if (await point.reached(report())) await this.restart('stock-service');
    await report().ok();
    await this.stage.refreshState();
  }

  /** Waits until all delivered messages have been consumed. */
  async waitUntilConsumed(): Promise<void> {
    await this.stage.refreshState();
    await this.waitUntil(() => this.#isHandled, 'all messages are handled');
    // An acknowledged message has been applied to the inventory, but the observer may not have reported the change yet.
    await this.stage.refreshState();
  }

  /** Resolves with the result of the next status check, or with undefined if that check fails or times out. */
  #checked(): Promise<unknown> {
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const unlisten = this.stage.listen((event) => {
      if (!isCompletion(event) || event.process !== 'message-broker' || event.operation !== 'call check') return;
      unlisten();
      resolve((event.value as { state?: unknown } | undefined)?.state);
    });
    return promise;
  }

  /** Whether every entry in the stream has been delivered and acknowledged. */
  get #isHandled(): boolean {
    const value = this.latestStates.get('broker messages')?.value;
    if (value == null) return true;
    const { last, groups }: StreamState = JSON.parse(value);
    return last === '0-0' || groups.some(({ delivered, pending }) => delivered === last && pending.length === 0);
  }
}
