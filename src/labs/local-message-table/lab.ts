import { text } from '../../common/text/text.ts';
import { defineLab, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import {
  committedOrders,
  order,
  orderBranches,
  withdrawalIn,
} from '../../course/workloads/messaging/stock-withdrawals.ts';
import { checkPoisonMessage } from '../../engine/checkers/messaging/poison-message.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { challenges } from './challenges.ts';
import { checkDelivery } from './checker.ts';
import { checkAfterDataLoss } from './data-loss-checker.ts';
import { OutboxHarness, parked } from './harness.ts';
import { messageTableSearch } from './search.ts';
import { services, watch } from './tables.ts';

/**
 * If a message fails more than this many times, the consumer is assumed to be retrying forever. The exercise requires
 * the consumer to park a message after five failures.
 */
const maxFailures = 10;

/**
 * Each process connects to its own database and to the broker. The lab provides the relay, and the selected client
 * provides the two services.
 */
const processes = [
  part('order-service', { part: 'orderService', operations: ['order'], reaches: ['orders', 'broker'] }),
  part('relay', { file: 'local-message-table/relay.ts', operations: ['run', 'resend'], reaches: ['orders', 'broker'] }),
  part('stock-service', { part: 'stockService', operations: ['run'], reaches: ['inventory', 'broker'] }),
];

const shopScene = sceneFactory({ watch, processes, check: checkDelivery });

/** Places Ann's first order, and kills the order service as soon as it reaches any of the given crash points. */
async function crashAt(stage: Stage, filters: readonly CrashPointFilter[]): Promise<void> {
  const harness = new OutboxHarness(stage).withServices('relay', 'stock-service');
  const points: CrashPoint[] = [];
  for (const where of filters) points.push(await stage.crashPoint('order-service', where));
  const first = harness.placeOrder(order(1));
  if (await harness.reachesAny(points, first)) await harness.restart('order-service');
  await first.done;
  await harness.settle(order(2));
}

const diesBeforeSending = shopScene({
  id: 'dies-before-sending',
  failing: ['naive'],
  run: (stage) =>
    crashAt(stage, [
      { side: 'after', service: 'orders', words: 'commit' },
      { side: 'before', service: 'broker' },
    ]),
});

const diesBeforeCommitting = shopScene({
  id: 'dies-before-committing',
  failing: ['send-first'],
  run: (stage) =>
    crashAt(stage, [
      { side: 'after', operation: 'redis.xadd' },
      { side: 'before', service: 'orders', words: 'commit' },
    ]),
});

const sentTwice = shopScene({
  id: 'sent-twice',
  failing: ['outbox'],
  async run(stage) {
    const harness = new OutboxHarness(stage);
    await harness.sendTwice(order(1));
    await harness.settle(order(2));
  },
});

const diesBeforeAcknowledging = shopScene({
  id: 'dies-before-acknowledging',
  failing: ['naive', 'send-first', 'outbox'],
  async run(stage) {
    const harness = new OutboxHarness(stage);
    const first = order(1);
    harness.startService('relay');
    const ordering = harness.placeOrder(first);
    // The consumer crashes once before its COMMIT and once after, and receives the same message after each restart.
    for (const side of ['before', 'after'] as const) {
      if (!(await harness.pauseConsumer(side, first, ordering))) return harness.settle(order(2));
      await harness.restart('stock-service');
    }
    harness.startService('stock-service');
    await harness.settle(order(2));
  },
});

/** Ann orders a map, which is not in the inventory, and then a book. Bob orders two books. */
const [map, behind, others] = [order(1, 'ann', 'map'), order(2), [order(3, 'bob'), order(4, 'bob')]] as const;

const poison = shopScene({
  id: 'poison',
  failing: ['naive', 'send-first', 'outbox', 'resending'],
  faults: false,
  async run(stage) {
    const harness = new OutboxHarness(stage).withServices('relay', 'stock-service');
    const [third, last] = others;
    for (const one of [map, behind, third]) await harness.placeOrder(one).ok();
    const isUnblocked = (): boolean =>
      harness.isWithdrawn(third) && (harness.isParked(map) || harness.isEntryAcknowledged(map));
    const handled = (): boolean => harness.isWithdrawn(last);
    const parked = harness.waitUntil(isUnblocked, `${map.id} is parked and ${third.id} is handled`).then(async () => {
      await harness.placeOrder(last).ok();
      await harness.waitUntil(handled, `${last.id} is handled`);
      // A consumer may acknowledge the message first and retry it from its own table.
      await harness.waitForParking(map, behind);
    });
    await Promise.race([parked, harness.waitForFailures(maxFailures)]);
  },
  check: (events) =>
    checkPoisonMessage(events, {
      effect: withdrawalIn,
      poison: map.id,
      behind: [behind.id],
      // The last order is never placed if the consumer stays blocked.
      others: committedOrders(events)
        .map(({ id }) => id)
        .filter((id) => others.some((one) => one.id === id)),
      parked,
    }),
});

const brokerLosesData = shopScene({
  id: 'broker-loses-data',
  extra: true,
  failing: ['naive', 'send-first', 'outbox', 'reference', 'solution'],
  watch: [...watch, 'confirmations'],
  async run(stage) {
    const harness = new OutboxHarness(stage).withServices('relay');
    const first = order(1);
    await stage.fault('kill', 'stock-service');
    await harness.placeOrder(first).ok();
    await harness.waitUntilAccepted();
    const reconnected = ['order-service', 'relay'].map((name) => stage.client(name).connects('broker'));
    await Promise.all([stage.fault('restart-empty', 'broker'), ...reconnected]);
    await stage.heal('kill', 'stock-service');
    // Ann's next message could wait behind the lost one, so Bob's order shows that the services work again.
    await harness.withServices('stock-service').settle(order(2, 'bob'));
    await harness.waitForResend(first);
  },
  check: checkAfterDataLoss,
});

export const localMessageTable: Lab = defineLab({
  id: 'local-message-table',
  track: 'transactions',
  position: 130,
  services,
  clients: [
    { id: 'naive', title: text('naive: commit, then send', '朴素写法：先提交，再发送') },
    { id: 'send-first', title: text('send, then commit', '先发送，再提交') },
    { id: 'outbox', title: text('outbox without inbox', '只有消息表') },
    { id: 'resending', title: text('resend until confirmed', '重发直到收到回执') },
    { ...referenceClient, pattern: 'local-message-table.ts' },
  ],
  starter: 'naive',
  scenes: [diesBeforeSending, diesBeforeCommitting, sentTwice, diesBeforeAcknowledging, poison, brokerLosesData],
  challenges: challenges(shopScene.defaults),
  search: messageTableSearch({ watch, processes }),
  meanings: { money: ['amount', 'balance'], branches: orderBranches },
});
