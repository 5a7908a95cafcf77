/** Helpers for making payments and tracking the resulting notifications in both databases. */

import type { Unrecorded } from '../../common/protocol/history.ts';
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';
import { maxAttempts } from '../../course/workloads/services/service-search.ts';
import { waitForEvent } from '../../course/workloads/services/wait-for-events.ts';
import { isCompletion, type Operation, type Stage } from '../../engine/stage/stage.ts';
import type { Payment } from './naive.ts';
import { orderIn, paymentIn, shipmentIn } from './tables.ts';

export const [sender, receiver] = ['account-service', 'order-service'] as const;
/** The link that carries notifications. */
export const link = `${sender}>${receiver}`;
/** The operation name that identifies notification attempts in a history. */
export const notifyCall = 'call notify';

/** A sender that makes no attempt for this many milliseconds is done. The exercise's longest backoff is 400 ms. */
const quietPeriod = 1500;

export class NotificationHarness extends ServiceHarness {
  /** Operation IDs of the notifications that the receiver is currently handling. */
  readonly #handling = new Set<number>();
  #usesTable = false;
  #isSenderRunning = false;

  constructor(stage: Stage) {
    super(stage);
    stage.listen((event) => {
      if (event.type === 'invoke' && event.process === receiver && event.operation === 'notify')
        this.#handling.add(event.op);
      if (isCompletion(event)) this.#handling.delete(event.op);
      this.#usesTable ||= event.type === 'state' && event.key.startsWith('notification/');
      if ('op' in event && event.process === sender && event.operation === 'run')
        this.#isSenderRunning = event.type === 'invoke';
    });
  }

  override startService(process: string): Operation {
    this.#isSenderRunning ||= process === sender;
    return super.startService(process);
  }

  /** Kills and restarts the sender, which loses all of its in-memory state. */
  async restartSender(): Promise<void> {
    await this.restart(sender);
    // Make sure that everything the sender committed has been recorded.
    await this.stage.refreshState();
  }

  /** Makes a payment. Resolves once the request has succeeded or failed and the server state has been refreshed. */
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

  /**
   * Waits until the `notification` table has no pending rows. If the sender keeps its backlog elsewhere, waits until it
   * stops making attempts.
   */
  async settled(): Promise<void> {
    const deadline = performance.now() + this.stage.bounds.limit;
    const hasPayments = this.rows('payment').length > 0;
    while (hasPayments && !this.#usesTable && this.#isSenderRunning && performance.now() < deadline) {
      const isQuiet = await Promise.race([this.waitForAttempts(), this.sleep(quietPeriod).then(() => true)]);
      if (isQuiet) break;
    }
    return this.waitUntil(() => this.pending === 0, 'no notification is pending');
  }

  /** The number of pending rows in the `notification` table. */
  get pending(): number {
    return this.rows<{ state: string }>('notification').filter(({ state }) => state === 'pending').length;
  }

  /** The IDs of the orders whose status or shipment does not reflect their payment yet. */
  get outdated(): string[] {
    const states = [...this.latestStates.values()];
    const orders = new Map(states.flatMap((state) => orderIn(state) ?? []).map(({ id, status }) => [id, status]));
    const shipped = new Set(states.map((state) => shipmentIn(state)?.id));
    return states
      .flatMap((state) => paymentIn(state) ?? [])
      .flatMap(({ id, status }) => (orders.get(id) !== status || (status === 'paid' && !shipped.has(id)) ? id : []));
  }

  /** Runs `reconcile`, and repeats it if a failed command may have caused it to skip orders. */
  async reconcile(): Promise<void> {
    for (let i = 0, isInterrupted = true; i < maxAttempts && isInterrupted; i++) {
      if (i > 0) await this.sleep(50 * i);
      isInterrupted = false;
      const unlisten = this.stage.listen(({ type }) => {
        isInterrupted ||= type === 'fail' || type === 'info';
      });
      await this.stage.client(receiver).ask('reconcile', {}).done.finally(unlisten);
    }
  }

  /** Waits until the receiver has marked the order as paid. */
  waitUntilNotified({ order }: Payment): Promise<void> {
    const isMarkedPaid = (): boolean => {
      const state = this.latestStates.get(`orders orders/${order}`);
      return state !== undefined && orderIn(state)?.status === 'paid';
    };
    return this.waitUntil(isMarkedPaid, `${receiver} has marked ${order} as paid`);
  }

  /** Waits until `times` more notification attempts have completed. */
  waitForAttempts(times = 1): Promise<void> {
    const attempts = new Set<number>();
    const endsAttempt = (event: Unrecorded): boolean => {
      if (event.type === 'invoke' && event.process === sender && event.operation === notifyCall) attempts.add(event.op);
      return isCompletion(event) && attempts.delete(event.op);
    };
    return waitForEvent(this.stage, endsAttempt, times);
  }

  /** Waits until the receiver is no longer handling any notification, then refreshes the server state. */
  async waitUntilIdle(): Promise<void> {
    if (this.#handling.size > 0) await waitForEvent(this.stage, () => this.#handling.size === 0);
    await this.stage.refreshState();
  }
}
