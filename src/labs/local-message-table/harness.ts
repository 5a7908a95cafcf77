/** Places orders, and tracks their messages through the outbox, the stream and the inbox. */

import type { CrashPoint } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { ServerState } from '../../protocol/history.ts';
import { type Order, withdrawalIn } from '../../workloads/messaging/stock-withdrawals.ts';
import { ServiceHarness } from '../../workloads/services/service-harness.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { waitForEvent } from '../../workloads/services/wait-for-events.ts';
import { stream } from './tables.ts';

interface Group {
  /** Id of the last entry that it has handed out. */
  readonly delivered: string;
  readonly pending: readonly { readonly id: string }[];
}

/** The order whose message a row has set aside. */
export function parked(state: ServerState): { id: string; tries: number } | undefined {
  const row = rowOf<{ payload: string; tries: number; parked: boolean }>('inbox_trouble', state);
  return row?.parked ? { id: JSON.parse(row.payload).id, tries: row.tries } : undefined;
}

export class OutboxHarness extends ServiceHarness {
  /** What each entry of the stream says, by its id. A consumer may delete one before Redis has told of it. */
  readonly #added = new Map<string, string>();

  constructor(stage: Stage) {
    super(stage);
    const adding = new Map<number, string>();
    stage.listen((event) => {
      if (event.type === 'state' && event.key.startsWith(`${stream}/`) && event.value !== null)
        this.#added.set(event.key.slice(stream.length + 1), event.value);
      if (event.type === 'invoke' && event.operation === 'redis.xadd' && event.key === stream)
        adding.set(event.op, JSON.stringify(event.value));
      const says = event.type === 'ok' && adding.get(event.op);
      if (says && /^\d+-\d+$/.test(`${event.value}`)) this.#added.set(`${event.value}`, says);
    });
  }

  /** Asks the order service for an order. */
  placeOrder(order: Order): Operation {
    return this.stage.client('order-service').ask('order', order);
  }

  /**
   * Whether a process comes to stand at a crash point, or what it would stand in is over without that: then it is let go.
   * @param over by the servers' word
   */
  async reachesCrashPoint(point: CrashPoint, running: Operation, over: () => boolean, what: string): Promise<boolean> {
    const stood = await Promise.race([point.reached(running), this.waitUntil(over, what).then(() => false)]);
    if (!stood) point.release();
    return stood;
  }

  /** All run, and the relay dies before it marks the message of this order as sent. @param meanwhile before it is back */
  async sendTwice(first: Order, meanwhile?: () => Promise<void>): Promise<void> {
    const beforeMark = await this.stage.crashPoint('relay', {
      side: 'before',
      service: 'orders',
      words: 'update outbox',
    });
    const relaying = this.startService('relay');
    this.startService('stock-service');
    await this.placeOrder(first).ok();
    // Code that has no outbox leaves the relay nothing to do.
    const sent = (): boolean => this.isOrdered(first) && this.isWithdrawn(first) && this.isAllSent;
    if (!(await this.reachesCrashPoint(beforeMark, relaying, sent, `${first.id} is sent and handled`))) return;
    await meanwhile?.();
    await this.restart('relay');
    this.startService('relay');
  }

  /** Ann orders once more, and all that was ordered comes to its end. */
  async settle(last: Order): Promise<void> {
    await this.placeOrder(last).ok();
    await this.waitUntil(() => this.isSettled(last), `${last.id} and all before it are handled`);
  }

  /** Whether Postgres has taken the order. */
  isOrdered({ id }: Order): boolean {
    return this.latestStates.get(`orders orders/${id}`)?.value != null;
  }

  /** Whether something has left the stock for the order. */
  isWithdrawn({ id }: Order): boolean {
    return [...this.latestStates.values()].some((state) => withdrawalIn(state)?.id === id);
  }

  isParked({ id }: Order): boolean {
    return [...this.latestStates.values()].some((state) => parked(state)?.id === id);
  }

  /** Whether every row of the outbox is marked as sent. */
  get isAllSent(): boolean {
    return this.rows<{ sent_at: string | null }>('outbox').every(({ sent_at }) => sent_at !== null);
  }

  /** Whether an entry of the stream that is about the order was handed out. */
  isDelivered({ id }: Order): boolean {
    return this.#handedOut(id).length > 0;
  }

  /** Whether an entry of the stream that is about the order was handed out, and all that was handed out is acknowledged. */
  isAcknowledged({ id }: Order): boolean {
    return this.#handedOut(id).some((pending) => pending.length === 0);
  }

  /** Whether an entry about the order was handed out, and is acknowledged, whatever has become of others. */
  isEntryAcknowledged({ id }: Order): boolean {
    const ids = this.#entries(id);
    return this.#handedOut(id).some((pending) => !pending.some((entry) => ids.includes(entry.id)));
  }

  /** Whether all that was ordered before this has come to its end: it is the last of its key in the stream. */
  isSettled(last: Order): boolean {
    return this.isOrdered(last) && this.isWithdrawn(last) && this.isAllSent && this.isAcknowledged(last);
  }

  /** Resolves when the database of the stock refuses another statement after so many, counted from now on. */
  waitForFailures(times: number): Promise<void> {
    return waitForEvent(this.stage, (event) => event.type === 'fail' && event.service === 'inventory', times + 1);
  }

  /** What is pending in each group that was handed an entry about the order. */
  #handedOut(id: string): Group['pending'][] {
    const value = this.latestStates.get(`broker ${stream}`)?.value;
    const groups: readonly Group[] = value ? JSON.parse(value).groups : [];
    const ids = this.#entries(id);
    return groups.flatMap(({ delivered, pending }) => (ids.some((one) => isUpTo(one, delivered)) ? [pending] : []));
  }

  /** Ids of the entries that are about an order. */
  #entries(id: string): string[] {
    return [...this.#added].flatMap(([entry, says]) => (says.includes(`${id}\\"`) ? [entry] : []));
  }
}

/** Whether an entry of a stream comes at or before another. */
function isUpTo(id: string, other: string): boolean {
  const [time = 0, n = 0] = id.split('-').map(Number);
  const [otherTime = 0, otherN = 0] = other.split('-').map(Number);
  return time < otherTime || (time === otherTime && n <= otherN);
}
