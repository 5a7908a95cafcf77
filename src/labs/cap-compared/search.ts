/** The fault search for the Eureka client. The ZooKeeper and Consul clients are tested in their own labs. */

import { serialQueue } from '../../common/platform/serial-queue.ts';
import { text } from '../../common/text/text.ts';
import type { LabSearch } from '../../course/lab-search.ts';
import { findImpatientLookup } from '../../course/workloads/registry/lookup-checker.ts';
import {
  type Asked,
  boundaryInputs,
  type Request,
  type State,
  situations,
} from '../../course/workloads/registry/model.ts';
import { lookups, overrides, withDeployer, withoutPauses } from '../../course/workloads/registry/registry-search.ts';
import { withServiceFaults } from '../../engine/search/service-faults.ts';
import type { Workload } from '../../engine/search/workload/workload.ts';
import { checkEurekaReads, isLookupServed, minTimeout } from './checker.ts';
import { oldAddress, RegistriesHarness } from './harness.ts';
import { eureka } from './registries.ts';

const { client, servers, last, registered } = eureka;

const workload: Workload<Request, State, Asked> = {
  ...lookups,
  boundaryInputs,
  situations: {
    slow: situations(minTimeout).slow,
    // A service that has deregistered returns through the other server, and then moves there.
    switched: {
      description: text('Only eureka-2 has the latest address.', '只有 eureka-2 有最新的地址。'),
      during: [['ordinary'], ['left'], ['moved']],
      occurs: ({ operation, state }) => Object(operation.args).through === last && state.address !== null,
    },
  },
  contract: { served: isLookupServed },
  async start({ stage }) {
    const harness = new RegistriesHarness(stage);
    const inTurn = serialQueue();
    let [through = '', other = ''] = servers;
    const lookUp = (): Promise<unknown> => harness.lookup(eureka).done;
    /** The servers are partitioned during a move, so that they still disagree when the lookup arrives. */
    const move = async (address: string | null): Promise<void> => {
      const waitFor = (server: string): Promise<void> =>
        harness.waitUntil(() => stage.latestValue(server, registered) === address, `${server} has ${address}`);
      await harness.cut(eureka);
      await stage.client('payments').ask('register', { address, through }).done;
      await waitFor(through);
      await lookUp().finally(() => stage.heal('cut', last));
      await waitFor(other);
      if (address === null) [through, other] = [other, through];
    };
    await harness.register(eureka, oldAddress, servers);
    return {
      async send({ address, leaves }) {
        if (leaves) await inTurn(() => move(null));
        return address ? inTurn(() => move(address)) : lookUp();
      },
    };
  },
};

export function lookupSearch({ processes: all, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  const processes = withDeployer(all.filter(({ name }) => name === client || name === 'payments'));
  const check: LabSearch['check'] = (events) =>
    findImpatientLookup(withoutPauses(events), minTimeout) ?? checkEurekaReads(events);
  return { ...withServiceFaults({ processes, workload, overrides, silence: 2200 }), watch, check };
}
