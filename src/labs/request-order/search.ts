/** The fault search for the cart service. The shop resends each change until it is acknowledged. */

import type { LabSearch } from '../../course/lab-search.ts';
import { maxAttempts } from '../../course/workloads/services/service-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { untilQuiet } from '../../engine/search/workload/blocking.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { changeIn, instances } from './cart.ts';
import type { Asked } from './change-calls.ts';
import { CartHarness } from './harness.ts';
import { boundaryInputs, cartModel, inputs, type State, situations } from './model.ts';
import type { Change } from './naive.ts';

const workload: Workload<Change, State, Asked> = {
  model: cartModel,
  inputs,
  boundaryInputs,
  situations,
  steps: [['update'], 'settle', ['removal']],
  background: instances,
  repeatable: true,
  horizon: twelveHours,
  contract: { served: ({ invoke, completion }) => changeIn(invoke) && completion.type === 'ok' },
  start({ stage, tracker }) {
    const harness = new CartHarness(stage);
    return {
      async send(one) {
        for (let i = 0; i < maxAttempts; i += 1) if (await tracker.runWhenUp(() => harness.send(one))) break;
      },
      settle: () => harness.settled(),
    };
  },
};

export function cartSearch({ processes, watch, check }: Pick<LabSearch, 'processes' | 'watch' | 'check'>): LabSearch {
  return {
    ...withServiceFaults({ processes, workload, silence: 700 }),
    watch,
    check,
    race: {
      contenders: [
        { process: instances[0], service: 'carts' },
        { process: instances[1], service: 'carts' },
      ],
      commands: 3,
      run: (stage, _started, requests) =>
        Promise.all([requests.send('update'), requests.send('removal')]).then(() => untilQuiet(stage)),
    },
  };
}
