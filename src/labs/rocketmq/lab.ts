import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { order, orderBranches, withdrawalSchema } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { transactionTable } from '../../patterns/reliable-message.ts';
import { checkDelivery } from './checker.ts';
import { BrokerHarness, beforeBrokerCommit, consumer, producer } from './harness.ts';
import { brokerSearch } from './search.ts';

const messageScene = sceneFactory({
  processes: [
    part(producer, { part: 'orderService', operations: ['order', 'run'], reaches: ['orders', 'rocketmq'] }),
    part(consumer, { part: 'stockService', operations: ['run'], reaches: ['inventory', 'rocketmq'] }),
    part('operator', { file: 'rocketmq/operator.ts', operations: ['resume'], reaches: ['rocketmq'] }),
  ],
  watch: ['orders', 'message_transaction', 'withdrawal', 'inbox', 'half/', 'messages/'],
  check: checkDelivery,
});

/** The crash point between inserting the order and committing the transaction. */
const written = { side: 'after', service: 'orders', words: 'insert into orders' } as const;

const checkBack = messageScene({
  id: 'check-back',
  async run(stage) {
    const harness = new BrokerHarness(stage).withServices(consumer);
    await harness.crashAt(order(1), written);
    await harness.crashAt(order(2), beforeBrokerCommit);
    harness.startService(producer);
    await harness.settle();
  },
});

const slowTransaction = messageScene({
  id: 'slow-transaction',
  async run(stage) {
    const harness = new BrokerHarness(stage).withServices(consumer);
    const { ordering, point } = await harness.pauseAt(order(1), written);
    await harness.answerChecks();
    point?.release();
    await ordering.done;
    await harness.settle();
  },
});

const slowThenDead = messageScene({
  id: 'slow-then-dead',
  failing: ['naive'],
  async run(stage) {
    const harness = new BrokerHarness(stage).withServices(consumer);
    const { ordering, point } = await harness.pauseAt(order(1), written);
    await harness.answerChecks();
    await harness.resumeAndCrash(ordering, point);
  },
});

const committedTwice = messageScene({
  id: 'committed-twice',
  failing: ['naive'],
  async run(stage) {
    const harness = new BrokerHarness(stage).withServices(consumer);
    const { ordering, point } = await harness.pauseAt(order(1), beforeBrokerCommit);
    harness.startService(producer);
    await harness.settle();
    if (!point) return;
    await harness.restart(consumer);
    harness.startService(consumer);
    point.release();
    await ordering.done;
    await harness.waitUntilIdle();
  },
});

const givenUp = messageScene({
  id: 'given-up',
  async run(stage) {
    const harness = new BrokerHarness(stage).withServices(consumer);
    const { point } = await harness.pauseAt(order(1), beforeBrokerCommit);
    if (point) await stage.fault('kill', producer);
    await harness.waitUntilIdle();
    await stage.heal('kill', producer);
    harness.startService(producer);
    await harness.settle();
  },
});

export const rocketMq: Lab = defineLab({
  id: 'rocketmq',
  track: 'transactions',
  position: 145,
  services: [
    ...shopDatabases(['orders', 'inventory'], {
      orders: transactionTable,
      inventory: `${withdrawalSchema}\nCREATE TABLE inbox (key text PRIMARY KEY);`,
    }),
    { id: 'rocketmq', kind: 'rocketmq' },
  ],
  clients: [naiveClient, { ...referenceClient, file: 'solution.ts' }],
  scenes: [checkBack, slowTransaction, slowThenDead, committedTwice, givenUp],
  search: brokerSearch(messageScene.defaults),
  meanings: { money: ['amount'], branches: orderBranches, halfMessages: [{ stream: 'half', transaction: 'key' }] },
});
