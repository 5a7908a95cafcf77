/** The fault search for the Eureka client. The ZooKeeper and Consul clients are tested in their own labs. */
import type { LabSearch } from '../../course/lab-search.ts';
import type { Stage } from '../../engine/stage/stage.ts';
import { text } from '../../protocol/text.ts';
import { hasAddress } from '../../workloads/registry/registry.ts';
import { faultCasesFor, maxAttempts, ProcessTracker, processFaults } from '../../workloads/services/service-search.ts';
import { checkRegistries } from './checker.ts';
import { newAddress, oldAddress, RegistriesHarness } from './harness.ts';
import { eureka } from './registries.ts';

const { client, servers, last } = eureka;
const links = servers.map((server) => `${client}>${server}`);
/** Number of injection points during two lookups. */
const boundaries = 8;

export function lookupSearch({ processes, watch }: Pick<LabSearch, 'processes' | 'watch'>): LabSearch {
  return {
    processes: processes.filter(({ name }) => name === client || name === 'payments'),
    watch,
    faults: processFaults(client, { boundaries, links: servers }),
    scenarios: [
      {
        id: 'move-during-partition',
        description: text(
          `The service changes its address while ${last} is isolated. Then ${client} loses its connection to each server in turn.`,
          `${last} 被断开期间，服务换了地址。随后 ${client} 轮流连不上其中一台。`,
        ),
        run: moveDuringPartition,
      },
    ],
    faultCases: faultCasesFor({ processes: [client], answers: links }),
    check: (events) => checkRegistries(events, [eureka]),
    async run(stage) {
      const harness = new RegistriesHarness(stage);
      const tracker = new ProcessTracker(stage);
      for (const address of [oldAddress, newAddress]) {
        await harness.register(eureka, address, servers);
        for (let i = 0; i < maxAttempts; i += 1) {
          await tracker.allUp();
          if (hasAddress((await harness.lookup(eureka).done).value)) break;
        }
      }
    },
  };
}

async function moveDuringPartition(stage: Stage): Promise<void> {
  const harness = new RegistriesHarness(stage);
  await harness.register(eureka, oldAddress, servers);
  await harness.lookupUntilAnswered(eureka);
  await harness.cut(eureka);
  await harness.register(eureka, newAddress, servers.slice(0, -1));
  // Disconnect the up-to-date server first, before the client has had a chance to read the new address.
  for (const link of links) {
    await stage.fault('cut', link);
    await harness.lookup(eureka).done;
    await stage.heal('cut', link);
    await harness.lookup(eureka).done;
  }
  await stage.heal('cut', last);
  await harness.waitForAddress(eureka, servers, newAddress);
}
