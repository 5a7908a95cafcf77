/** The workload on which the exercise, the client of Eureka, is searched for what breaks it. The other two have labs of their own. */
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
/** As many as it has with two questions. */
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
          `The service moves while ${last} is cut off. Then ${client} loses one server, and then the other.`,
          `${last} 被断开期间，服务换了地址。随后 ${client} 轮流连不上其中一台。`,
        ),
        run: apart,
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

async function apart(stage: Stage): Promise<void> {
  const harness = new RegistriesHarness(stage);
  await harness.register(eureka, oldAddress, servers);
  await harness.lookupUntilAnswered(eureka);
  await harness.cut(eureka);
  await harness.register(eureka, newAddress, servers.slice(0, -1));
  // First without the server that knows, so that the client cannot have heard of it.
  for (const link of links) {
    await stage.fault('cut', link);
    await harness.lookup(eureka).done;
    await stage.heal('cut', link);
    await harness.lookup(eureka).done;
  }
  await stage.heal('cut', last);
  await harness.waitForAddress(eureka, servers, newAddress);
}
