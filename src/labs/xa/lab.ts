import { text } from '../../common/text/text.ts';
import { defineLab, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { recover, restartAndRecover } from '../../course/workloads/orders/coordinator-requests.ts';
import { orderChecker } from '../../course/workloads/orders/order-checker.ts';
import { shop } from '../../course/workloads/orders/shop-databases.ts';
import { trackPrepared, twoPhaseSearch } from '../../course/workloads/orders/two-phase-commit-search.ts';
import { waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { tables } from './tables.ts';

const databases = ['orders', 'accounts'] as const;

const coordinates = { part: 'coordinator', operations: ['order', 'recover'], reaches: databases } as const;
const coordinator = part('coordinator', coordinates);
/** A second process with the same code, which runs recovery while the coordinator is still alive. */
const standby = part('standby', coordinates);
const cashier = part('cashier', { file: 'xa/cashier.ts', operations: ['charge'], reaches: ['accounts'] });

const checker = orderChecker(databases);

const orderScene = sceneFactory({
  processes: [coordinator],
  watch: ['orders', 'decisions', 'account', 'payments', 'prepared/', 'waiting/'],
  check: checker.atomicAndUnblocked,
});

/** Asks the coordinator to place a book order for Ann. */
function order(stage: Stage, id: string, quantity = 1): Operation {
  return stage.client('coordinator').ask('order', { id, customer: 'ann', amount: quantity * shop.price });
}

/** Asks the cashier to charge Ann's account. Resolves when the charge has finished or is waiting for a row lock. */
async function charge(stage: Stage): Promise<Operation> {
  const waiting = waitUntilBlocked(stage, 'cashier');
  const charging = stage.client('cashier').ask('charge', { customer: 'ann', amount: 300 });
  await Promise.race([waiting, charging.done]);
  return charging;
}

/**
 * A crash point just before the coordinator receives the last `XA PREPARE` response. Both databases have prepared by
 * then.
 */
const allPrepared = { side: 'after', words: 'xa prepare', nth: databases.length } as const;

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

const coordinatorDies = orderScene({
  id: 'coordinator-dies',
  processes: [coordinator, cashier],
  async run(stage) {
    const left = trackPrepared(stage);
    const point = await stage.crashPoint('coordinator', allPrepared);
    if (await point.reached(order(stage, 'order-1'))) await stage.fault('kill', 'coordinator');
    const charging = await charge(stage);
    await restartAndRecover(stage);
    await stage.refreshState();
    if (left.size === 0) await charging.ok();
  },
});

const databaseRestarts = orderScene({
  id: 'database-restarts',
  processes: [coordinator, standby, cashier],
  async run(stage) {
    const left = trackPrepared(stage);
    const point = await stage.crashPoint('coordinator', allPrepared);
    const ordering = order(stage, 'order-1');
    if (await point.reached(ordering)) {
      await stage.fault('kill', 'accounts');
      await stage.heal('kill', 'accounts');
    }
    const charging = await charge(stage);
    point.release();
    await ordering.done;
    await recover(stage, 'standby');
    await stage.refreshState();
    if (left.size === 0) await charging.ok();
  },
});

const coordinatorHangs = orderScene({
  id: 'coordinator-hangs',
  processes: [coordinator, standby, cashier],
  failing: ['naive'],
  async run(stage) {
    const left = trackPrepared(stage);
    const point = await stage.crashPoint('coordinator', allPrepared);
    const ordering = order(stage, 'order-1');
    await point.reached(ordering);
    const charging = await charge(stage);
    await recover(stage, 'standby');
    await stage.refreshState();
    // If recovery left a branch prepared, end the scene without waiting for the cashier. The branch's locks would block
    // the cashier until the coordinator resumed.
    if (left.size > 0) return;
    await charging.ok();
    point.release();
    await ordering.done;
  },
});

export const xa: Lab = defineLab({
  id: 'xa',
  track: 'transactions',
  position: 100,
  services: databases.map((id) => ({ id, kind: 'mysql', content: tables[id] })),
  clients: [
    { id: 'naive', title: text('Postgres-style', '照搬 Postgres') },
    { ...referenceClient, file: 'solution.ts' },
  ],
  starter: 'naive',
  scenes: [allOrNone, coordinatorDies, databaseRestarts, coordinatorHangs],
  meanings: {
    money: ['amount', 'balance'],
    branches: ['orders', 'payments'].map((table) => ({ table, transaction: 'id', state: 'committed' })),
  },
  search: twoPhaseSearch({
    processes: [coordinator, standby],
    watch: orderScene.defaults.watch,
    databases,
    check: checker,
  }),
});
