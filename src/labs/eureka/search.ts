/** The fault search for the checkout client. It makes payments while instances start and crash. */
import { setTimeout as delay } from 'node:timers/promises';
import { serialQueue } from '../../common/platform/serial-queue.ts';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { probeDelays } from '../../engine/checkers/core/contract.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import { twelveHours, type Workload } from '../../engine/search/workload/workload.ts';
import { checkRetriedPayments, unpaidIn } from './checker.ts';
import { EurekaHarness, instances } from './harness.ts';

/** The longest delay that a payment must wait out, in milliseconds. It is well below the call timeout. */
const slow = 800;

/** If `keep` is set, every instance starts before the payment, and then all but the newest `keep` instances crash. */
const workload: Workload<{ readonly n: number; readonly keep?: number }> = {
  inputs: {
    ordinary: { description: text('a payment', '一笔付款'), generate: (n) => ({ n }) },
    scaled: { description: text('a payment after scaling out', '扩容后的一笔付款'), generate: (n) => ({ n, keep: 2 }) },
    replaced: {
      description: text('a payment after a failover', '实例被替换后的一笔付款'),
      generate: (n) => ({ n, keep: 1 }),
    },
  },
  steps: [['ordinary'], 'settle', ['replaced']],
  horizon: twelveHours,
  capacity: 12,
  contract: {},
  async start({ stage, tracker }) {
    tracker.ignore(instances);
    const harness = new EurekaHarness(stage);
    const inTurn = serialQueue();
    const live = instances.slice(0, 1);
    const deploy = async (keep: number): Promise<void> => {
      for (const instance of instances.filter((one) => !live.includes(one))) {
        await stage.heal('kill', instance);
        await harness.start(instance);
        live.push(instance);
      }
      for (const instance of live.splice(0, live.length - keep)) await stage.fault('kill', instance);
    };
    await harness.start(...live);
    return {
      send: ({ n, keep }) => inTurn(async () => keep && deploy(keep)).then(() => harness.pay(n)),
      async settle() {
        for (const ms of probeDelays)
          for (const one of unpaidIn(stage.history()))
            await delay(ms).then(() => stage.client('checkout').ask('pay', one).done);
      },
    };
  },
};

export function checkoutSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  // No time is skipped during a charge, because its timeout would fire. The client has no state that survives a crash.
  const stop = { meanwhile: ['another'], repeats: 8, until: { most: slow } } as const;
  const overrides = { stop, kill: { targets: [] }, 'kill:under-load': { targets: [] } };
  const search = withServiceFaults({ processes, workload, overrides, silence: slow });
  return { ...search, watch, faultTargets: instances, check: checkRetriedPayments };
}
