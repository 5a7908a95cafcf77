import { text } from '../../common/text/text.ts';
import { defineLab, naiveClient, referenceClient, sceneFactory } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { order, recover, restartAndRecover } from '../../course/workloads/orders/coordinator-requests.ts';
import { shopDatabases } from '../../course/workloads/orders/shop-databases.ts';
import { waitForCompletion, waitUntilBlocked } from '../../course/workloads/services/wait-for-events.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import { challenges } from './challenges.ts';
import { checkOrderCompleted, checkOrders } from './checker.ts';
import { meanings } from './display-hints.ts';
import { tccSearch } from './search.ts';
import { tables } from './tables.ts';

const file = 'tcc/services.ts';
const operations = ['try', 'confirm', 'cancel'] as const;

/** The process that runs the code under test. The lab provides the coordinator and the other services. */
const accountService = part('account-service', { part: 'accountService', operations, reaches: ['accounts'] });
const stockService = part('stock-service', { part: 'stockService', file, operations, reaches: ['inventory'] });
const orderService = part('order-service', { part: 'orderService', file, operations, reaches: ['orders'] });
const services = [accountService, stockService, orderService];

/** The coordinator keeps its log in the `orders` database. */
const coordinator = part('coordinator', {
  file: 'tcc/coordinator.ts',
  operations: ['order', 'recover'],
  reaches: ['orders'],
  calls: services.map(({ name }) => name),
  // This timeout is long enough for a slow machine. Scenes do not rely on the timeout, because they make a call fail by
  // dropping its connection.
  callLimit: 5000,
});
const link = 'coordinator>account-service';
/** Call timeout during a fault search, in milliseconds. It limits the wait for a frozen or unreachable service. */
const searchCallLimit = 300;

const orderScene = sceneFactory({
  processes: [coordinator, ...services],
  watch: ['orders', 'tcc', 'stock', 'shipment', 'account', 'payment'],
  check: checkOrders,
});

/**
 * The crash point just before the coordinator sends Confirm to the account service. By then, every Try has succeeded
 * and the decision has been logged.
 */
const beforeConfirm: CrashPointFilter = { side: 'before', operation: 'call confirm', service: 'account-service' };

const refused = orderScene({
  id: 'refused',
  brokenAnyway: true,
  failing: ['naive'],
  async run(stage) {
    const decided = await stage.crashPoint('coordinator', beforeConfirm);
    // Ann has 100.00, and each order costs 75.00. The second order is refused because the first has already reserved
    // the money.
    const first = order(stage, 'order-1', 3);
    await decided.reached(first);
    await order(stage, 'order-2', 3).ok();
    decided.release();
    await first.ok();
  },
  check: (events) => checkOrderCompleted(events, 'order-1'),
});

/**
 * Pauses the account service at the given crash point during a Try. The function then drops the coordinator's
 * connection to the service, which makes the coordinator cancel the order.
 */
async function cancelledAt(
  stage: Stage,
  where: CrashPointFilter,
  until: (ordering: Operation) => Promise<unknown>,
): Promise<void> {
  const tried = waitForCompletion(stage, 'account-service', 'try');
  const point = await stage.crashPoint('account-service', where);
  const ordering = order(stage, 'order-1');
  if (await point.reached(ordering)) {
    const moment = until(ordering);
    await stage.fault('sever', link);
    await moment;
    point.release();
    await tried;
  }
  await ordering.ok();
  // Let the coordinator finish any transaction that is still open.
  await recover(stage);
}

const lateTry = orderScene({
  id: 'late-try',
  failing: ['naive', 'recorded'],
  // Pause the Try request before its first SQL statement. Resume it after every service has canceled the order.
  run: (stage) => cancelledAt(stage, { side: 'before', service: 'accounts' }, (ordering) => ordering.ok()),
});

const cancelBesideTry = orderScene({
  id: 'cancel-beside-try',
  watch: [...orderScene.defaults.watch, 'waiting/'],
  failing: ['recorded'],
  // Pause the Try request after it reserves the money but before it commits. Resume it once the Cancel request has
  // finished or is waiting for a lock.
  run: (stage) =>
    cancelledAt(stage, { side: 'after', service: 'accounts', words: 'update account' }, (ordering) =>
      Promise.race([
        waitForCompletion(stage, 'account-service', 'cancel'),
        waitUntilBlocked(stage, 'account-service'),
        ordering.done,
      ]),
    ),
});

/** Restarts the account service if it was killed, waits for the order to finish, and runs recovery. */
async function restartAndFinish(stage: Stage, ordering: Operation): Promise<void> {
  await stage.heal('kill', 'account-service');
  await ordering.ok();
  await recover(stage);
}

const deadService = orderScene({
  id: 'dead-service',
  failing: ['naive'],
  async run(stage) {
    // Crash in the middle of a Confirm.
    const decided = await stage.crashPoint('coordinator', beforeConfirm);
    const first = order(stage, 'order-1');
    if (await decided.reached(first)) {
      const paying = await stage.crashPoint('account-service', {
        side: 'after',
        service: 'accounts',
        words: 'update account',
      });
      decided.release();
      if (await paying.reached(first)) await stage.fault('kill', 'account-service');
    }
    await restartAndFinish(stage, first);

    // Kill the account service after it commits a Confirm, but before the coordinator receives the response.
    const again = await stage.crashPoint('coordinator', beforeConfirm);
    const second = order(stage, 'order-2');
    if (await again.reached(second)) {
      const confirmed = waitForCompletion(stage, 'account-service', 'confirm');
      await stage.fault('hold', link);
      again.release();
      await confirmed;
      await stage.fault('kill', 'account-service');
      await stage.fault('sever', link);
      await stage.heal('hold', link);
    }
    await restartAndFinish(stage, second);
  },
});

const deadCoordinator = orderScene({
  id: 'dead-coordinator',
  failing: ['naive'],
  async run(stage) {
    const points: readonly CrashPointFilter[] = [
      // One of the three services has confirmed.
      { side: 'after', operation: 'call confirm' },
      // Every Try has succeeded, but no decision is logged yet.
      { side: 'after', operation: 'call try', nth: services.length },
    ];
    for (const [i, where] of points.entries()) {
      const point = await stage.crashPoint('coordinator', where);
      const ordering = order(stage, `order-${i + 1}`);
      if (await point.reached(ordering)) await stage.fault('kill', 'coordinator');
      await ordering.done;
      await restartAndRecover(stage);
    }
  },
  check: (events) => checkOrderCompleted(events, 'order-1'),
});

export const tcc: Lab = defineLab({
  id: 'tcc',
  track: 'transactions',
  position: 110,
  services: shopDatabases(undefined, tables),
  clients: [
    naiveClient,
    { id: 'recorded', title: text('with a branch log', '加操作记录') },
    { ...referenceClient, pattern: 'tcc-participant.ts' },
  ],
  starter: 'naive',
  scenes: [refused, lateTry, cancelBesideTry, deadService, deadCoordinator],
  challenges: challenges(orderScene.defaults),
  search: tccSearch({
    processes: [{ ...coordinator, callLimit: searchCallLimit }, ...services],
    watch: orderScene.defaults.watch,
  }),
  meanings,
});
