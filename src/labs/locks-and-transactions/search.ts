/** The fault search for the shop. */

import type { LabSearch } from '../../course/lab-search.ts';
import { resultField } from '../../engine/checkers/core/contract.ts';
import { part } from '../../engine/processes/process-spec.ts';
import type { FaultCase } from '../../engine/search/fault-case-plan.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkSales } from './checker.ts';
import { boundaryInputs, inputs, type State, salesModel, situations } from './model.ts';
import type { Purchase } from './purchase.ts';
import { instances, processes, shopSchema, watch } from './shop.ts';

const [faulted, other] = instances;
const stocktaker = part('stocktaker', {
  operations: ['count'],
  reaches: ['postgres'],
  file: 'locks-and-transactions/stocktaker.ts',
});
/** Enough for every ordinary purchase in a script. */
const books = 1000;

const workload: Workload<Purchase | 'count', State, Purchase> = {
  model: salesModel,
  inputs,
  boundaryInputs,
  situations,
  // Requests alternate between the instances, so every second request runs into whatever a fault has left behind.
  steps: [['ordinary'], ['ordinary'], ['excessive'], ['ordinary'], ['invalid'], ['ordinary']],
  horizon: twelveHours,
  contract: {
    served(request) {
      // The model verifies that the status is the right one.
      const { customer } = request.invoke.value as Purchase;
      return customer ? resultField(request, 'status') !== undefined : undefined;
    },
  },
  start({ stage }) {
    let sent = 0;
    return {
      send: (one) =>
        one === 'count'
          ? stage.client(stocktaker.name).ask('count', { product: 'book' })
          : stage.client(sent++ % 2 === 0 ? faulted : other).ask('buy', one),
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
  ...withServiceFaults({ processes: [...processes, stocktaker], workload, faulted: [faulted], cases: [contention] }),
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
