import { defineLab, naiveClient, referenceClient } from '../../course/built-in-lab.ts';
import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import { standing } from '../registry.ts';
import { first, moved, SystemsFloor } from './floor.ts';
import { judge } from './judge.ts';
import { lookupSearch } from './search.ts';
import { type System, systems } from './systems.ts';

const sameQuestion: Scene = {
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
  watch: [...new Set(systems.map(({ registered }) => registered)), standing],
  expect: { naive: 'violated', reference: 'holds' },
  judge,
  async play(stage) {
    const harness = new SystemsFloor(stage);
    const inEach = (act: (system: System) => Promise<unknown>): Promise<unknown> => Promise.all(systems.map(act));
    await inEach((system) => harness.register(system, first, system.servers));
    await inEach((system) => harness.lookupUntilAnswered(system));
    await inEach((system) => harness.cut(system));
    await inEach((system) =>
      harness.register(system, moved, system.servers.slice(0, stage.faultless ? undefined : -1)),
    );
    await inEach((system) => harness.lookup(system).done);
    await inEach(({ last }) => stage.heal('cut', last));
    await inEach((system) => harness.have(system, system.servers, moved));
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
