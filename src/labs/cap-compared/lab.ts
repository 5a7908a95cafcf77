import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import { text } from '../../protocol/text.ts';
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
    const floor = new SystemsFloor(stage);
    const inEach = (act: (system: System) => Promise<unknown>): Promise<unknown> => Promise.all(systems.map(act));
    await inEach((system) => floor.register(system, first, system.servers));
    await inEach((system) => floor.lookupUntilAnswered(system));
    await inEach((system) => floor.cut(system));
    await inEach((system) => floor.register(system, moved, system.servers.slice(0, stage.faultless ? undefined : -1)));
    await inEach((system) => floor.lookup(system).done);
    await inEach(({ last }) => stage.heal('cut', last));
    await inEach((system) => floor.have(system, system.servers, moved));
  },
};

export const capCompared: Lab = {
  id: 'cap-compared',
  track: 'services',
  position: 196,
  services: systems.flatMap(({ kind, servers }) => servers.map((id) => ({ id, kind, group: kind }))),
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'cap-compared/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: 'cap-compared/solution.ts' },
  ],
  exercise: { file: 'cap-compared/exercise.ts', solution: 'cap-compared/solution.ts' },
  scenes: [sameQuestion],
  search: lookupSearch(sameQuestion),
};
