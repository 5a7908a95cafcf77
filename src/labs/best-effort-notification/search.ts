/** The fault search for the sender and receiver. */

import { setTimeout as delay } from 'node:timers/promises';
import { runModelOf } from '../../common/run-model/run-model.ts';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { drain, draining } from '../../course/workloads/messaging/drain.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import type { Race } from '../../engine/search/interleavings.ts';
import type { Scenario } from '../../engine/search/scenario.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { succeeds } from '../../engine/search/workload/process-tracker.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';
import { checkUnderFaults } from './checker.ts';
import { link, NotificationHarness, notifyCall, receiver, sender } from './harness.ts';
import { paymentModel, type State, situations } from './model.ts';
import type { Asked } from './payment-calls.ts';
import { abandonedOrders, checkRetries, maxAttempts } from './retry-checker.ts';
import { payment } from './tables.ts';

type Request = { readonly action: 'place' | 'pay' | 'refund' | 'reconcile'; readonly order: string };

const request = (action: Request['action'], n: number): Request => ({ action, order: `order-${n}` });

const workload: Workload<Request, State, Asked> = {
  model: paymentModel,
  situations,
  inputs: {
    refund: {
      description: text('a refund', '一笔退款'),
      dependent: true,
      generate(n, earlier) {
        const latest = new Map(earlier.map((one) => [one.order, one]));
        const paid = [...latest.values()].findLast(({ action }) => action === 'pay');
        return paid ? { ...paid, action: 'refund' } : request('pay', n);
      },
    },
    unpaid: { description: text('an unpaid order', '一笔未付款的订单'), generate: (n) => request('place', n) },
    ordinary: { description: text('a payment', '一笔付款'), generate: (n) => request('pay', n) },
  },
  boundaryInputs: {
    reconcile: { description: text('a reconciliation', '一次对账'), generate: (n) => request('reconcile', n) },
  },
  // Faults hit the first payment. Refunding it would hide the damage.
  steps: [['ordinary'], ['ordinary'], ['refund']],
  background: [sender],
  redelivered: { [receiver]: ['notify'] },
  ...draining,
  contract: {
    served: ({ invoke, completion }) =>
      /^(pay|refund)$/.test(invoke.operation) ? completion.type === 'ok' : undefined,
  },
  start({ stage }) {
    const harness = new NotificationHarness(stage);
    const payments = new Map<string, Promise<unknown>>();
    let isReconciled = false;
    const perform = async ({ action, order }: Request): Promise<unknown> => {
      if (action === 'reconcile') return stage.client(receiver).ask(action, {}).done;
      if (action === 'refund') return (await payments.get(order)) && stage.client(sender).ask(action, { order }).done;
      const payment = { order, customer: 'ann', amount: 10 };
      await stage.client('storefront').ask('place', payment).ok();
      return action === 'pay' && (await stage.client(sender).ask(action, payment).done).type === 'ok';
    };
    return {
      send(one) {
        const done = perform(one);
        payments.set(one.order, done);
        return done;
      },
      // Reconciliation would hide a lost notification, so it runs only after the sender has done its part.
      async settle() {
        const owed = (): number => {
          const { outdated } = harness;
          const abandoned = outdated.length > 0 ? abandonedOrders(stage.history()) : undefined;
          return outdated.filter((id) => !abandoned?.has(id)).length;
        };
        await drain(stage, () => harness.pending + owed());
        await harness.waitUntilIdle();
        if (owed() > 0 || (isReconciled && harness.outdated.length === 0)) return;
        isReconciled = true;
        await harness.reconcile();
      },
    };
  },
};

/** The sender gives up on some notifications, so reconciliation finds orders in every combination of states. */
const longOutage: FaultCase = {
  id: 'cut:refuse',
  nth: 3,
  until: { tries: 40, most: 1500 },
  appliesAt: ({ operation, during }) => operation === notifyCall && during !== 'refund',
  script: () => ({
    id: 'mixed',
    description: text(
      'Two payments are notified before further requests arrive.',
      '两笔付款通知成功后，又有请求到达。',
    ),
    steps: [['ordinary'], ['ordinary'], 'settle', ['refund'], ['unpaid'], ['ordinary']],
  }),
};

/** The receiver handles a notification while it is reconciling the same payment. */
const race: Race = {
  contenders: [
    { process: receiver, during: 'reconcile' },
    { process: receiver, during: 'notify' },
  ],
  commands: 3,
  start: { side: 'after', operation: 'call payment', words: 'order-1' },
  async run(stage, started, requests) {
    const harness = new NotificationHarness(stage);
    const notifying = await stage.crashPoint(sender, { side: 'before', operation: notifyCall });
    await Promise.race([notifying.hit, requests.send('ordinary')]);
    const reconciling = succeeds(stage.client(receiver).ask('reconcile', {}));
    await Promise.race([started, reconciling]);
    notifying.release();
    await reconciling;
    await harness.waitUntilIdle();
  },
};

/** Intervals that are counted from the original due time have all passed by the time the sender starts. */
const lateSender: Scenario = {
  id: 'late-sender',
  description: text(
    'The sender starts a second after a payment, while the receiver is down.',
    '付款一秒之后发送方才启动，而接收方处于宕机状态。',
  ),
  async run(stage) {
    const harness = new NotificationHarness(stage);
    await stage.fault('kill', receiver);
    await harness.pay(payment(1));
    await delay(1000, undefined, { signal: stage.signal });
    harness.startService(sender);
    await Promise.race([harness.waitForAttempts(maxAttempts + 1), harness.settled()]);
    await stage.heal('kill', receiver);
    await harness.reconcile();
    await harness.waitUntilIdle();
  },
  check: (events) => checkRetries(events, runModelOf(events).named('run')[0]?.from),
};

export function notificationSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const file = 'best-effort-notification/storefront.ts';
  const storefront = part('storefront', { file, operations: ['place'], reaches: ['orders'] });
  return {
    ...withServiceFaults({ processes: [...processes, storefront], workload, cases: [longOutage] }),
    watch,
    supervised: [sender],
    bestEffort: [link],
    race,
    scenarios: [lateSender],
    check: checkUnderFaults,
  };
}
