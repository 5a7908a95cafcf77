import { analyzeCommand } from '../../common/sql/analyze.ts';
import { endsTransaction, mentionsTable } from '../../common/sql/predicates.ts';
import { text } from '../../common/text/text.ts';
import type { Challenge } from '../../course/challenge.ts';
import { order, withdrawalIn } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { effectsOf } from '../../engine/checkers/messaging/message-effects.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { Actor, ActorScript } from '../../engine/step/step-workload.ts';
import { checkConsumer } from './consumer-checker.ts';
import { OutboxHarness } from './harness.ts';
import { drainMessages } from './search.ts';

/** How long an idle consumer gets to acknowledge a duplicate, in milliseconds. */
const acknowledgmentTimeout = 1500;

const harnesses = new WeakMap<Stage, OutboxHarness>();

/** A harness sees only the events that follow its creation, so call this function at the start of the run. */
function harnessOf(stage: Stage): OutboxHarness {
  const harness = harnesses.get(stage) ?? new OutboxHarness(stage);
  harnesses.set(stage, harness);
  return harness;
}

/** Selects the statements that only some implementations send, so that the same moves reach the same point in each. */
const isBookkeepingFor =
  (table: string): NonNullable<Actor['isAutomatic']> =>
  ({ operation, service, args }) => {
    if (service === 'broker') return operation === 'redis.xgroup';
    const sql = analyzeCommand({ operation, value: args });
    return !sql.statements.some(endsTransaction) && !mentionsTable(sql, table);
  };

const onePassRelay = part('relay', {
  file: 'local-message-table/one-pass-relay.ts',
  operations: ['run'],
  reaches: ['orders', 'broker'],
});

const consume: ActorScript = ({ ask }) => ask('run', {});

export const challenges = ({
  processes,
  watch,
  check,
}: Pick<Challenge, 'processes' | 'watch' | 'check'>): Challenge[] => [
  {
    id: 'lost-message',
    title: text('Place an order whose message is lost', '让订单成功，消息却丢失'),
    setup: text(
      'The order service saves Ann’s order, then sends a message with `XADD`. At the end, a second order is placed, and the stock service processes every message. The first order must be saved, but its stock never deducted.',
      '订单服务先保存 Ann 的订单，再用 `XADD` 发送消息。最后会再下一笔订单，库存服务会处理所有消息。要让第一笔订单保存成功，库存却始终没有扣减。',
    ),
    hint: text(
      'No transaction covers both the database and the broker. When is the order already durable, while its message exists only in memory?',
      '没有事务能同时覆盖数据库和 broker。什么时候订单已经持久化，消息却还只在内存里？',
    ),
    protection: text(
      'The message is inserted into `outbox` in the order’s transaction. Once that commits, the relay sends it, even if the order service has crashed.',
      '消息在订单的事务里写入 `outbox`。事务一旦提交，即使订单服务崩溃，relay 也会把消息发出去。',
    ),
    client: 'naive',
    follows: 'dies-before-sending',
    processes,
    watch,
    before: async (stage) => harnessOf(stage),
    actors: [
      {
        process: 'order-service',
        async script({ ask, gate }) {
          await ask('order', order(1));
          // Code that sends nothing after its COMMIT can still be crashed here.
          await gate(text('Continue to the next order', '继续处理下一笔订单'));
        },
        faults: ['drop', 'lose', 'crash'],
        isAutomatic: isBookkeepingFor('orders'),
      },
    ],
    async after(stage) {
      await stage.heal('kill', 'order-service');
      await harnessOf(stage).withServices('relay', 'stock-service').settle(order(2));
    },
    check,
    goal: ['missing-effect'],
    solution: ['run order-service>orders', 'run order-service>orders', 'crash order-service'],
  },
  {
    id: 'applied-twice',
    title: text('Deduct stock twice for one message', '让一条消息扣两次库存'),
    setup: text(
      'One message is waiting in the stream. The stock service reads it, deducts stock by inserting a `withdrawal` row, and acknowledges it with `XACK`. Whenever the service starts, it first rereads its unacknowledged messages.',
      '流里有一条消息等待处理。库存服务读取消息，插入一行 `withdrawal` 来扣减库存，再用 `XACK` 确认。服务每次启动时，都会先重新读取尚未确认的消息。',
    ),
    hint: text(
      'The broker knows only what was acknowledged. When is the deduction already permanent, while the message still looks unprocessed?',
      'broker 只知道哪些消息被确认过。什么时候库存已经扣减成功，消息看起来却还没处理？',
    ),
    protection: text(
      'The consumer records the message in `inbox`, in the deduction’s transaction. For a duplicate, that `INSERT` changes no row, so the deduction is skipped.',
      '消费方在扣库存的事务里把消息记入 `inbox`。遇到重复消息时，这条 `INSERT` 不会插入任何行，于是跳过扣减。',
    ),
    client: 'outbox',
    follows: 'dies-before-acknowledging',
    processes: processes.map((one) => (one.name === 'relay' ? onePassRelay : one)),
    watch,
    async before(stage) {
      await harnessOf(stage).placeOrder(order(1)).ok();
      await stage.client('relay').ask('run', {}).ok();
    },
    actors: [
      {
        process: 'stock-service',
        script: consume,
        restarted: consume,
        endless: true,
        faults: ['crash'],
        isAutomatic: isBookkeepingFor('withdrawal'),
      },
    ],
    after: (stage) => drainMessages(stage, harnessOf(stage), acknowledgmentTimeout),
    check: checkConsumer,
    goal: ['duplicate-effect'],
    isDecided: (events) => effectsOf(events, withdrawalIn).length > 1,
    solution: [
      'run stock-service>broker',
      'run stock-service>broker',
      'run stock-service>inventory',
      'run stock-service>inventory',
      'crash stock-service',
      'finish',
    ],
  },
];
