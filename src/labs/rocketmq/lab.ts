import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import { transactionTable } from '../../patterns/reliable-message.ts';
import { text } from '../../protocol/text.ts';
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
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    await floor.dieAt(order(1), written);
    await floor.dieAt(order(2), committing);
    floor.run(producer);
    await floor.settle();
  },
};

const slowTransaction: Scene = {
  ...common,
  id: 'slow-transaction',
  expect: { naive: 'holds', reference: 'holds' },
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const { ordering, point } = await floor.standAt(order(1), written);
    await floor.check();
    point?.letGo();
    await ordering.done;
    await floor.settle();
  },
};

const slowThenDead: Scene = {
  ...common,
  id: 'slow-then-dead',
  expect: { naive: 'violated', reference: 'holds' },
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const { ordering, point } = await floor.standAt(order(1), written);
    await floor.check();
    await floor.goOnAndDie(ordering, point);
  },
};

const committedTwice: Scene = {
  ...common,
  id: 'committed-twice',
  expect: { naive: 'violated', reference: 'holds' },
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const { ordering, point } = await floor.standAt(order(1), committing);
    floor.run(producer);
    await floor.settle();
    if (!point) return;
    await floor.restart(consumer);
    floor.run(consumer);
    point.letGo();
    await ordering.done;
    await floor.quiet();
  },
};

const givenUp: Scene = {
  ...common,
  id: 'given-up',
  expect: { naive: 'holds', reference: 'holds' },
  async play(stage) {
    const floor = new BrokerFloor(stage);
    floor.run(consumer);
    const { point } = await floor.standAt(order(1), committing);
    if (point) await stage.fault('kill', producer);
    await floor.quiet();
    await stage.heal('kill', producer);
    floor.run(producer);
    await floor.settle();
  },
};

export const rocketMq: Lab = {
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
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'rocketmq/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: 'rocketmq/solution.ts' },
  ],
  exercise: { file: 'rocketmq/exercise.ts', solution: 'rocketmq/solution.ts' },
  scenes: [checkBack, slowTransaction, slowThenDead, committedTwice, givenUp],
  search: brokerSearch(common),
  meanings: { money: ['amount'], branches: effects, halfMessages: [{ stream: 'half', transaction: 'key' }] },
};
