import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import type { Order } from '../../course/workloads/messaging/stock-withdrawals.ts';
import { shop, shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import { waitForCommands, waitForCompletion } from '../../course/workloads/services/wait-for-events.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { CrashPoint, CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { sagaSchema } from '../../patterns/saga.ts';
import { sagaStepSchema } from '../../patterns/saga-step.ts';
import { challenges } from './challenges.ts';
import { checkDirtyReads, checkOrderCompleted, checkOrders } from './checker.ts';
import { meanings } from './display-hints.ts';
import { sagaSearch } from './search.ts';

const file = 'saga/services.ts';

/** The saga's participants, each with its own database. */
const services = [
  { name: 'order-service', database: 'orders', part: 'orderService', operations: ['open', 'reject', 'approve'] },
  { name: 'stock-service', database: 'inventory', part: 'stockService', operations: ['reserve', 'unreserve'] },
  {
    name: 'account-service',
    database: 'accounts',
    part: 'accountService',
    operations: ['charge', 'refund', 'prevent', 'balance'],
  },
] as const;

const servers = services.map(({ name, database, part: export_, operations }) =>
  part(name, { part: export_, file, operations, reaches: [database] }),
);

/** The process that runs the code under test. Its saga log is in the `orders` database. */
const coordinator = part('coordinator', {
  operations: ['order', 'recover'],
  reaches: ['orders'],
  calls: services.map(({ name }) => name),
});

/** The saga log for the exercise. The reference implementation uses the table defined by the saga pattern instead. */
const sagaLog = `
CREATE TABLE saga_log (
  id text PRIMARY KEY,
  request jsonb NOT NULL,
  state text NOT NULL
);`;

/** Ann places three orders: one book, a sold-out atlas, and more books than she can afford. */
const ann = { customer: 'ann', item: 'book', quantity: 1, amount: shop.price };
const book = { id: 'order-1', ...ann };
const atlas = { id: 'order-2', ...ann, item: 'atlas' };
const fiveBooks = { id: 'order-3', ...ann, quantity: 5, amount: 5 * shop.price };

const orderScene = sceneFactory({
  processes: [coordinator, ...servers],
  watch: ['orders', 'stock', 'account', 'saga'],
  check: checkOrders,
});

const lateRefusal = orderScene({
  id: 'late-refusal',
  // No call should time out in this scene, so use a timeout that is long enough for a slow machine.
  processes: [{ ...coordinator, callLimit: 8000 }, ...servers],
  faults: false,
  failing: ['naive'],
  async run(stage) {
    const orders = stage.client('coordinator');
    for (const order of [book, atlas, fiveBooks]) await orders.ask('order', order).done;
  },
  check: (events) => checkOrderCompleted(events, book.id),
});

/**
 * Places an order, and kills the coordinator if it reaches the given crash point. Then restarts the coordinator and
 * runs recovery.
 */
async function killedAt(stage: Stage, order: Order, where: CrashPointFilter): Promise<void> {
  const orders = stage.client('coordinator');
  const point = await stage.crashPoint('coordinator', where);
  const ordering = orders.ask('order', order);
  if (await point.reached(ordering)) await stage.fault('kill', 'coordinator');
  await ordering.done;
  await stage.heal('kill', 'coordinator');
  await orders.ask('recover', {}).done;
}

const deadCoordinator = orderScene({
  id: 'dead-coordinator',
  brokenAnyway: true,
  failing: ['naive', 'compensating'],
  async run(stage) {
    await killedAt(stage, book, { side: 'after', operation: 'call charge' });
    await killedAt(stage, fiveBooks, { side: 'before', operation: 'call reject' });
  },
});

/**
 * Places an order and pauses each service during its first compensation. Calls `inject` while the service is paused.
 */
async function injectAtCompensation(
  stage: Stage,
  order: Order,
  inject: (at: (typeof services)[number], point: CrashPoint, ordering: Operation) => Promise<void>,
): Promise<void> {
  const where = { side: 'before', words: 'compensated' } as const;
  const points = await Promise.all(services.map(({ name }) => stage.crashPoint(name, where)));
  const ordering = stage.client('coordinator').ask('order', order);
  await Promise.all(
    services.map(async (at, i) => {
      const point = points[i];
      if (point && (await point.reached(ordering))) await inject(at, point, ordering);
    }),
  );
  await ordering.done;
}

const failingCompensation = orderScene({
  id: 'failing-compensation',
  brokenAnyway: true,
  failing: ['naive', 'compensating'],
  async run(stage) {
    await injectAtCompensation(stage, atlas, async ({ name, database }, point) => {
      await stage.fault('sever', `${name}>${database}`);
      point.release();
    });
    await injectAtCompensation(stage, fiveBooks, async ({ name }, point, ordering) => {
      const committed = await stage.crashPoint(name, { side: 'after', words: 'commit' });
      point.release();
      if (await committed.reached(ordering)) await stage.fault('sever', `coordinator>${name}`);
      committed.release();
    });
  },
});

/**
 * The link is restored after this many unanswered charge attempts. Without a limit, a coordinator that retries
 * indefinitely would never finish the scene.
 */
const maxChargeAttempts = 8;

const lateStep = orderScene({
  id: 'late-step',
  processes: [{ ...coordinator, callLimit: 600 }, ...servers],
  failing: ['naive', 'compensating'],
  async run(stage) {
    const link = 'coordinator>account-service';
    const late = waitForCompletion(stage, 'account-service', 'charge');
    const givenUp = waitForCommands(stage, 'coordinator', ['call refund', 'call prevent']);
    const stillRetrying = waitForCommands(stage, 'coordinator', ['call charge'], maxChargeAttempts);
    const point = await stage.crashPoint('account-service', { side: 'before', words: 'begin' });
    const ordering = stage.client('coordinator').ask('order', book);
    if (await point.reached(ordering)) {
      await stage.fault('cut', link);
      await Promise.race([givenUp, stillRetrying, ordering.done]);
      // Discard the requests queued in the link, so that only new requests arrive.
      await stage.fault('sever', link);
      await stage.heal('cut', link);
      // Let the coordinator finish the order before the delayed charge resumes.
      await ordering.done;
      point.release();
      await late;
    }
    await ordering.done;
  },
});

const takenBack = orderScene({
  id: 'taken-back',
  processes: [coordinator, ...servers, part('bookkeeper', { file, operations: ['look'], calls: ['account-service'] })],
  brokenAnyway: true,
  failing: ['naive', 'compensating'],
  async run(stage) {
    const bookkeeper = stage.client('bookkeeper');
    for (const order of [book, atlas]) {
      const point = await stage.crashPoint('coordinator', { side: 'after', operation: 'call charge' });
      const ordering = stage.client('coordinator').ask('order', order);
      await point.reached(ordering);
      await bookkeeper.ask('look', {}).ok();
      point.release();
      await ordering.done;
    }
  },
  check: checkDirtyReads,
});

export const saga: Lab = defineLab({
  id: 'saga',
  track: 'transactions',
  position: 120,
  services: shopDatabases(undefined, {
    orders: `${sagaSchema}${sagaStepSchema}${sagaLog}`,
    inventory: `${sagaStepSchema}INSERT INTO stock VALUES ('atlas', 0);`,
    accounts: sagaStepSchema,
  }),
  clients: [
    naiveClient,
    { id: 'compensating', title: text('with compensation', '加补偿') },
    { ...referenceClient, pattern: 'saga.ts' },
  ],
  starter: 'naive',
  scenes: [lateRefusal, deadCoordinator, failingCompensation, lateStep, takenBack],
  challenges: challenges(orderScene.defaults),
  search: sagaSearch(
    // A short call timeout keeps the coordinator from waiting long for an unreachable service.
    { processes: [{ ...coordinator, callLimit: 600 }, ...servers], watch: orderScene.defaults.watch },
  ),
  meanings,
});
