/** The workload on which a sender and a receiver are searched for what breaks them: payments, a refund, and a query at the end. */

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

/** As many boundaries between commands as a sender passes with three notices, or a receiver that takes them in. */
const boundaries = 30;
/** A fault that nothing ends lasts so long, ms. */
const most = 400;
/** So often something is asked for before what was struck is taken for done or not: more often than a schedule has faults. */
const tries = 5;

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

/** Only so the sender comes to give a notice up, and the receiver to find something by its query. */
const neverTold: FaultCase = { id: 'cut:discard', targets: [link], until: outage };

/** No later notice makes up for this one. */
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
    `${receiver} loses its database as it takes the last notice in.`,
    `${receiver} 处理最后一条通知时，数据库连接断了。`,
  ),
  { side: 'after' },
);

const failsAtCommit = lastNoticeFails(
  'receiver-commit-lost',
  text(
    `${receiver}'s COMMIT of the last notice never arrives.`,
    `${receiver} 处理完最后一条通知，COMMIT 却没送到数据库。`,
  ),
  { side: 'before', words: 'COMMIT' },
);

const senderDies: Scenario = {
  id: 'sender-crash',
  description: text(`${sender} dies just before it sends the last notice.`, `${sender} 正要发出最后一条通知时宕机了。`),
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

/** A sender that tries more often than this does not give up, which a scene asks of it. */
const insisting = 12;

/** The receiver has to ask on past an order of which there is no news. @param told what it has heard of before */
function missed(id: string, description: Text, told: readonly Payment[]): Scenario {
  return {
    id,
    description,
    async run(stage) {
      const harness = new NotificationHarness(stage);
      harness.startService(sender);
      for (const one of told) await harness.pay(one);
      await harness.settled().catch(unlessStuck);
      await harness.waitUntilIdle();
      await stage.fault('kill', receiver);
      const insists = harness.waitForAttempts(insisting);
      await harness.pay(payment(2));
      await Promise.race([insists, harness.settled().catch(unlessStuck)]);
      await stage.heal('kill', receiver);
      await succeeds(stage.client(receiver).ask('reconcile', {}));
      await harness.waitUntilIdle();
    },
  };
}

const oneUnpaid = missed(
  'reconcile-past-unpaid',
  text(
    `One order is not paid. Another is, while ${receiver} is down, which asks for both afterwards.`,
    `一笔订单一直没付款；另一笔在 ${receiver} 宕机期间付了款。它恢复后主动查询这两笔。`,
  ),
  [],
);

const oneKnown = missed(
  'reconcile-past-known',
  text(
    `${receiver} has heard of one payment, and is down during another. It asks for both afterwards.`,
    `${receiver} 收到了第一笔付款的通知，第二笔付款时却宕机了。它恢复后主动查询这两笔。`,
  ),
  [payment(1)],
);

/** A notice is taken in while the receiver asks for the same by itself. */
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
    faultCases: faultCasesFor({ first: [neverTold], processes: [sender, receiver], answers }),
    race,
    check: checkUnderFaults,
    run(stage, _, planned) {
      // A fault strikes the first notice. Its refund is to overtake it, but would hide what the receiver has left half done.
      const isCutShort = planned.some(
        ({ kind, from, until }) => from.process === receiver && (kind === 'kill' || (kind === 'cut' && until?.sever)),
      );
      return new Course(stage).run(payment(isCutShort ? 2 : 1));
    },
  };
}

/** The receiver's query is for what the sender has given up: it does not make up for a notice that was forgotten. */
function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const result = checkNotifications(events);
  const failed = result.outcome === 'violated' ? undefined : findFailedReconcile(events);
  if (failed) return failed;
  const query = events.findIndex((event) => event.type === 'invoke' && event.operation === 'reconcile');
  const before = events.slice(0, query);
  const isTold = before.some((event) => event.type === 'invoke' && event.operation === 'run');
  const isGivenUp = before.some(
    (event) => event.type === 'state' && rowOf<{ state: string }>('notification', event)?.state === 'given up',
  );
  if (result.outcome === 'violated' || query === -1 || !isTold || isGivenUp) return result;
  const told = checkNotifications(before);
  return told.name === 'services-disagree' ? told : result;
}

/** A notice that is pending for good is for the judge to see. */
function unlessStuck(error: unknown): void {
  if (!isWaitTimeout(error)) throw error;
}

/** One run: who dies is waited for, and what was struck is asked for again. */
class Course {
  readonly #stage: Stage;
  readonly #harness: NotificationHarness;
  readonly #tracker: ProcessTracker;
  /** The end of the last outage of the sender's database. */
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
    await this.#again(() => this.#harness.settled().catch(unlessStuck));
    await this.#harness.waitUntilIdle();
    await this.#again(() => this.#query());
    await this.#tracker.allUp();
    await this.#harness.waitUntilIdle();
  }

  /** A query may pass over what a fault keeps it from: there is a next one. */
  async #query(): Promise<void> {
    let isHindered = false;
    const unlisten = this.#stage.listen(({ type }) => {
      isHindered ||= type === 'fault' || type === 'info';
    });
    await this.#stage.client(receiver).ask('reconcile', {}).ok().finally(unlisten);
    if (isHindered) throw new Error('The query was hindered');
  }

  async #pay(one: Payment): Promise<void> {
    await this.#again(async () => {
      await this.#harness.pay(one);
      if (!this.#harness.isPaid(one)) throw new Error(`${one.order} is not paid`);
    });
  }

  /** Whatever the code does, it is asked a few times at the most. */
  async #again(act: () => Promise<void>): Promise<void> {
    for (let i = 0; i < tries; i += 1) {
      await this.#outage?.promise;
      await this.#tracker.allUp();
      const [{ status }] = await Promise.allSettled([act()]);
      if (status === 'fulfilled') return;
    }
  }
}
