import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { shop, shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import { waitForCompletion } from '../../course/workloads/services/wait-for-events.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { idempotencyKeys } from '../../patterns/idempotency-key.ts';
import { challenges } from './challenges.ts';
import type { Payment } from './charge.ts';
import { checkIdempotency } from './checker.ts';
import { balancerName, instances } from './instances.ts';
import { beforeCharge, overlapPayments } from './overlapping-payments.ts';
import { chargeIn } from './payment-history.ts';
import { paymentSearch } from './search.ts';

const charges = `
CREATE TABLE charge (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  order_id text NOT NULL,
  customer text NOT NULL REFERENCES account,
  amount bigint NOT NULL CHECK (amount > 0)
);`;

/** Five instances run the selected client's code. The lab provides the load balancer. */
const processes = [
  part(balancerName, {
    part: 'balancer',
    file: 'idempotency/balancer.ts',
    operations: ['pay'],
    calls: instances,
    // Allow plenty of time for slow machines. Scenes do not depend on this timeout, because they simulate a lost
    // response by closing the connection.
    callLimit: 10_000,
  }),
  ...instances.map((name) => part(name, { part: 'payments', operations: ['pay'], reaches: ['accounts', 'redis'] })),
];

const paymentScene = sceneFactory({
  processes,
  watch: ['account', 'charge', 'idempotency_key', 'waiting/', 'key-', 'idempotency:'],
  check: checkIdempotency,
});

const [one, two] = instances;
const toOne = `${balancerName}>${one}`;

/** Returns Ann's payment for an order. The same order number always gives the same idempotency key. */
function payment(number: number, amount: number = shop.price): Payment {
  return { key: `key-${number}`, order: `order-${number}`, customer: 'ann', amount };
}

function pay(stage: Stage, request: Payment): Operation {
  return stage.client(balancerName).ask('pay', request);
}

const doubleClick = paymentScene({
  id: 'double-click',
  brokenAnyway: true,
  failing: ['naive', 'looks-first'],
  run(stage) {
    const click = (): Operation => pay(stage, payment(1));
    return overlapPayments(stage, click, click);
  },
});

/**
 * Drops the first instance's response, so that the load balancer retries on the second instance.
 * @param meanwhile runs before the retry
 */
async function dropResponse(stage: Stage, meanwhile: () => Promise<void> = async () => {}): Promise<void> {
  const served = waitForCompletion(stage, one, 'pay');
  await stage.fault('hold', toOne);
  const paying = pay(stage, payment(1));
  await Promise.race([served, paying.done]);
  await meanwhile();
  await stage.fault('sever', toOne);
  await stage.heal('hold', toOne);
  await paying.ok();
}

const lostAnswer = paymentScene({
  id: 'lost-answer',
  failing: ['naive'],
  run: (stage) => dropResponse(stage),
});

const otherAmount = paymentScene({
  id: 'other-amount',
  faults: false,
  failing: ['naive', 'looks-first'],
  async run(stage) {
    await pay(stage, payment(1)).ok();
    await pay(stage, payment(1, 2 * shop.price)).ok();
  },
});

/**
 * Pauses the instance after its charge has committed but before it receives the database's response. Returns false if
 * the instance never reaches that point.
 */
async function pauseAfterCharge(
  stage: Stage,
  instance: string,
  request: Payment,
  paying: () => Operation,
): Promise<boolean> {
  let charged = false;
  const unlisten = stage.listen((event) => {
    charged ||= chargeIn(event)?.order === request.order;
  });
  const written = await stage.crashPoint(instance, { side: 'after', service: 'accounts', words: 'into charge' });
  const operation = paying();
  if (!(await written.reached(operation))) return false;
  await stage.refreshState();
  unlisten();
  if (charged) return true;
  // The charge is part of an open transaction, so wait for the next COMMIT.
  const committed = await stage.crashPoint(instance, { side: 'after', service: 'accounts', words: 'commit' });
  written.release();
  return committed.reached(operation);
}

const instanceDies = paymentScene({
  id: 'instance-dies',
  failing: ['naive', 'looks-first', 'redis'],
  async run(stage) {
    // Crash after claiming the key but before charging.
    const claimed = await stage.crashPoint(one, beforeCharge);
    const first = pay(stage, payment(1));
    if (await claimed.reached(first)) await stage.fault('kill', one);
    await first.ok();

    // Crash after charging but before responding.
    let second: Operation | undefined;
    const begin = (): Operation => {
      second = pay(stage, payment(2));
      return second;
    };
    if (await pauseAfterCharge(stage, two, payment(2), begin)) await stage.fault('kill', two);
    await second?.ok();
  },
});

const redisForgets = paymentScene({
  id: 'redis-forgets',
  failing: ['naive', 'redis'],
  run: (stage) =>
    dropResponse(stage, async () => {
      // Record the Redis state now so that the key appears in the history before the restart erases it.
      await stage.refreshState();
      const back = stage.client(two).connects('redis');
      await stage.fault('restart-empty', 'redis');
      await back;
    }),
});

export const idempotency: Lab = defineLab({
  id: 'idempotency',
  track: 'services',
  position: 160,
  services: [
    ...shopDatabases(['accounts'], { accounts: `${charges}${idempotencyKeys}` }),
    { id: 'redis', kind: 'redis' },
  ],
  clients: [
    naiveClient,
    { id: 'looks-first', title: text('check, then charge', '先查再扣') },
    { id: 'redis', title: text('key in Redis', 'key 放在 Redis'), pattern: 'idempotency-key-redis.ts' },
    { ...referenceClient, pattern: 'idempotency-key.ts' },
  ],
  starter: 'naive',
  scenes: [doubleClick, lostAnswer, otherAmount, instanceDies, redisForgets],
  challenges: challenges(paymentScene.defaults, payment(1)),
  search: paymentSearch(paymentScene.defaults),
  meanings: { money: ['amount', 'balance'], requests: [{ operation: 'pay', key: 'key' }] },
});
