/** The fault search for the payment service. */

import type { HistoryEvent } from '../../common/protocol/history.ts';
import { operationsOf } from '../../common/run-model/operations.ts';
import { type Text, text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { shop } from '../../course/workloads/orders/shop-databases.ts';
import { maxAttempts } from '../../course/workloads/services/service-search.ts';
import type { CheckResult } from '../../engine/checkers/core/check-result.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { same } from '../../engine/search/workload/script.ts';
import { type Input, twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import type { Answer, Payment } from './charge.ts';
import { checkIdempotency } from './checker.ts';
import { balancerName, instances } from './instances.ts';
import { completedRequests } from './payment-history.ts';

const [faulted, other] = instances;
const payment = (n: number): Payment => ({
  key: `key-${n}`,
  order: `order-${n}`,
  customer: 'ann',
  amount: 10 + (n % 50),
});

/** Reuses the key of the latest affordable payment, because a declined payment does not have to keep its key. */
const reused = (description: Text, field: 'amount' | 'order'): Input<Payment> => ({
  description,
  dependent: true,
  generate(n, earlier) {
    const original = earlier.findLast((one, i) => one.key === `key-${i + 1}` && one.amount < shop.balances.ann);
    return { ...(original ?? payment(n)), [field]: payment(n)[field] };
  },
});

const workload: Workload<Payment> = {
  inputs: {
    otherAmount: reused(text('the same key with another amount', '同一个键、不同金额的请求'), 'amount'),
    otherOrder: reused(text('the same key for another order', '同一个键、不同订单的请求'), 'order'),
    ordinary: { description: text('a payment', '一笔付款'), generate: payment },
    declined: {
      description: text('a payment that Ann cannot afford', '一笔余额不足的付款'),
      generate: (n) => ({ ...payment(n), amount: 2 * shop.balances.ann }),
    },
  },
  // The load balancer is round-robin, so every instance receives a duplicate.
  steps: [['ordinary'], ...instances.map(() => [same])],
  repeatable: true,
  horizon: twelveHours,
  contract: { served: (one) => (one.invoke.process === faulted ? resultField(one, 'status') === 201 : undefined) },
  start({ stage }) {
    const unanswered = new Set<Payment>();
    const send = async (one: Payment): Promise<void> => {
      const { type, value } = await stage.client(balancerName).ask('pay', one).done;
      if (type === 'ok' && isFinal(value as Answer)) unanswered.delete(one);
      else unanswered.add(one);
    };
    return {
      send,
      probe: (one) => stage.client(faulted).ask('pay', one),
      async settle() {
        for (let i = 0; i < maxAttempts; i++) for (const one of [...unanswered]) await send(one);
      },
    };
  },
};

/** Adds a customer who has money and pays for nothing, so that a debit of the wrong accounts becomes visible. */
const withBystander = (content: string): string => content.replace("('shop',", `('bob', ${shop.balances.ann}), $&`);

export function paymentSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    ...withServiceFaults({ processes, workload, faulted: [faulted] }),
    watch,
    content: withBystander,
    check: checkUnderFaults,
    race: {
      contenders: [{ process: faulted }, { process: other }],
      commands: 4,
      symmetric: true,
      run: (_stage, _started, requests) => Promise.all([requests.send('ordinary'), requests.send(same)]),
    },
  };
}

export const isFinal = ({ status }: Answer): boolean => status < 500 && status !== 409;

/** Runs `checkIdempotency`, ignoring temporary errors for payments that were retried afterward. */
export function checkUnderFaults(events: readonly HistoryEvent[]): CheckResult {
  const all = completedRequests(operationsOf(events));
  const latest = new Map(all.map((one) => [JSON.stringify(one.payment), one]));
  const retriedErrors = all.filter((one) => !isFinal(one.answer) && latest.get(JSON.stringify(one.payment)) !== one);
  const unanswered = new Set(retriedErrors.map(({ op }) => op));
  return checkIdempotency(
    events.map((one) => (one.type === 'ok' && unanswered.has(one.op) ? { ...one, type: 'info' } : one)),
  );
}
