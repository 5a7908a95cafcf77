/** What the outbox adds to the shared model: keys, and messages that always fail. */
import { isStatement } from '../../common/sql/analyze.ts';
import { text } from '../../common/text/text.ts';
import { faultAfter, laterOrder, orderOf, ordinary, type State } from '../../course/workloads/messaging/model.ts';
import type { Asked } from '../../course/workloads/messaging/order-calls.ts';
import type { Order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { hasEffect } from '../../engine/search/injection-points.ts';
import type { Situation } from '../../engine/search/workload/situations.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';

/** The number of failures before which a valid message must not be parked. */
export const maxFailures = 5;

export const isPoison = ({ item }: Order): boolean => item === 'map';

export const inputs: Workload<Order>['inputs'] = {
  ordinary: { ...ordinary, generate: (n) => orderOf(n, n % 4 ? 'ann' : 'bob') },
  poison: {
    description: text("Eve's order for an unknown item", 'Eve 的一笔商品不存在的订单'),
    generate: (n) => orderOf(n, 'eve', 'map'),
  },
  sameKey: { description: text("Eve's order for a book", 'Eve 的一笔购书订单'), generate: (n) => orderOf(n, 'eve') },
};

const books = (count: number): string[][] => Array.from({ length: count }, () => ['sameKey']);

export const situations: Record<string, Situation<State, Asked>> = {
  'later-order': laterOrder,
  'tenth-message': {
    description: text(
      'The consumer crashes while the message numbers of a key reach two digits.',
      '某个 key 的消息序号即将变成两位数时，消费者宕机。',
    ),
    before: [...books(7), 'settle'],
    during: [...books(4), 'settle'],
    process: 'stock-service',
    faults: ['kill'],
    occurs: faultAfter('eve', 8),
  },
  'later-poison': {
    description: text(
      'A fault occurs while the second message of a key is failing.',
      '某个 key 的第二条消息反复失败时发生故障。',
    ),
    before: [...books(1), 'settle'],
    during: [['poison'], ['sameKey'], 'settle'],
    after: books(1),
    process: 'stock-service',
    faults: ['kill'],
    occurs: (one, run) => isPoison(one.operation.args as Order) && faultAfter('eve', 2)(one, run),
  },
  'many-blocked': {
    description: text(
      'The consumer crashes while many messages of another key are blocked.',
      '另一个 key 有许多消息被阻塞时，消费者宕机。',
    ),
    before: [['poison'], ...books(100), 'settle'],
    during: [['ordinary'], 'settle'],
    process: 'stock-service',
    faults: [{ id: 'kill', until: { most: 400 } }],
    // The message has been delivered, but nothing is saved yet.
    at: (point) =>
      point.side === 'after' && isStatement(point.operation) && point.effect !== 'none' && !hasEffect(point),
    occurs: (one, run) => faultAfter('ann', 1)(one, run) && run.named('order').length > 100,
  },
  'almost-parked': {
    description: text(
      'A valid message fails up to four times after another message was parked.',
      '一条消息转入死信后，另一条有效的消息最多连续失败四次。',
    ),
    before: [['poison'], 'settle'],
    during: [['ordinary'], 'settle'],
    process: 'stock-service',
    // Further errors would also reject the statement that parks the message, so each limit needs its own run.
    faults: [1, 3, maxFailures - 1].map((tries) => ({ id: 'reject:40P01', until: { tries, most: 3000 } })),
    at: ({ errors }) => errors?.includes('40P01') === true,
    occurs: (one, run) => run.faultsOf('reject').length > 0 && faultAfter('eve', 1)(one, run),
  },
  'relay-interrupted': {
    description: text(
      'The relay pauses or crashes after it has published a message.',
      'relay 发布一条消息后停顿或宕机。',
    ),
    during: [...books(2), 'settle'],
    after: books(1),
    process: 'relay',
    faults: ['stop', 'kill'],
    at: ({ side, operation }) => side === 'after' && operation === 'redis.xadd',
    others: ['sameKey', 'sameKey'],
    occurs: (_, run) => run.faults.some(({ target }) => target === 'relay'),
  },
};
