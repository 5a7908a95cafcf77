/** Places orders, and tracks their messages through the outbox, the stream and the inbox. */

import type { ServerState } from '../../common/protocol/history.ts';
import type { ConsumerGroup } from '../../course/workloads/messaging/redis-broker.ts';
import { type Order, withdrawalIn } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { ServiceHarness } from '../../course/workloads/services/service-harness.ts';
import { rowOf } from '../../course/workloads/services/table-rows.ts';
import { waitForEvent } from '../../course/workloads/services/wait-for-events.ts';
import type { CrashPoint } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { stream } from './tables.ts';

/** How long a consumer gets to finish with a message after its effect is visible, in milliseconds. */
const gracePeriod = 1500;
/** How long a producer gets to resend a lost message once later messages are being processed, in milliseconds. */
const resendTimeout = 3000;

/** Finds the order ID in a message. The exercise does not prescribe the payload's format. */
export function orderIdIn(payload: string): string {
  return /order-\d+(-retry-\d+)?/.exec(payload)?.[0] ?? payload;
}

/** Reads the order ID and attempt count from the row of a parked message. */
export function parked(state: ServerState): { id: string; tries: number } | undefined {
  const row = rowOf<{ payload: string; tries: number; parked: boolean }>('inbox_trouble', state);
  return row?.parked ? { id: orderIdIn(row.payload), tries: row.tries } : undefined;
}

/** Returns the committed orders that have not taken effect, except those of a customer with a parked message. */
export function unhandledOrders(states: readonly ServerState[]): Order[] {
  const orders = states.flatMap((state) => rowOf<Order>('orders', state) ?? []);
  const withdrawn = new Set(states.map((state) => withdrawalIn(state)?.id));
  const dead = new Set(states.map((state) => parked(state)?.id));
  const blocked = new Set(orders.flatMap(({ id, customer }) => (dead.has(id) ? customer : [])));
  return orders.filter(({ id, customer }) => !withdrawn.has(id) && !blocked.has(customer));
}

export class OutboxHarness extends ServiceHarness {
  /** The content of each stream entry, by entry ID. A consumer may delete an entry before the observer reports it. */
  readonly #added = new Map<string, string>();
  /** The exercise does not require a consumer group. */
  #usesGroup = false;

  constructor(stage: Stage) {
    super(stage);
    const adding = new Map<number, string>();
    stage.listen((event) => {
      if (event.type === 'state' && event.key.startsWith(`${stream}/`) && event.value !== null)
        this.#added.set(event.key.slice(stream.length + 1), event.value);
      if (event.type === 'invoke' && event.operation === 'redis.xadd' && event.key === stream)
        adding.set(event.op, JSON.stringify(event.value));
      this.#usesGroup ||= event.type === 'invoke' && event.operation === 'redis.xreadgroup';
      const content = event.type === 'ok' && adding.get(event.op);
      if (content && /^\d+-\d+$/.test(`${event.value}`)) this.#added.set(`${event.value}`, content);
    });
  }

  /** Sends an order to the order service. */
  placeOrder(order: Order): Operation {
    return this.stage.client('order-service').ask('order', order);
  }

  /**
   * Returns whether a process reaches a crash point. If the work finishes first, the crash point is removed.
   * @param over checks the server state and returns true once the work has finished
   */
  async reachesCrashPoint(point: CrashPoint, running: Operation, over: () => boolean, what: string): Promise<boolean> {
    const isReached = await Promise.race([point.reached(running), this.waitUntil(over, what).then(() => false)]);
    if (!isReached) point.release();
    return isReached;
  }

  /**
   * Starts the consumer, and returns whether it pauses before or after a COMMIT while it handles the order.
   * @param ordering the request that places the order
   */
  async pauseConsumer(side: 'before' | 'after', one: Order, ordering: Operation): Promise<boolean> {
    const point = await this.stage.crashPoint('stock-service', { side, service: 'inventory', words: 'commit' });
    this.startService('stock-service');
    await ordering.ok();
    const what = `${one.id} is handled`;
    const handled = Promise.race([
      // An acknowledgment alone does not prove that the message was processed. If the consumer acknowledges too early
      // and then crashes, the message is lost.
      this.waitUntil(() => this.isAcknowledged(one) && (side === 'after' || this.isWithdrawn(one)), what),
      this.waitUntil(() => this.isWithdrawn(one), what).then(() => this.sleep(gracePeriod)),
    ]);
    const isReached = await Promise.race([point.hit, handled.then(() => false)]);
    if (!isReached) point.release();
    return isReached;
  }

  /** Starts the services, places an order, and kills the relay before it marks the order's message as sent. */
  async sendTwice(first: Order): Promise<void> {
    const beforeMark = await this.stage.crashPoint('relay', {
      side: 'before',
      service: 'orders',
      words: 'update outbox',
    });
    const relaying = this.startService('relay');
    this.startService('stock-service');
    await this.placeOrder(first).ok();
    // If the code does not use the outbox, the relay has nothing to send.
    const sent = (): boolean => this.#hasTakenEffect(first);
    if (!(await this.reachesCrashPoint(beforeMark, relaying, sent, `${first.id} is sent and handled`))) return;
    await this.restart('relay');
    this.startService('relay');
  }

  /** Places a final order, and waits until it and all earlier orders have been processed. */
  async settle(last: Order): Promise<void> {
    let placed = last;
    await this.retryUntilOk(this.placeOrder(last), (nth) => {
      // Each retry is a new order, because the order service does not have to be idempotent.
      placed = { ...last, id: `${last.id}-retry-${nth}` };
      return this.placeOrder(placed);
    });
    const what = `${placed.id} and all earlier orders are handled`;
    await this.waitUntil(() => this.#hasTakenEffect(placed), what);
    // Acknowledgments are optional, so they only shorten the wait for earlier messages.
    const timeout = this.#isAllHandled ? gracePeriod : this.stage.bounds.limit / 2;
    await Promise.race([this.waitUntil(() => this.isSettled(placed), what), this.sleep(timeout)]);
  }

  /** Waits until the broker has a message and the outbox has nothing left to send. */
  async waitUntilAccepted(): Promise<void> {
    await this.stage.refreshState();
    await this.waitUntil(() => this.#added.size > 0 && this.isAllSent, 'the broker has accepted the message');
    await this.stage.refreshState();
  }

  /** Gives a lost message time to take effect, and the producer time to clear its outbox. */
  async waitForResend(lost: Order): Promise<void> {
    const isOver = (): boolean => this.isWithdrawn(lost) && this.rows('outbox').length === 0;
    await Promise.race([this.waitUntil(isOver, `${lost.id} is resent`), this.sleep(resendTimeout)]);
    await this.stage.refreshState();
  }

  /** Returns whether the order has been committed to the database. */
  isOrdered({ id }: Order): boolean {
    return this.latestStates.get(`orders orders/${id}`)?.value != null;
  }

  /** Returns whether stock has been deducted for the order. */
  isWithdrawn({ id }: Order): boolean {
    return [...this.latestStates.values()].some((state) => withdrawalIn(state)?.id === id);
  }

  isParked({ id }: Order): boolean {
    return [...this.latestStates.values()].some((state) => parked(state)?.id === id);
  }

  /** Gives the consumer time to park a message, unless a later message overtakes it. */
  async waitForParking(poison: Order, next: Order): Promise<void> {
    const isDecided = (): boolean => this.isParked(poison) || this.isWithdrawn(next);
    await Promise.race([this.waitUntil(isDecided, `${poison.id} is parked`), this.sleep(this.stage.bounds.limit / 2)]);
  }

  /** Whether every row of the outbox is marked as sent. */
  get isAllSent(): boolean {
    return this.rows<{ sent_at: string | null }>('outbox').every(({ sent_at }) => sent_at !== null);
  }

  /** The amount of work that the relay and the consumer have left. */
  get outstanding(): number {
    return unhandledOrders([...this.latestStates.values()]).length + (this.isAllSent ? 0 : 1);
  }

  /** Waits until a consumer group has acknowledged every entry in the stream. */
  waitUntilCaughtUp(): Promise<void> {
    const isCaughtUp = ({ delivered, pending }: ConsumerGroup): boolean =>
      pending.length === 0 && [...this.#added.keys()].every((entry) => isUpTo(entry, delivered));
    return this.waitUntil(() => this.#groups.some(isCaughtUp), 'all messages are acknowledged');
  }

  get #groups(): readonly ConsumerGroup[] {
    const value = this.latestStates.get(`broker ${stream}`)?.value;
    return value ? JSON.parse(value).groups : [];
  }

  /** Returns whether an entry for the order has been delivered, and its consumer group has no pending entries. */
  isAcknowledged({ id }: Order): boolean {
    return this.#handedOut(id).some((pending) => pending.length === 0);
  }

  /** Returns whether an entry for the order has been delivered and acknowledged, regardless of other entries. */
  isEntryAcknowledged({ id }: Order): boolean {
    const ids = this.#entries(id);
    return this.#handedOut(id).some((pending) => !pending.some((entry) => ids.includes(entry.id)));
  }

  /**
   * Returns whether this order and all earlier orders have been processed. The order must be the customer's most recent
   * order.
   */
  isSettled(last: Order): boolean {
    return this.#hasTakenEffect(last) && (this.#usesGroup ? this.isAcknowledged(last) : this.#isAllHandled);
  }

  #hasTakenEffect(one: Order): boolean {
    return this.isOrdered(one) && this.isWithdrawn(one) && this.isAllSent;
  }

  /** Whether the message of every committed order has been applied or parked. */
  get #isAllHandled(): boolean {
    return this.rows<Order>('orders').every((one) => this.isWithdrawn(one) || this.isParked(one));
  }

  /** Waits for the next `times + 1` statement failures in the inventory database. */
  waitForFailures(times: number): Promise<void> {
    return waitForEvent(this.stage, (event) => event.type === 'fail' && event.service === 'inventory', times + 1);
  }

  /** Returns the pending entries of each consumer group that has received an entry for the order. */
  #handedOut(id: string): ConsumerGroup['pending'][] {
    const ids = this.#entries(id);
    return this.#groups.flatMap(({ delivered, pending }) =>
      ids.some((one) => isUpTo(one, delivered)) ? [pending] : [],
    );
  }

  /** Returns the IDs of the order's stream entries. */
  #entries(id: string): string[] {
    return [...this.#added].flatMap(([entry, content]) => (content.includes(`${id}\\"`) ? [entry] : []));
  }
}

/** Returns whether stream entry `id` is at or before entry `other`. */
function isUpTo(id: string, other: string): boolean {
  const [time = 0, n = 0] = id.split('-').map(Number);
  const [otherTime = 0, otherN = 0] = other.split('-').map(Number);
  return time < otherTime || (time === otherTime && n <= otherN);
}
