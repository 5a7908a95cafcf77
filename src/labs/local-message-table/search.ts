/**
 * The fault search workload for the producer and consumer: several orders, then one more after the faults have ended.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { type ExpectedEffect, effectsOf } from '../../checkers/messaging/message-effects.ts';
import { checkKeyOrder } from '../../checkers/messaging/per-key-order.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { committedOrders, type Order, order, withdrawalIn } from '../../workloads/messaging/stock-withdrawals.ts';
import { concurrentRequests, longDelay } from '../../workloads/services/service-scenarios.ts';
import { faultCasesFor, maxAttempts, ProcessTracker, processFaults } from '../../workloads/services/service-search.ts';
import { checkDelivery } from './checker.ts';
import { OutboxHarness } from './harness.ts';

/** Approximate number of injection points in a process that handles a few messages. */
const boundaries = 30;

const faults: readonly FaultRange[] = [
  ...processFaults('order-service', { boundaries, links: ['orders', 'broker'] }),
  ...processFaults('relay', { boundaries, links: ['orders', 'broker'] }),
  ...processFaults('stock-service', { boundaries, links: ['inventory', 'broker'] }),
];

/**
 * Returns the committed orders. All orders belong to one customer, so their messages are processed in sequence. Every
 * order up to the last stock deduction must therefore have been processed. Later orders are marked as uncertain,
 * because their messages may still be in flight.
 */
function wanted(events: readonly HistoryEvent[]): ExpectedEffect[] {
  const all = committedOrders(events);
  const found = new Set(effectsOf(events, withdrawalIn).map(({ id }) => id));
  const last = all.findLastIndex(({ id }) => found.has(id));
  return all.map((one, i) => (i > last ? { ...one, certain: false } : one));
}

/**
 * How long to wait before assuming that a message is blocked behind an earlier message, in milliseconds. A timeout is
 * needed because blocking produces no event.
 */
const timeout = 500;
const queue = [order(1), order(2), order(3)] as const;

const backlog: Scenario = {
  id: 'backlog-with-slow-message',
  description: text(
    "One customer's messages form a backlog, and one of them is slow to process.",
    '同一位顾客的消息积压了好几条，其中一条处理得很慢。',
  ),
  async run(stage) {
    const harness = new OutboxHarness(stage);
    const [first, slow, last] = queue;
    const pointOf = ({ id }: Order) =>
      stage.crashPoint('stock-service', { side: 'before', service: 'inventory', words: id });
    const [busy, paused] = [await pointOf(first), await pointOf(slow)];
    for (const process of ['relay', 'stock-service']) harness.startService(process);
    for (const one of queue) await harness.placeOrder(one).ok();
    await stage.refreshState();
    await harness.waitUntil(() => harness.isAllSent, 'all messages are sent');
    busy.release();
    const overtaken = harness.waitUntil(() => harness.isWithdrawn(last), `${last.id} is handled`);
    await Promise.race([paused.hit.then(() => delay(timeout)), overtaken]);
    paused.release();
    await harness.waitUntil(() => harness.isSettled(last), `${last.id} and all earlier orders are handled`);
  },
  check: (events) =>
    checkKeyOrder(
      events,
      withdrawalIn,
      queue.map(({ id }) => id),
    ),
};

const diesInBatch: Scenario = {
  id: 'consumer-crash-in-batch',
  description: text(
    "Two customers' messages form a backlog, and stock-service crashes while processing it.",
    '两位顾客的消息积压了好几条，stock-service 处理到一半宕机了。',
  ),
  async run(stage) {
    const harness = new OutboxHarness(stage);
    const [second, last] = [order(2, 'bob'), order(5)];
    const piled = [order(1), second, order(3), order(4, 'bob')];
    harness.startService('relay');
    for (const one of piled) await harness.placeOrder(one).ok();
    await stage.refreshState();
    await harness.waitUntil(() => harness.isAllSent, 'all messages are sent');
    const amid = await stage.crashPoint('stock-service', { side: 'before', service: 'inventory', words: second.id });
    const isDone = (): boolean => piled.every((one) => harness.isWithdrawn(one));
    await harness.reachesCrashPoint(amid, harness.startService('stock-service'), isDone, 'all messages are handled');
    await harness.restart('stock-service');
    harness.startService('stock-service');
    await harness.placeOrder(last).ok();
    await harness.waitUntil(() => isDone() && harness.isSettled(last), 'all messages are handled');
  },
  // Check all committed orders, because this scenario waits until every message has been processed.
  check: (events) => checkDelivery(events, committedOrders),
};

const deliveryLost: Scenario = {
  id: 'delivery-lost',
  description: text(
    'The broker response that delivers a message to stock-service is lost.',
    'broker 向 stock-service 投递消息的那条响应丢了。',
  ),
  async run(stage) {
    const harness = new OutboxHarness(stage);
    const tracker = new ProcessTracker(stage);
    const [lost, last] = [order(1), order(2)];
    harness.startService('relay');
    await harness.placeOrder(lost).ok();
    await harness.waitUntil(() => harness.isOrdered(lost) && harness.isAllSent, 'the message is sent');
    stage.tolerateCrash('stock-service', () => void harness.restart('stock-service').catch(() => {}));
    const running = tracker.keepRunning('stock-service', () => harness.startService('stock-service'));
    const lose = (): Promise<void> => stage.fault('sever', 'stock-service>broker');
    await stage.atReply(running, 'broker', () => harness.isDelivered(lost), lose);
    await harness.placeOrder(last).ok();
    await stage.waitForState('all messages are handled', () => harness.isWithdrawn(lost) && harness.isSettled(last));
  },
};

const sentAgainLate: Scenario = {
  id: 'late-redelivery',
  description: text(
    'The relay crashes before marking its messages as sent, and restarts several seconds later.',
    'relay 还没把消息标成已发送就宕机了，过了好几秒才回来。',
  ),
  async run(stage) {
    const harness = new OutboxHarness(stage);
    for (const one of queue) await harness.placeOrder(one).ok();
    await harness.sendTwice(order(4), () => longDelay(stage));
    await harness.settle(order(5));
  },
};

export function messageTableSearch(base: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...base,
    faults,
    supervised: ['stock-service'],
    faultCases: faultCasesFor({
      processes: ['order-service', 'stock-service'],
      callers: ['relay'],
      answers: [
        ...['order-service', 'relay'].flatMap((process) => [`${process}>orders`, `${process}>broker`]),
        'stock-service>inventory',
        'stock-service>broker',
      ],
    }),
    check: (events) => checkDelivery(events, wanted),
    scenarios: [
      concurrentRequests('order-service', 'order', (stage) => run(stage, [[1, 2]])),
      backlog,
      diesInBatch,
      deliveryLost,
      sentAgainLate,
    ],
    run: (stage) => run(stage, [[1], [2], [3]]),
  };
}

/**
 * Runs the workload.
 * @param rounds groups of order numbers; the orders in each group are placed concurrently
 */
async function run(stage: Stage, rounds: readonly (readonly number[])[]): Promise<void> {
  const harness = new OutboxHarness(stage);
  const tracker = new ProcessTracker(stage);
  for (const process of ['relay', 'stock-service']) tracker.keepRunning(process, () => harness.startService(process));
  for (const round of rounds)
    await Promise.all(round.map((n) => tracker.runWhenUp(() => harness.placeOrder(order(n)))));
  for (let i = 0; i < maxAttempts; i += 1) {
    const last = order(4 + i);
    if (!(await tracker.runWhenUp(() => harness.placeOrder(last)))) continue;
    // Messages are processed in sequence, so it is enough to wait for the last order. An outage can exhaust an earlier
    // message's retries, in which case the last order's message is parked too.
    await stage.waitForState(`${last.id} is handled`, () => harness.isSettled(last) || harness.isParked(last));
    return;
  }
}
