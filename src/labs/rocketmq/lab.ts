import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import { transactionTable } from '../../patterns/reliable-message.ts';
import { shopDatabases } from '../shop.ts';
import { effects, order, withdrawals } from '../withdrawals.ts';
import { BrokerFloor, committing, consumer, producer } from './floor.ts';
import { judge } from './judge.ts';
import { brokerSearch } from './search.ts';

const common = {
  processes: [
    part(producer, { part: 'orderService', operations: ['order', 'run'], reaches: ['orders', 'rocketmq'] }),
    part(consumer, { part: 'stockService', operations: ['run'], reaches: ['inventory', 'rocketmq'] }),
    part('operator', { file: 'rocketmq/operator.ts', operations: ['resume', 'abandon'], reaches: ['rocketmq'] }),
  ],
  watch: ['orders', 'message_transaction', 'withdrawal', 'inbox', 'half/', 'messages/'],
  judge,
} as const;

/** The order is written and not committed. */
const written = { side: 'after', service: 'orders', words: 'insert into orders' } as const;

const checkBack: Scene = {
  ...common,
  id: 'check-back',
  expect: { naive: 'holds', reference: 'holds' },
  async play(stage) {
    const harness = new BrokerFloor(stage);
    harness.run(consumer);
    await harness.dieAt(order(1), written);
    await harness.dieAt(order(2), committing);
    harness.run(producer);
    await harness.settle();
  },
};

const slowTransaction: Scene = {
  ...common,
  id: 'slow-transaction',
  expect: { naive: 'holds', reference: 'holds' },
  async play(stage) {
    const harness = new BrokerFloor(stage);
    harness.run(consumer);
    const { ordering, point } = await harness.standAt(order(1), written);
    await harness.check();
    point?.letGo();
    await ordering.done;
    await harness.settle();
  },
};

const slowThenDead: Scene = {
  ...common,
  id: 'slow-then-dead',
  expect: { naive: 'violated', reference: 'holds' },
  async play(stage) {
    const harness = new BrokerFloor(stage);
    harness.run(consumer);
    const { ordering, point } = await harness.standAt(order(1), written);
    await harness.check();
    await harness.goOnAndDie(ordering, point);
  },
};

const committedTwice: Scene = {
  ...common,
  id: 'committed-twice',
  expect: { naive: 'violated', reference: 'holds' },
  async play(stage) {
    const harness = new BrokerFloor(stage);
    harness.run(consumer);
    const { ordering, point } = await harness.standAt(order(1), committing);
    harness.run(producer);
    await harness.settle();
    if (!point) return;
    await harness.restart(consumer);
    harness.run(consumer);
    point.letGo();
    await ordering.done;
    await harness.quiet();
  },
};

const givenUp: Scene = {
  ...common,
  id: 'given-up',
  expect: { naive: 'holds', reference: 'holds' },
  async play(stage) {
    const harness = new BrokerFloor(stage);
    harness.run(consumer);
    const { point } = await harness.standAt(order(1), committing);
    if (point) await stage.fault('kill', producer);
    await harness.quiet();
    await stage.heal('kill', producer);
    harness.run(producer);
    await harness.settle();
  },
};

export const rocketMq: Lab = defineLab({
  id: 'rocketmq',
  track: 'transactions',
  position: 145,
  services: [
    ...shopDatabases(['orders', 'inventory'], {
      orders: transactionTable,
      inventory: `${withdrawals}\nCREATE TABLE inbox (key text PRIMARY KEY);`,
    }),
    { id: 'rocketmq', kind: 'rocketmq' },
  ],
  clients: [naiveClient, { ...referenceClient, file: 'solution.ts' }],
  scenes: [checkBack, slowTransaction, slowThenDead, committedTwice, givenUp],
  search: brokerSearch(common),
  meanings: { money: ['amount'], branches: effects, halfMessages: [{ stream: 'half', transaction: 'key' }] },
});
