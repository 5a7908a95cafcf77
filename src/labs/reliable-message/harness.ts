/** Places orders, triggers the broker's transaction checks, and waits until all messages are consumed. */

import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import { isCompletion } from '../../engine/stage/stage.ts';
import { type Order, order } from '../../workloads/messaging/stock-withdrawals.ts';
import { ServiceHarness } from '../../workloads/services/service-harness.ts';

interface Summary {
  readonly last: string;
  readonly groups: readonly { readonly delivered: string; readonly pending: readonly unknown[] }[];
}

/** So often a person asks for what is parked before it is taken for lost. */
const resumes = 4;

export class MessageHarness extends ServiceHarness {
  placeOrder(one: Order): Operation {
    return this.stage.client('order-service').ask('order', one);
  }

  /** Has the broker ask for all half messages, until none is undecided; those without an answer are parked after so many checks. */
  checkBack(checks?: number): Operation {
    return this.stage.client('message-broker').ask('checkBack', checks === undefined ? {} : { checks });
  }

  /** A person has the broker ask again for what is parked, and again: an answer may come too late without being wrong. */
  async resume(): Promise<void> {
    for (let i = 0; i < resumes; i++) {
      const { value } = await this.stage.client('message-broker').ask('resume', {}).ok();
      if ((value as { readonly parked: readonly string[] }).parked.length === 0) return;
    }
  }

  /** The order service takes an order, is killed at whichever of these places it comes to first, and started again. */
  async crashAt(one: Order, filters: readonly CrashPointFilter[]): Promise<void> {
    const points = await Promise.all(filters.map((where) => this.stage.crashPoint('order-service', where)));
    const ordering = this.placeOrder(one);
    const there = points.map((point) => point.reached(ordering));
    // Whichever is first; an operation that is over comes to none.
    const died = (await Promise.race(there)) || (await Promise.all(there)).includes(true);
    if (died) await this.restart('order-service');
    await ordering.done;
  }

  /**
   * The order service takes an order, and is asked about it while it stands at this place, if its code comes there. Where it
   * says no and commits all the same, it dies before it tells the broker: on RocketMQ that word would deliver the message yet.
   * @param meanwhile between the answer and its going on
   */
  async checkAt(one: Order, where: CrashPointFilter, meanwhile?: () => Promise<void>): Promise<void> {
    const point = await this.stage.crashPoint('order-service', where);
    const ordering = this.placeOrder(one);
    if (await point.reached(ordering)) {
      const answered = this.#checked();
      const checking = this.checkBack();
      // Where there is no half message, nobody asks.
      const isDenied = (await Promise.race([answered, checking.done])) === 'rolled-back';
      await meanwhile?.();
      const late =
        isDenied && (await this.stage.crashPoint('order-service', { side: 'before', operation: 'call commit' }));
      point.release();
      if (late && (await late.reached(ordering))) await this.restart('order-service');
      await ordering.done;
      await checking.ok();
    }
    await ordering.done;
  }

  /** Ann orders once more; then what is undecided is decided, and all that was delivered is handled. */
  async settle(number: number): Promise<void> {
    await this.placeOrder(order(number)).ok();
    await this.checkBack().ok();
    await this.waitUntilConsumed();
  }

  /** Resolves when all that was delivered is handled. */
  async waitUntilConsumed(): Promise<void> {
    await this.stage.refreshState();
    await this.waitUntil(() => this.#isHandled, 'all messages are handled');
    // What is acknowledged is in the stock, though the stock may not have said so yet.
    await this.stage.refreshState();
  }

  /** Resolves with the answer to the next check; with nothing when that is given up. */
  #checked(): Promise<unknown> {
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const unlisten = this.stage.listen((event) => {
      if (!isCompletion(event) || event.process !== 'message-broker' || event.operation !== 'call check') return;
      unlisten();
      resolve((event.value as { state?: unknown } | undefined)?.state);
    });
    return promise;
  }

  /** Whether all that is in the stream is handed out and acknowledged. */
  get #isHandled(): boolean {
    const value = this.latestStates.get('broker messages')?.value;
    if (value == null) return true;
    const { last, groups }: Summary = JSON.parse(value);
    return last === '0-0' || groups.some(({ delivered, pending }) => delivered === last && pending.length === 0);
  }
}
