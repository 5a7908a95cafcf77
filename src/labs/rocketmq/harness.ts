/** Drives the producer and tracks its half messages. The broker schedules checks itself; only a running producer receives them. */
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation } from '../../engine/stage/stage.ts';
import type { Order } from '../../workloads/messaging/stock-withdrawals.ts';
import { ServiceHarness } from '../../workloads/services/service-harness.ts';

/** A half message, as the broker tells of it. */
export interface HalfMessage {
  readonly key: string;
  readonly checks: number;
  readonly state?: 'given up';
}

export const producer = 'order-service';
export const consumer = 'stock-service';

/** The order is committed, and the broker does not know. */
export const beforeBrokerCommit: CrashPointFilter = { side: 'before', operation: 'rocketmq.commit', during: 'order' };

export class BrokerHarness extends ServiceHarness {
  placeOrder(one: Order): Operation {
    return this.stage.client(producer).ask('order', one);
  }

  /** The producer takes an order, and stands at this place if its code comes there. */
  async pauseAt(one: Order, where: CrashPointFilter): Promise<{ ordering: Operation; point?: CrashPoint }> {
    const point = await this.stage.crashPoint(producer, { ...where, during: 'order' });
    const ordering = this.placeOrder(one);
    if (await point.reached(ordering)) return { ordering, point };
    await ordering.ok();
    return { ordering };
  }

  /** The same, and it is killed there and started again. */
  async crashAt(one: Order, where: CrashPointFilter): Promise<void> {
    if ((await this.pauseAt(one, where)).point) await this.restart(producer);
  }

  /** An order that stands goes on, and the producer dies before it can tell the broker; then all comes to its end. */
  async resumeAndCrash(ordering: Operation, point?: CrashPoint): Promise<void> {
    const committed = await this.stage.crashPoint(producer, beforeBrokerCommit);
    point?.release();
    if (await committed.reached(ordering)) {
      await this.restart(producer);
      this.startService(producer);
    }
    await this.settle();
  }

  /** Has the producer answer checks. Resolves when the broker checks no more, or the producer has let one go by. */
  async answerChecks(): Promise<void> {
    const sent: string[] = [];
    const unlisten = this.stage.listen((event) => {
      if (event.type === 'invoke' && event.process === producer && event.service === 'rocketmq')
        sent.push(event.operation);
    });
    this.startService(producer);
    await this.stage.refreshState();
    const isSilent = (): boolean => sent.length > 1 && sent.every((command) => command === 'rocketmq.check');
    await this.waitUntil(() => isSilent() || !this.#isChecking, 'a check is answered');
    unlisten();
  }

  /** Resolves when each half message has ended or is given up, and all that was delivered is acknowledged. */
  async waitUntilIdle(): Promise<void> {
    await this.stage.refreshState();
    await this.waitUntil(() => !this.#isChecking, 'the broker checks no more');
    await this.waitUntil(() => this.rows('messages').length === 0, 'all messages are acknowledged');
  }

  /** The same; what is given up, a person has checked once more. */
  async settle(): Promise<void> {
    await this.waitUntilIdle();
    if (this.rows('half').length === 0) return;
    await this.stage.client('operator').ask('resume', {}).ok();
    await this.waitUntilIdle();
  }

  get #isChecking(): boolean {
    return this.rows<HalfMessage>('half').some(({ state }) => state === undefined);
  }
}
