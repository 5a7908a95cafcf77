import type { Lab, Scene } from '../../engine/lab.ts';
import { part } from '../../engine/participants.ts';
import { text } from '../../protocol/text.ts';
import { instances, RegistryFloor, servers } from './floor.ts';
import { judge } from './judge.ts';
import { checkoutSearch } from './search.ts';

const common = {
  processes: [
    part('checkout', { operations: ['pay'], reaches: servers, calls: instances }),
    ...instances.map((name) =>
      part(name, {
        part: 'payments',
        file: 'eureka/payments.ts',
        operations: ['run', 'leave', 'charge'],
        reaches: ['eureka-1'],
      }),
    ),
  ],
  watch: ['payments', 'overdue/'],
  expect: { naive: 'violated', reference: 'holds' },
  judge,
} as const;

const twoLists: Scene = {
  ...common,
  id: 'two-lists',
  async play(stage) {
    const floor = new RegistryFloor(stage);
    await floor.start('payments-1');
    await floor.pay(1);
    await stage.fault('cut', 'eureka-2');
    floor.run('payments-2');
    await stage.client('payments-1').ask('leave', {}).done;
    await stage.look();
    await floor.lists('eureka-1', ['payments-2']);
    await stage.fault('kill', 'payments-1');
    await floor.pay(2);
    await stage.heal('cut', 'eureka-2');
    await floor.lists('eureka-2', ['payments-2']);
  },
};

const selfPreservation: Scene = {
  ...common,
  id: 'self-preservation',
  async play(stage) {
    const floor = new RegistryFloor(stage);
    await floor.start(...instances);
    const favourite = (await floor.pay(1)) ?? 'payments-1';
    await stage.fault('kill', favourite);
    if (!stage.faultless) await floor.lists('eureka-2', [favourite], 'overdue/payments');
    // Twice, for those who take turns.
    for (const number of [2, 3]) await floor.pay(number);
  },
};

const noRegistry: Scene = {
  ...common,
  id: 'no-registry',
  async play(stage) {
    const floor = new RegistryFloor(stage);
    await floor.start('payments-1');
    await floor.pay(1);
    for (const server of servers) await stage.fault('cut', `checkout>${server}`);
    await floor.pay(2);
  },
};

export const eureka: Lab = {
  id: 'eureka',
  track: 'services',
  position: 193,
  services: servers.map((id) => ({ id, kind: 'eureka', group: 'eureka' })),
  clients: [
    { id: 'naive', title: text('naive', '朴素写法'), file: 'eureka/naive.ts' },
    { id: 'reference', title: text('reference', '参考实现'), file: 'eureka/solution.ts' },
  ],
  exercise: { file: 'eureka/exercise.ts', solution: 'eureka/solution.ts' },
  scenes: [twoLists, selfPreservation, noRegistry],
  search: checkoutSearch(common),
};
