/** Drives payments and their notifications, and tracks their state in both databases. */

import { isCompletion, type Stage } from '../../engine/stage.ts';
import type { Unrecorded } from '../../protocol/history.ts';
import { Floor } from '../floor.ts';
import { waitForEvent } from '../moments.ts';
import type { Payment } from './naive.ts';
import { orderIn } from './payments.ts';

export const [sender, receiver] = ['account-service', 'order-service'] as const;
/** The way of the notices. */
export const link = `${sender}>${receiver}`;
/** How a notice is sent. */
export const telling = 'call notify';

export class Desk extends Floor {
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
    await this.stage.look();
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
    await this.stage.look();
  }

  isPaid({ order }: Payment): boolean {
    return this.words.get(`accounts payment/${order}`)?.value != null;
  }

  /** Resolves when no notice is pending any more: each is acknowledged, or given up. Code that notes none has none. */
  settled(): Promise<void> {
    const isSettled = (): boolean =>
      this.rows<{ state: string }>('notification').every((row) => row.state !== 'pending');
    return this.until(isSettled, 'no notice is pending');
  }

  /** Resolves when the receiver has taken in that an order is paid. */
  hears({ order }: Payment): Promise<void> {
    const heard = (): boolean => {
      const word = this.words.get(`orders orders/${order}`);
      return word !== undefined && orderIn(word)?.status === 'paid';
    };
    return this.until(heard, `${receiver} knows that ${order} is paid`);
  }

  /** Resolves when so many tries to tell the receiver of something have come to their end, counted from now on. */
  tried(times = 1): Promise<void> {
    const attempts = new Set<number>();
    const endsAttempt = (event: Unrecorded): boolean => {
      if (event.type === 'invoke' && event.process === sender && event.operation === telling) attempts.add(event.op);
      return isCompletion(event) && attempts.delete(event.op);
    };
    return waitForEvent(this.stage, endsAttempt, times);
  }

  /** Resolves when the receiver is at no notice any more, and its database has said what came of all. */
  async quiet(): Promise<void> {
    if (this.#taking.size > 0) await waitForEvent(this.stage, () => this.#taking.size === 0);
    await this.stage.look();
  }
}
