/** Drives payments and their notifications, and tracks their state in both databases. */

import { isCompletion, type Stage } from '../../engine/stage/stage.ts';
import type { Unrecorded } from '../../protocol/history.ts';
import { ServiceHarness } from '../../workloads/services/service-harness.ts';
import { waitForEvent } from '../../workloads/services/wait-for-events.ts';
import type { Payment } from './naive.ts';
import { orderIn } from './tables.ts';

export const [sender, receiver] = ['account-service', 'order-service'] as const;
/** The way of the notices. */
export const link = `${sender}>${receiver}`;
/** How a notice is sent. */
export const notifyCall = 'call notify';

export class NotificationHarness extends ServiceHarness {
  /** Notices that the receiver is at. */
  readonly #taking = new Set<number>();

  constructor(stage: Stage) {
    super(stage);
    stage.listen((event) => {
      if (event.type === 'invoke' && event.process === receiver && event.operation === 'notify')
        this.#taking.add(event.op);
      if (isCompletion(event)) this.#taking.delete(event.op);
    });
  }

  /** Kills the sender and starts it again: it knows only what its database knows. */
  async restartSender(): Promise<void> {
    await this.restart(sender);
    // What it had committed has been told by now.
    await this.stage.refreshState();
  }

  /** Resolves when a payment is over, one way or the other, and the servers have said what came of it. */
  async pay(payment: Payment): Promise<void> {
    await this.#ask('pay', payment);
  }

  async refund({ order }: Payment): Promise<void> {
    await this.#ask('refund', { order });
  }

  async #ask(operation: string, request: unknown): Promise<void> {
    await this.stage.client(sender).ask(operation, request).done;
    await this.stage.refreshState();
  }

  isPaid({ order }: Payment): boolean {
    return this.latestStates.get(`accounts payment/${order}`)?.value != null;
  }

  /** Resolves when no notice is pending any more: each is acknowledged, or given up. Code that notes none has none. */
  settled(): Promise<void> {
    const isSettled = (): boolean =>
      this.rows<{ state: string }>('notification').every((row) => row.state !== 'pending');
    return this.waitUntil(isSettled, 'no notice is pending');
  }

  /** Resolves when the receiver has taken in that an order is paid. */
  waitUntilNotified({ order }: Payment): Promise<void> {
    const heard = (): boolean => {
      const word = this.latestStates.get(`orders orders/${order}`);
      return word !== undefined && orderIn(word)?.status === 'paid';
    };
    return this.waitUntil(heard, `${receiver} knows that ${order} is paid`);
  }

  /** Resolves when so many tries to tell the receiver of something have come to their end, counted from now on. */
  waitForAttempts(times = 1): Promise<void> {
    const attempts = new Set<number>();
    const endsAttempt = (event: Unrecorded): boolean => {
      if (event.type === 'invoke' && event.process === sender && event.operation === notifyCall) attempts.add(event.op);
      return isCompletion(event) && attempts.delete(event.op);
    };
    return waitForEvent(this.stage, endsAttempt, times);
  }

  /** Resolves when the receiver is at no notice any more, and its database has said what came of all. */
  async waitUntilIdle(): Promise<void> {
    if (this.#taking.size > 0) await waitForEvent(this.stage, () => this.#taking.size === 0);
    await this.stage.refreshState();
  }
}
