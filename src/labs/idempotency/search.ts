/**
 * The fault search workload for the payment service. It sends two concurrent requests for each payment, and retries
 * every payment at the end of the run.
 */

import type { CheckResult } from '../../checkers/core/check-result.ts';
import { operationsOf } from '../../checkers/core/operations.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import type { Operation, Stage } from '../../engine/stage/stage.ts';
import type { HistoryEvent } from '../../protocol/history.ts';
import { text } from '../../protocol/text.ts';
import { shop } from '../../workloads/orders/shop-databases.ts';
import { longDelay } from '../../workloads/services/service-scenarios.ts';
import { faultCasesFor, ProcessTracker, processFaults } from '../../workloads/services/service-search.ts';
import { waitForCommands } from '../../workloads/services/wait-for-events.ts';
import type { Answer, Payment } from './charge.ts';
import { checkIdempotency } from './checker.ts';
import { balancerName, instances } from './instances.ts';
import { overlapPayments } from './overlapping-payments.ts';
import { completedRequests } from './payment-history.ts';

const [faulted, other] = instances;
/**
 * The maximum number of times to retry each payment at the end of a run. It must be greater than the number of faults
 * in a schedule.
 */
const maxAttempts = 5;
/** Approximate number of injection points in an instance during one payment. */
const boundaries = 12;
const stores = [`${faulted}>accounts`, `${faulted}>redis`];

/**
 * Builds the lab's fault search.
 * @param pay sends a payment request to the load balancer
 */
export function paymentSearch(
  base: Pick<LabSearch, 'processes' | 'watch'>,
  payments: readonly [Payment, Payment],
  pay: (stage: Stage, payment: Payment) => Operation,
): LabSearch {
  const [first, second] = payments;
  const cheaper = { ...first, amount: 1 };
  const twice = payments.map((payment) => [payment, payment]);
  // The load balancer is round-robin, so every instance receives both payments concurrently.
  const crowd = payments
    .map((payment) => ({ ...payment, key: `${payment.key}0`, order: `${payment.order}0`, amount: 1 }))
    .flatMap((payment) => instances.map(() => payment));
  /** Sends each round's payments concurrently. After the last round, retries every payment. */
  const run = async (stage: Stage, rounds: readonly (readonly Payment[])[]): Promise<void> => {
    const tracker = new ProcessTracker(stage);
    for (const round of rounds) await Promise.all(round.map((one) => tracker.runWhenUp(() => pay(stage, one))));
    for (const payment of new Set(rounds.flat())) {
      for (let i = 0; i < maxAttempts; i += 1) {
        await tracker.allUp();
        if (await isAnswered(pay(stage, payment))) break;
      }
    }
  };
  return {
    ...base,
    faults: processFaults(faulted, { boundaries, links: ['accounts'] }),
    faultCases: faultCasesFor({
      processes: [faulted],
      callers: [balancerName],
      answers: [...stores, `${balancerName}>${faulted}`],
    }),
    check: checkUnderFaults,
    scenarios: [
      {
        id: 'late-retry',
        description: text('A payment is retried several seconds later.', '过了几秒，同一笔付款又请求了一次。'),
        async run(stage) {
          await run(stage, [[first]]);
          await longDelay(stage);
          await run(stage, [[second], [first]]);
        },
      },
      {
        id: 'key-reuse',
        description: text(
          'A key is reused with a different amount, then for a different order, and finally for a retry of the original request.',
          '同一个键先换了金额来了一次，又换了订单来了一次，最后原样再来一次。',
        ),
        async run(stage) {
          for (const payment of [first, cheaper, { ...first, order: second.order }, first])
            await isAnswered(pay(stage, payment));
        },
      },
      {
        id: 'concurrent-key-reuse',
        description: text(
          'While an instance is processing a payment, it receives the same key with a different amount.',
          '一个实例正在处理付款，又收到了同一个键、另一个金额的请求。',
        ),
        async run(stage) {
          const point = await stage.crashPoint(faulted, { side: 'before', during: 'pay' });
          const both = waitForCommands(stage, faulted, ['pay'], 2);
          // After one request per instance, the load balancer is back at the first instance.
          const running = run(stage, [[...instances.map(() => first), cheaper]]);
          await Promise.race([both, running]);
          point.release();
          await running;
        },
      },
      {
        id: 'retry-after-decline',
        description: text(
          'A payment is declined for insufficient funds and then retried.',
          '余额不够付这笔款，它又被请求了一次。',
        ),
        run: (stage) => run(stage, [[{ ...first, amount: 2 * shop.balances.ann }]]),
      },
      {
        id: 'concurrent-payments',
        description: text('Ann pays for two orders at once.', 'Ann 同时为两个订单付款。'),
        run: (stage) =>
          overlapPayments(
            stage,
            () => pay(stage, first),
            () => pay(stage, second),
          ),
      },
    ],
    race: {
      contenders: [{ process: faulted }, { process: other }],
      commands: 4,
      symmetric: true,
      run: (stage) => run(stage, twice.slice(0, 1)),
    },
    async run(stage, _, faults) {
      // Send the completed payment to every instance, regardless of which instance handled it first.
      const again = instances.map(() => [first]);
      if (faults.length === 0) return run(stage, [...twice, crowd, ...again]);
      // Send a concurrent duplicate of the first payment only during a freeze. With other faults, a successful
      // duplicate would hide the state that the failed request left behind.
      const duplicates: Promise<boolean>[] = [];
      stage.listen((event) => {
        if (event.type === 'fault' && event.fault === 'freeze' && event.phase === 'begin')
          duplicates.push(isAnswered(pay(stage, first)));
      });
      await run(stage, [...twice.with(0, [first]), ...again]);
      await Promise.all(duplicates);
    },
  };
}

/** Returns whether a payment request got a response other than a server error. */
async function isAnswered({ done }: Operation): Promise<boolean> {
  const end = await done.catch(() => undefined);
  return end?.type === 'ok' && (end.value as Answer).status < 500;
}

/** Runs `checkIdempotency`, ignoring server errors for payments that were retried afterward. */
function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const all = completedRequests(operationsOf(events));
  const lastByKey = new Map(all.map((one) => [one.payment.key, one]));
  const retriedErrors = all.filter((one) => one.answer.status >= 500 && lastByKey.get(one.payment.key) !== one);
  const unanswered = new Set(retriedErrors.map(({ op }) => op));
  return checkIdempotency(events.filter((event) => !(event.type === 'ok' && unanswered.has(event.op))));
}
