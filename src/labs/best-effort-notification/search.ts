/** The fault search workload for the sender and receiver: two payments, a refund and a final reconciliation. */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { isWaitTimeout } from '../../engine/recording/wait-timeout.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import type { FaultRange } from '../../engine/search/fault-schedule.ts';
import type { Race } from '../../engine/search/interleavings.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import type { CrashPointFilter } from '../../engine/stage/crash-point.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { type Text, text } from '../../protocol/text.ts';
import {
  faultCasesFor,
  linkTargets,
  outage,
  ProcessTracker,
  selfTargets,
  succeeds,
} from '../../workloads/services/service-search.ts';
import { rowOf } from '../../workloads/services/table-rows.ts';
import { checkNotifications, findFailedReconcile } from './checker.ts';
import { link, NotificationHarness, notifyCall, receiver, sender } from './harness.ts';
import type { Payment } from './naive.ts';
import { payment } from './tables.ts';

/** The approximate number of injection points that each service reaches while handling three notifications. */
const boundaries = 30;
/** The maximum fault duration in milliseconds. */
const most = 400;
/**
 * The maximum number of attempts for each workload step. It must be greater than the number of faults in a schedule.
 */
const maxAttempts = 5;

const from = [{ when: 'crash-point', upTo: boundaries }] as const;
const until = { moments: [{ when: 'other-succeeds', operation: 'reconcile', upTo: 1 }], most } as const;
const both = selfTargets([sender, receiver]);
const accounts = `${sender}>accounts`;
const links = [...linkTargets([sender], [receiver]), ...linkTargets([receiver], [sender, 'orders'])];

const faults: readonly FaultRange[] = [
  { kind: 'kill', targets: both, from, until, weight: 3 },
  { kind: 'freeze', targets: both, from, until, weight: 2 },
  { kind: 'sever', targets: links, from, weight: 3 },
];

/**
 * An outage long enough for the sender to give up on a notification. Reconciliation must then find the missed update.
 */
const notificationOutage: FaultCase = { id: 'cut:discard', targets: [link], until: outage };

/**
 * Builds a scenario where the receiver fails to process the last notification. Using the last notification ensures that
 * a later update cannot hide the failure.
 */
const lastNoticeFails = (id: string, description: Text, where: CrashPointFilter): Scenario => ({
  id,
  description,
  async run(stage) {
    const harness = new NotificationHarness(stage);
    const begun = await stage.crashPoint(receiver, { ...where, service: 'orders' });
    void begun.hit
      .then(() => stage.fault('sever', `${receiver}>orders`))
      .catch(() => {})
      .then(() => begun.release());
    harness.startService(sender);
    await harness.pay(payment(1));
    await harness.settled();
    await harness.waitUntilIdle();
    await succeeds(stage.client(receiver).ask('reconcile', {}));
  },
});

const failsAtFirst = lastNoticeFails(
  'receiver-disconnect',
  text(
    `${receiver} loses its database connection while handling the last notification.`,
    `${receiver} 处理最后一条通知时，数据库连接断了。`,
  ),
  { side: 'after' },
);

const failsAtCommit = lastNoticeFails(
  'receiver-commit-lost',
  text(
    `${receiver}'s COMMIT for the last notification never reaches the database.`,
    `${receiver} 处理完最后一条通知，COMMIT 却没送到数据库。`,
  ),
  { side: 'before', words: 'COMMIT' },
);

const senderDies: Scenario = {
  id: 'sender-crash',
  description: text(
    `${sender} crashes just before sending the last notification.`,
    `${sender} 正要发出最后一条通知时宕机了。`,
  ),
  async run(stage) {
    const harness = new NotificationHarness(stage);
    const sending = await stage.crashPoint(sender, { side: 'before', operation: notifyCall });
    harness.startService(sender);
    const paid = harness.pay(payment(1));
    await Promise.race([sending.hit, paid.then(() => harness.settled().catch(unlessStuck))]);
    await harness.restartSender();
    harness.startService(sender);
    await harness.settled().catch(unlessStuck);
    await harness.waitUntilIdle();
    await succeeds(stage.client(receiver).ask('reconcile', {}));
  },
};

/**
 * Scenarios stop waiting for the sender after this many attempts. They do not enforce the retry limit, because a
 * separate scene tests it.
 */
const attemptLimit = 12;

/**
 * Builds a scenario where the receiver misses the second order's payment. Reconciliation must find that payment even
 * though the first order is already up to date.
 * @param notified the payments whose notifications are delivered before the receiver goes down
 */
function missed(id: string, description: Text, notified: readonly Payment[]): Scenario {
  return {
    id,
    description,
    async run(stage) {
      const harness = new NotificationHarness(stage);
      harness.startService(sender);
      for (const one of notified) await harness.pay(one);
      await harness.settled().catch(unlessStuck);
      await harness.waitUntilIdle();
      await stage.fault('kill', receiver);
      const keepsRetrying = harness.waitForAttempts(attemptLimit);
      await harness.pay(payment(2));
      await Promise.race([keepsRetrying, harness.settled().catch(unlessStuck)]);
      await stage.heal('kill', receiver);
      await succeeds(stage.client(receiver).ask('reconcile', {}));
      await harness.waitUntilIdle();
    },
  };
}

const oneUnpaid = missed(
  'reconcile-past-unpaid',
  text(
    `One order stays unpaid, and another is paid while ${receiver} is down. The service then reconciles both orders.`,
    `一笔订单一直没付款；另一笔在 ${receiver} 宕机期间付了款。它恢复后主动查询这两笔。`,
  ),
  [],
);

const oneKnown = missed(
  'reconcile-past-known',
  text(
    `${receiver} is notified of one payment but is down when the next one is made. It then reconciles both orders.`,
    `${receiver} 收到了第一笔付款的通知，第二笔付款时却宕机了。它恢复后主动查询这两笔。`,
  ),
  [payment(1)],
);

/** The receiver handles a notification while it is reconciling the same payment. */
const race: Race = {
  contenders: [
    { process: receiver, during: 'reconcile' },
    { process: receiver, during: 'notify' },
  ],
  commands: 3,
  start: { side: 'after', operation: 'call payment', words: payment(1).order },
  async run(stage, started) {
    const harness = new NotificationHarness(stage);
    await harness.pay(payment(1));
    const asking = succeeds(stage.client(receiver).ask('reconcile', {}));
    await Promise.race([started, asking]);
    harness.startService(sender);
    await Promise.all([asking, harness.settled()]);
    await harness.waitUntilIdle();
  },
};

export function notificationSearch(base: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const answers = [...links.map(({ target }) => target), accounts];
  return {
    ...base,
    faults,
    supervised: [sender],
    scenarios: [failsAtFirst, failsAtCommit, senderDies, oneUnpaid, oneKnown],
    faultCases: faultCasesFor({ first: [notificationOutage], processes: [sender, receiver], answers }),
    race,
    check: checkUnderFaults,
    run(stage, _, planned) {
      // Faults affect the first order's notification, so refunding that order tests out-of-order delivery. However, a
      // fault that interrupts the receiver may leave the first order partially updated. In that case, refund the second
      // order instead so that the partial update remains visible.
      const isCutShort = planned.some(
        ({ kind, from, until }) => from.process === receiver && (kind === 'kill' || (kind === 'cut' && until?.sever)),
      );
      return new WorkloadRun(stage).run(payment(isCutShort ? 2 : 1));
    },
  };
}

/**
 * Checks a fault search run. Losing a notification is a violation even if reconciliation later repairs the order.
 * Reconciliation is intended only for notifications whose retries were exhausted.
 */
function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkNotifications(events);
  const failed = result.outcome === 'violated' ? undefined : findFailedReconcile(events);
  if (failed) return failed;
  const query = events.findIndex((event) => event.type === 'invoke' && event.operation === 'reconcile');
  const before = events.slice(0, query);
  const senderStarted = before.some((event) => event.type === 'invoke' && event.operation === 'run');
  const isGivenUp = before.some(
    (event) => event.type === 'state' && rowOf<{ state: string }>('notification', event)?.state === 'given up',
  );
  if (result.outcome === 'violated' || query === -1 || !senderStarted || isGivenUp) return result;
  const notified = checkNotifications(before);
  return notified.name === 'services-disagree' ? notified : result;
}

/** Ignores a wait timeout, so that the checker can report a notification that stays pending. */
function unlessStuck(error: unknown): void {
  if (!isWaitTimeout(error)) throw error;
}

/**
 * Runs the workload once. After a fault, it waits for any crashed processes to restart and then retries the interrupted
 * step.
 */
class WorkloadRun {
  readonly #stage: Stage;
  readonly #harness: NotificationHarness;
  readonly #tracker: ProcessTracker;
  /** Resolves when the latest outage of the sender's database ends. */
  #outage: PromiseWithResolvers<void> | undefined;

  constructor(stage: Stage) {
    this.#stage = stage;
    this.#harness = new NotificationHarness(stage);
    this.#tracker = new ProcessTracker(stage);
    stage.listen((event) => {
      if (event.type !== 'fault' || event.fault !== 'cut' || event.target !== accounts) return;
      this.#outage?.resolve();
      if (event.phase === 'begin') this.#outage = Promise.withResolvers();
    });
  }

  async run(refunded: Payment): Promise<void> {
    this.#tracker.keepRunning(sender, () => this.#stage.client(sender).ask('run', {}));
    for (const one of [payment(1), payment(2)]) await this.#pay(one);
    if (this.#harness.isPaid(refunded)) {
      await this.#tracker.allUp();
      await this.#harness.refund(refunded).catch(() => {});
    }
    await this.#retry(() => this.#harness.settled().catch(unlessStuck));
    await this.#harness.waitUntilIdle();
    await this.#retry(() => this.#query());
    await this.#tracker.allUp();
    await this.#harness.waitUntilIdle();
  }

  /** Runs `reconcile`. If a fault may have caused it to skip orders, this method throws so that the caller retries. */
  async #query(): Promise<void> {
    let isInterrupted = false;
    const unlisten = this.#stage.listen(({ type }) => {
      isInterrupted ||= type === 'fault' || type === 'info';
    });
    await this.#stage.client(receiver).ask('reconcile', {}).ok().finally(unlisten);
    if (isInterrupted) throw new Error('Reconciliation was interrupted by a fault or a timeout');
  }

  async #pay(one: Payment): Promise<void> {
    await this.#retry(async () => {
      await this.#harness.pay(one);
      if (!this.#harness.isPaid(one)) throw new Error(`${one.order} is not paid`);
    });
  }

  /** Retries `act` until it succeeds, making at most `maxAttempts` attempts. */
  async #retry(act: () => Promise<void>): Promise<void> {
    for (let i = 0; i < maxAttempts; i += 1) {
      await this.#outage?.promise;
      await this.#tracker.allUp();
      const [{ status }] = await Promise.allSettled([act()]);
      if (status === 'fulfilled') return;
    }
  }
}
