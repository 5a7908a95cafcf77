import { type BuiltInScene, defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab } from '../../course/lab.ts';
import { roleKey } from '../../course/workloads/registry/registry.ts';
import { part } from '../../engine/processes/process-spec.ts';
import { checkRegistries } from './checker.ts';
import { newAddress, oldAddress, RegistriesHarness } from './harness.ts';
import { type System, systems } from './registries.ts';
import { lookupSearch } from './search.ts';

const sameQuestion: BuiltInScene = {
  id: 'same-question',
  processes: [
    ...systems.map(({ kind, name, client, servers, last }) =>
      part(client, {
        part: `on${name}`,
        operations: ['lookup'],
        reaches: kind === 'eureka' ? servers.toReversed() : [last],
      }),
    ),
    part('payments', {
      file: 'cap-compared/payments.ts',
      operations: ['register'],
      reaches: systems.flatMap(({ servers }) => servers),
    }),
  ],
  watch: [...new Set(systems.map(({ registered }) => registered)), roleKey],
  failing: ['naive'],
  check: checkRegistries,
  async run(stage) {
    const harness = new RegistriesHarness(stage);
    const inEach = (act: (system: System) => Promise<unknown>): Promise<unknown> => Promise.all(systems.map(act));
    await inEach((system) => harness.register(system, oldAddress, system.servers));
    await inEach((system) => harness.lookupUntilAnswered(system));
    await inEach((system) => harness.cut(system));
    await inEach((system) =>
      harness.register(system, newAddress, system.servers.slice(0, stage.faultless ? undefined : -1)),
    );
    await inEach((system) => harness.lookup(system).done);
    await inEach(({ last }) => stage.heal('cut', last));
    await inEach((system) => harness.waitForAddress(system, system.servers, newAddress));
  },
};

export const capCompared: Lab = defineLab({
  id: 'cap-compared',
  track: 'services',
  position: 196,
  services: systems.flatMap(({ kind, servers }) => servers.map((id) => ({ id, kind, group: kind }))),
  clients: [naiveClient, { ...referenceClient, file: 'solution.ts' }],
  scenes: [sameQuestion],
  search: lookupSearch(sameQuestion),
});
