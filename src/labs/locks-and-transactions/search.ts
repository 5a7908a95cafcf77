/** The fault search for the shop. */
import { resultField } from '../../checkers/core/contract.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { text } from '../../protocol/text.ts';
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
      const { customer, product, quantity } = request.invoke.value as Purchase;
      const isOrdinary = customer !== '' && product === 'book' && quantity <= books;
      return isOrdinary ? resultField(request, 'status') === 'sold' : undefined;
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

export const purchaseSearch: LabSearch = {
  ...withServiceFaults({ processes, workload, faulted: [faulted] }),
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
