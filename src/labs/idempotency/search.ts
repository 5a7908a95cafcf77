/** The workload on which a payment service is searched for what breaks it: payments are asked for twice at once, and again in the end. */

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
/** More often than a schedule has faults: so often a payment is asked for in the end, until it is answered. */
const tries = 5;
/** As many boundaries as an instance has with one payment. */
const boundaries = 12;
const stores = [`${faulted}>accounts`, `${faulted}>redis`];

/** @param pay asks the balancer for a payment */
export function paymentSearch(
  base: Pick<LabSearch, 'processes' | 'watch'>,
  payments: readonly [Payment, Payment],
  pay: (stage: Stage, payment: Payment) => Operation,
): LabSearch {
  const [first, second] = payments;
  const cheaper = { ...first, amount: 1 };
  const twice = payments.map((payment) => [payment, payment]);
  // The balancer goes round, so each instance is asked for all of these at once.
  const crowd = payments
    .map((payment) => ({ ...payment, key: `${payment.key}0`, order: `${payment.order}0`, amount: 1 }))
    .flatMap((payment) => instances.map(() => payment));
  /** @param rounds what is asked for at once */
  const run = async (stage: Stage, rounds: readonly (readonly Payment[])[]): Promise<void> => {
    const tracker = new ProcessTracker(stage);
    for (const round of rounds) await Promise.all(round.map((one) => tracker.runWhenUp(() => pay(stage, one))));
    for (const payment of new Set(rounds.flat())) {
      for (let i = 0; i < tries; i += 1) {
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
        description: text('A payment is asked for again, seconds later.', '过了几秒，同一笔付款又请求了一次。'),
        async run(stage) {
          await run(stage, [[first]]);
          await longDelay(stage);
          await run(stage, [[second], [first]]);
        },
      },
      {
        id: 'key-reuse',
        description: text(
          'A key comes with another amount, for another order, and then as it was.',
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
          'While an instance is at a payment, it gets the same key with another amount.',
          '一个实例正在处理付款，又收到了同一个键、另一个金额的请求。',
        ),
        async run(stage) {
          const point = await stage.crashPoint(faulted, { side: 'before', during: 'pay' });
          const both = waitForCommands(stage, faulted, ['pay'], 2);
          // Once round, and the balancer is at the same instance again.
          const running = run(stage, [[...instances.map(() => first), cheaper]]);
          await Promise.race([both, running]);
          point.release();
          await running;
        },
      },
      {
        id: 'retry-after-decline',
        description: text(
          'There is not enough money for a payment, and it is asked for again.',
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
      // Whichever instance had it first: each is asked for a payment that is made.
      const again = instances.map(() => [first]);
      if (faults.length === 0) return run(stage, [...twice, crowd, ...again]);
      // The first has a twin only when it stands still: one that gets through hides what a request leaves behind that has failed.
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

/** Whether a payment was answered, and not with an error. */
async function isAnswered({ done }: Operation): Promise<boolean> {
  const end = await done.catch(() => undefined);
  return end?.type === 'ok' && (end.value as Answer).status < 500;
}

/** As always, but an error is no answer while the payment is asked for once more. */
function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const all = completedRequests(operationsOf(events));
  const lastByKey = new Map(all.map((one) => [one.payment.key, one]));
  const given = all.filter((one) => one.answer.status >= 500 && lastByKey.get(one.payment.key) !== one);
  const unanswered = new Set(given.map(({ op }) => op));
  return checkIdempotency(events.filter((event) => !(event.type === 'ok' && unanswered.has(event.op))));
}
