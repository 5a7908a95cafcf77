/** The fault search for the Eureka client. The ZooKeeper and Consul clients are tested in their own labs. */

import { serialQueue } from '../../common/platform/serial-queue.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { lookups, overrides } from '../../course/workloads/registry/registry-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';
import { checkEurekaReads, isLookupServed } from './checker.ts';
import { oldAddress, RegistriesHarness } from './harness.ts';
import { eureka } from './registries.ts';

const { client, servers, last } = eureka;

const workload: Workload<string | undefined> = {
  ...lookups,
  contract: { served: isLookupServed },
  async start({ stage }) {
    const harness = new RegistriesHarness(stage);
    const inTurn = serialQueue();
    /** The servers are partitioned during a move, so that they still disagree when the lookup arrives. */
    const move = async (address: string): Promise<void> => {
      await harness.cut(eureka);
      await harness.register(eureka, address, servers.slice(0, -1));
      await harness.lookup(eureka).done.finally(() => stage.heal('cut', last));
      await harness.waitForAddress(eureka, servers, address);
    };
    await harness.register(eureka, oldAddress, servers);
    return { send: (address) => (address ? inTurn(() => move(address)) : harness.lookup(eureka)) };
  },
};

export function lookupSearch({ processes: all, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const processes = all.filter(({ name }) => name === client || name === 'payments');
  return { ...withServiceFaults({ processes, workload, overrides, silence: 2200 }), watch, check: checkEurekaReads };
}
