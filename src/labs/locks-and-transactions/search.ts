/** The fault search for the shop. */

import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkSales } from './checker.ts';
import type { Purchase } from './purchase.ts';
import { instances, processes, shopSchema, watch } from './shop.ts';

const [faulted, other] = instances;
/** More books than any generated script buys. */
const books = 1000;

const purchase = (n: number): Purchase => ({
  order: `order-${n}`,
  customer: n % 2 === 1 ? 'ann' : 'bob',
  product: 'book',
  quantity: 1 + (n % 3),
});

const workload: Workload<Purchase> = {
  inputs: {
    ordinary: { description: text('a purchase', '一次购买'), generate: purchase },
    scarce: {
      description: text('a purchase of the last poster', '购买最后一张海报的请求'),
      generate: (n) => ({ ...purchase(n), product: 'poster', quantity: 1 }),
    },
    excessive: {
      description: text('a purchase that exceeds the stock', '数量超过库存的购买请求'),
      generate: (n) => ({ ...purchase(n), quantity: books + 1 }),
    },
    invalid: {
      description: text('a purchase without a customer', '缺少顾客的购买请求'),
      generate: (n) => ({ ...purchase(n), customer: '' }),
    },
  },
  // Requests alternate between the instances, so every second request runs into whatever a fault has left behind.
  steps: [['ordinary'], ['ordinary'], ['excessive'], ['ordinary'], ['invalid'], ['ordinary']],
  horizon: twelveHours,
  contract: {
    served(request) {
      // The checker verifies that the status is the right one.
      const { customer } = request.invoke.value as Purchase;
      return customer === '' ? undefined : resultField(request, 'status') !== undefined;
    },
  },
  start({ stage }) {
    let sent = 0;
    return {
      send: (one) => stage.client(sent++ % 2 === 0 ? faulted : other).ask('buy', one),
      probe: (one) => stage.client(faulted).ask('buy', one),
    };
  },
};

/**
 * Exhausts any limit on contention. A purchase that holds no lock loses a conflict at every attempt, and one that holds
 * a lock keeps it for as long as another purchase is willing to wait.
 */
const contention: FaultCase = {
  id: 'stop:long',
  meanwhile: ['another'],
  repeats: 120,
  until: { patient: true, fastForward: true, most: 6000 },
  appliesAt: ({ side, command }) => side === 'after' && ['SELECT', 'UPDATE'].some((verb) => command.startsWith(verb)),
};

export const purchaseSearch: LabSearch = {
  ...withServiceFaults({ processes, workload, faulted: [faulted], cases: [contention] }),
  watch,
  content: () => shopSchema(books),
  check: checkSales,
  race: {
    contenders: [{ process: faulted }, { process: other }],
    commands: 3,
    symmetric: true,
    run: (_stage, _started, requests) => Promise.all([requests.send('scarce'), requests.send('scarce')]),
  },
};
