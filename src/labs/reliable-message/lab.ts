import { text } from '../../common/text/text.ts';
import { defineLab, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { redisBroker } from '../../course/workloads/messaging/redis-broker.ts';
import { order, withdrawalSchema } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { inboxTables } from '../../patterns/message-inbox.ts';
import { transactionTable } from '../../patterns/reliable-message.ts';
import { checkDelivery, checkParkedDelivery } from './checker.ts';
import { checkCompensation } from './compensation-checker.ts';
import { meanings } from './display-hints.ts';
import { MessageHarness } from './harness.ts';
import { reliableMessageSearch } from './search.ts';

const file = 'reliable-message/services.ts';

/**
 * Only the order service runs the selected client's code. Status checks have a short timeout so that the broker can
 * retry quickly if the producer does not respond.
 */
const producerAndBroker = [
  part('order-service', {
    part: 'orderService',
    operations: ['order', 'check'],
    reaches: ['orders'],
    calls: ['message-broker'],
  }),
  part('message-broker', {
    part: 'messageBroker',
    file,
    operations: ['send', 'prepare', 'commit', 'rollback', 'checkBack', 'resume'],
    reaches: ['broker'],
    calls: ['order-service'],
    callLimit: 400,
  }),
];
const consumer = { part: 'stockService', file, operations: ['run'], reaches: ['inventory', 'broker'] };
const processes = [...producerAndBroker, part('stock-service', consumer)];

/** Only Ann has a card that can be refunded. `refund` has no unique order ID, so that the checker can see duplicates. */
const compensationTables = `
CREATE TABLE card (customer text PRIMARY KEY);
INSERT INTO card VALUES ('ann');
CREATE TABLE refund (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, order_id text NOT NULL, amount bigint NOT NULL);
CREATE TABLE alert (order_id text PRIMARY KEY, reason text NOT NULL);`;

const messageScene = sceneFactory({
  processes,
  watch: ['orders', 'message_transaction', 'stock', 'withdrawal', 'messages', '{messages}'],
  check: checkDelivery,
});

const diesHalfway = messageScene({
  id: 'dies-halfway',
  failing: ['memory'],
  async run(stage) {
    const harness = new MessageHarness(stage).withServices('stock-service');
    await harness.crashAt(order(1), [{ side: 'after', operation: 'call prepare' }]);
    await harness.crashAt(order(2), [{ side: 'after', service: 'orders', words: 'insert into orders' }]);
    await harness.crashAt(order(3), [
      { side: 'after', operation: 'call commit' },
      { side: 'after', operation: 'call send' },
    ]);
    await harness.settle(4);
  },
});

/** Crash points at which the transaction has committed but the broker has not been notified. */
const beforeBrokerCall = [
  { side: 'before', operation: 'call commit' },
  { side: 'before', operation: 'call send' },
] as const;

const diesAfterCommitting = messageScene({
  id: 'dies-after-committing',
  failing: ['naive', 'memory'],
  async run(stage) {
    const harness = new MessageHarness(stage).withServices('stock-service');
    await harness.crashAt(order(1), beforeBrokerCall);
    await harness.crashAt(order(2), [{ side: 'before', operation: 'call prepare' }]);
    await harness.settle(3);
  },
});

const checkedWhileRunning = messageScene({
  id: 'checked-while-running',
  failing: ['table'],
  async run(stage) {
    const harness = new MessageHarness(stage).withServices('stock-service');
    await harness.checkAt(order(1), { side: 'before', service: 'orders' });
    await harness.checkAt(order(2), { side: 'after', service: 'orders', words: 'insert into orders' });
    await harness.settle(3);
  },
});

const checksRunOut = messageScene({
  id: 'checks-run-out',
  failing: ['naive', 'memory'],
  async run(stage) {
    const harness = new MessageHarness(stage).withServices('stock-service');
    const link = 'order-service>orders';
    await harness.crashAt(order(1), beforeBrokerCall);
    await stage.fault('cut', link);
    await harness.checkBack(3).ok();
    // Discard the traffic buffered in the link.
    await stage.fault('sever', link);
    await stage.heal('cut', link);
    await harness.resume();
    await harness.settle(2);
  },
  check: checkParkedDelivery,
});

const consumerFails = messageScene({
  id: 'consumer-fails',
  extra: true,
  failing: ['naive', 'memory', 'table', 'reference', 'solution'],
  brokenAnyway: true,
  processes: [
    ...producerAndBroker,
    part('stock-service', { ...consumer, operations: ['run', 'report'], calls: ['order-service'] }),
  ],
  watch: [...messageScene.defaults.watch, 'inbox_trouble', 'refund', 'alert'],
  async run(stage) {
    const harness = new MessageHarness(stage).withServices('stock-service');
    // The inventory has no maps.
    for (const one of [order(1, 'ann', 'map'), order(2, 'bob', 'map')]) await harness.placeOrder(one).ok();
    await harness.checkBack().ok();
    await harness.waitUntilConsumed();
    await harness.reportTwice();
  },
  check: checkCompensation,
});

export const reliableMessage: Lab = defineLab({
  id: 'reliable-message',
  track: 'transactions',
  position: 140,
  services: [
    ...shopDatabases(['orders', 'inventory'], {
      orders: `${transactionTable}\n${compensationTables}`,
      inventory: `${withdrawalSchema}\n${inboxTables}`,
    }),
    redisBroker,
  ],
  clients: [
    { id: 'naive', title: text('naive: commit, then send', '朴素写法：先提交，再发送') },
    { id: 'memory', title: text('status from memory', '回查看内存') },
    { id: 'table', title: text('status from orders table', '回查看订单表') },
    { id: 'compensating', title: text('compensate or alert', '补偿或告警') },
    { ...referenceClient, pattern: 'reliable-message.ts' },
  ],
  starter: 'naive',
  scenes: [diesHalfway, diesAfterCommitting, checkedWhileRunning, checksRunOut, consumerFails],
  search: reliableMessageSearch({ processes, watch: messageScene.defaults.watch }),
  meanings,
});
