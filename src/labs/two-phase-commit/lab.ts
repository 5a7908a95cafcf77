import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { order, recover, restartAndRecover } from '../../course/workloads/orders/coordinator-requests.ts';
import { orderChecker } from '../../course/workloads/orders/order-checker.ts';
import { shopDatabases, shopServices } from '../../course/workloads/orders/shop-databases.ts';
import { trackPrepared, twoPhaseSearch } from '../../course/workloads/orders/two-phase-commit-search.ts';
import { waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { challenges } from './challenges.ts';
import { tables } from './tables.ts';

const coordinates = { part: 'coordinator', operations: ['order', 'recover'], reaches: shopServices } as const;
const coordinator = part('coordinator', coordinates);
/** A second process with the same code, which runs recovery while the coordinator is still alive. */
const standby = part('standby', coordinates);
const stockService = part('stock-service', {
  part: 'stockService',
  file: 'two-phase-commit/stock-service.ts',
  operations: ['sell'],
  reaches: ['inventory'],
});

const checker = orderChecker(shopServices);

const orderScene = sceneFactory({
  processes: [coordinator],
  watch: ['orders', 'decisions', 'stock', 'shipments', 'account', 'payments', 'prepared/', 'waiting/'],
  check: checker.atomic,
});

/** The crash point after all three databases have prepared, just before the coordinator receives the last response. */
const allPrepared = { side: 'after', words: 'prepare transaction', nth: shopServices.length } as const;

/**
 * Places an order and kills the coordinator after only one database has acknowledged the statement that matches
 * `words`. The other databases never receive the statement. This works whether the coordinator calls the databases in
 * parallel or in sequence.
 * @returns false if the coordinator never reaches the crash point.
 */
async function killedHalfway(stage: Stage, words: string, id: string): Promise<boolean> {
  const first = await stage.crashPoint('coordinator', { side: 'after', words });
  for (const nth of [2, 3]) await stage.crashPoint('coordinator', { side: 'before', words, nth });
  const reached = await first.reached(order(stage, id));
  if (reached) await stage.fault('kill', 'coordinator');
  return reached;
}

const allOrNone = orderScene({
  id: 'all-or-none',
  faults: false,
  async run(stage) {
    await order(stage, 'order-1').ok();
    // Ann cannot afford this order, so `accounts` votes no.
    await order(stage, 'order-2', 4).ok();
  },
  check: (events) => checker.completed(events, 'order-1'),
});

const halfPrepared = orderScene({
  id: 'half-prepared',
  failing: ['naive'],
  async run(stage) {
    await killedHalfway(stage, 'prepare transaction', 'order-1');
    await restartAndRecover(stage);
  },
});

const inDoubt = orderScene({
  id: 'in-doubt',
  processes: [coordinator, stockService],
  failing: ['naive'],
  async run(stage) {
    const left = trackPrepared(stage);
    const point = await stage.crashPoint('coordinator', allPrepared);
    if (await point.reached(order(stage, 'order-1'))) await stage.fault('kill', 'coordinator');
    const waiting = waitUntilBlocked(stage, 'stock-service');
    const sale = stage.client('stock-service').ask('sell', { item: 'book' });
    await Promise.race([waiting, sale.done]);
    await restartAndRecover(stage);
    await stage.refreshState();
    // The sale stays blocked for as long as a prepared transaction remains.
    if (left.size === 0) await sale.ok();
  },
  check: checker.atomicAndUnblocked,
});

const partlyCommitted = orderScene({
  id: 'half-told',
  failing: ['naive'],
  async run(stage) {
    const killed = await killedHalfway(stage, 'commit prepared', 'order-1');
    // A coordinator that skips the prepare phase sends a plain COMMIT instead. Place a second order, and kill the
    // coordinator after its first COMMIT.
    if (!killed && !stage.faultless) await killedHalfway(stage, 'commit', 'order-2');
    await restartAndRecover(stage);
  },
});

const slowCoordinator = orderScene({
  id: 'slow-coordinator',
  processes: [coordinator, standby],
  failing: ['logged'],
  async run(stage) {
    const point = await stage.crashPoint('coordinator', allPrepared);
    const ordering = order(stage, 'order-1');
    if (await point.reached(ordering)) await recover(stage, 'standby');
    point.release();
    await ordering.done;
    await recover(stage, 'standby');
  },
});

export const twoPhaseCommit: Lab = defineLab({
  id: 'two-phase-commit',
  track: 'transactions',
  position: 90,
  services: shopDatabases(shopServices, tables),
  clients: [
    naiveClient,
    { id: 'logged', title: text('with a log', '加决定日志') },
    { ...referenceClient, pattern: 'two-phase-commit.ts' },
  ],
  starter: 'naive',
  scenes: [allOrNone, halfPrepared, inDoubt, partlyCommitted, slowCoordinator],
  meanings: {
    money: ['amount', 'balance'],
    branches: ['orders', 'shipments', 'payments'].map((table) => ({ table, transaction: 'id', state: 'committed' })),
  },
  challenges: challenges(orderScene.defaults),
  search: twoPhaseSearch({
    processes: [coordinator, standby],
    watch: orderScene.defaults.watch,
    databases: shopServices,
    check: checker,
  }),
});
